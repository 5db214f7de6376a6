// Package commitgraph draws a history as a graph, page by page. It opens no repository, and writes no HTML.
package commitgraph

import (
	"container/heap"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"slices"

	"aergo/repo"
	"aergo/repo/diagram"
	"aergo/repo/object"
)

// Size of the graph, in pixels.
const (
	rowHeight    = 60
	foldedHeight = 16
	laneWidth    = 16
	margin       = 12
	maxLanes     = 12 // drawn side by side; what is beyond runs together

	laneColors = 8
)

// Line is a line of the graph: from the edge of a row to its middle, or on to the other edge.
type Line struct {
	Path string
	Lane int // which colour
}

// Step is a block in the graph.
type Step struct {
	Block  repo.Block
	Lines  []Line
	X, Y   int
	Lane   int
	Width  int
	Height int
	Merge  bool
	Folded bool // only its lines are drawn
	Labels []Label

	right int // of all that it draws
}

// Label is the name of a branch or tag at its block.
type Label struct {
	Name string
	Tag  bool
}

// graph lays blocks out in lanes. A lane leads down to the block that it holds; one that holds
// none is free.
type graph struct{ lanes []object.Hash }

// drawStep draws a block: lines from above that lead to it or pass by, and lines to its parents.
func (g *graph) drawStep(b repo.Block, folded bool) Step {
	height := rowHeight
	if folded {
		height = foldedHeight
	}
	at := slices.Index(g.lanes, b.ID)
	if at < 0 {
		at = g.freeLane()
	}
	s := Step{Block: b, X: laneX(at), Y: height / 2, Lane: at % laneColors, right: laneX(at), Height: height, Merge: len(b.Parents) > 1}
	s.Folded = folded
	for i, to := range g.lanes {
		switch {
		case to.IsZero():
		case to == b.ID:
			s.addLine(i, laneX(i), 0, s.X, s.Y)
			g.lanes[i] = object.Hash{}
		default:
			s.addLine(i, laneX(i), 0, laneX(i), height)
		}
	}
	for i, parent := range b.Parents {
		to := slices.Index(g.lanes, parent)
		switch {
		case to >= 0:
		case i == 0:
			to = at
		default:
			to = g.freeLane()
		}
		for len(g.lanes) <= to {
			g.lanes = append(g.lanes, object.Hash{})
		}
		g.lanes[to] = parent
		s.addLine(to, s.X, s.Y, laneX(to), height)
	}
	for len(g.lanes) > 0 && g.lanes[len(g.lanes)-1].IsZero() {
		g.lanes = g.lanes[:len(g.lanes)-1]
	}
	return s
}

// freeLane returns a lane that holds nothing.
func (g *graph) freeLane() int {
	if at := slices.Index(g.lanes, object.Hash{}); at >= 0 {
		return at
	}
	g.lanes = append(g.lanes, object.Hash{})
	return len(g.lanes) - 1
}

func laneX(lane int) int { return margin + min(lane, maxLanes)*laneWidth }

func (s *Step) addLine(lane, x1, y1, x2, y2 int) {
	path := fmt.Sprintf("M%d %dL%d %d", x1, y1, x2, y2)
	if x1 != x2 {
		middle := (y1 + y2) / 2
		path = fmt.Sprintf("M%d %dC%d %d %d %d %d %d", x1, y1, x1, middle, x2, middle, x2, y2)
	}
	s.Lines = append(s.Lines, Line{Path: path, Lane: lane % laneColors})
	s.right = max(s.right, x1, x2)
}

// equalizeWidths gives all steps the width of the widest.
func equalizeWidths(steps []Step) []Step {
	width := 0
	for i := range steps {
		width = max(width, steps[i].right+margin)
	}
	for i := range steps {
		steps[i].Width = width
	}
	return steps
}

// History is what a graph has to draw: lanes that lead down from above, and heads, whose lanes
// begin with them.
type History struct {
	Lanes, Heads []object.Hash
	Left         int // of either that are left out
}

// Cut leaves out what is beyond so many lanes and heads.
func (h History) Cut(most int) History {
	lanes := min(len(h.Lanes), most)
	heads := min(len(h.Heads), most-lanes)
	out := History{h.Lanes[:lanes], h.Heads[:heads], h.Left}
	for _, id := range slices.Concat(h.Lanes[lanes:], h.Heads[heads:]) {
		if !id.IsZero() {
			out.Left++
		}
	}
	return out
}

// String is what the address of the next page says. It is short: addresses may not be long.
func (h History) String() string {
	b := binary.AppendUvarint(nil, uint64(len(h.Lanes)))
	for _, id := range slices.Concat(h.Lanes, h.Heads) {
		b = append(b, id[:]...)
	}
	return base64.RawURLEncoding.EncodeToString(b)
}

// Parse reads what String has written.
func Parse(text string) (h History, ok bool) {
	b, err := base64.RawURLEncoding.DecodeString(text)
	lanes, n := binary.Uvarint(b)
	if err != nil || n <= 0 || (len(b)-n)%object.HashSize != 0 || lanes > uint64(len(b)-n)/object.HashSize {
		return h, false
	}
	var all []object.Hash
	for id := range slices.Chunk(b[n:], object.HashSize) {
		all = append(all, object.Hash(id))
	}
	return History{Lanes: all[:lanes], Heads: all[lanes:]}, true
}

// Draw draws a history, at most so many blocks, and returns what is left; ok is false if
// that is nothing. show reads a block; one that it does not find ends its lane. folds chooses the
// blocks that get no entry.
func Draw(
	h History, most int, show func(object.Hash) (b repo.Block, found bool, err error), folds func(repo.Block) bool,
) (steps []Step, below History, ok bool, err error) {
	g := graph{lanes: slices.Clone(h.Lanes)}
	seen := map[object.Hash]bool{}
	var open diagram.LatestFirst
	add := func(id object.Hash) error {
		if id.IsZero() || seen[id] {
			return nil
		}
		seen[id] = true
		b, found, err := show(id)
		if found {
			heap.Push(&open, b)
		}
		return err
	}
	for _, id := range slices.Concat(h.Lanes, h.Heads) {
		if err := add(id); err != nil {
			return nil, below, false, err
		}
	}
	for open.Len() > 0 && len(steps) < most {
		b := heap.Pop(&open).(repo.Block)
		steps = append(steps, g.drawStep(b, folds(b)))
		for _, p := range b.Parents {
			if err := add(p); err != nil {
				return nil, below, false, err
			}
		}
	}
	below.Lanes = g.lanes
	for _, b := range open {
		if !slices.Contains(g.lanes, b.ID) {
			below.Heads = append(below.Heads, b.ID)
		}
	}
	return equalizeWidths(steps), below, open.Len() > 0, nil
}
