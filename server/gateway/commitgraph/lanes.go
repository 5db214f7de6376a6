// Package commitgraph draws a history as a graph, page by page. It opens no repository, and writes no HTML.
package commitgraph

import (
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"slices"

	"aergo/internal/minheap"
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
	maxLanes     = 12 // lanes drawn side by side; further lanes overlap

	laneColors = 8
)

// Line is a line segment in one row of the graph. It joins the row's top or bottom edge to the block in the
// middle, or passes from edge to edge.
type Line struct {
	Path string
	Lane int // index of the line's colour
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
	Folded bool // the block has no entry; only its lines are drawn
	Labels []Label

	right int // rightmost x coordinate of the dot and the lines
}

// Label is the name of a branch or tag at its block.
type Label struct {
	Name string
	Tag  bool
}

// graph assigns blocks to lanes, the vertical lines of a commit graph. Each lane holds the ID of the block at
// which its line will end further down, or the zero hash if the lane is free.
type graph struct{ lanes []object.Hash }

// drawStep draws the row of a block: the lines from above that end at the block or pass it, and the lines to
// its parents.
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
		g.lanes[to] = parent
		s.addLine(to, s.X, s.Y, laneX(to), height)
	}
	for len(g.lanes) > 0 && g.lanes[len(g.lanes)-1].IsZero() {
		g.lanes = g.lanes[:len(g.lanes)-1]
	}
	return s
}

// freeLane returns the index of an unused lane, and adds a lane if all are in use.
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

// equalizeWidths gives every [Step], the drawing of one block in the commit graph, the width of the widest
// step.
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

// History is the part of a graph that remains to be drawn. Lanes continue from the previous page, and each of
// Heads starts a new lane.
type History struct {
	Lanes, Heads []object.Hash
	Left         int // number of lanes and heads that Cut has dropped
}

// Cut returns h with at most limit entries in Lanes (the columns of the commit graph) and Heads together. It
// drops entries from Heads first.
func (h History) Cut(limit int) History {
	lanes := min(len(h.Lanes), limit)
	heads := min(len(h.Heads), limit-lanes)
	out := History{h.Lanes[:lanes], h.Heads[:heads], h.Left}
	for _, id := range slices.Concat(h.Lanes[lanes:], h.Heads[heads:]) {
		if !id.IsZero() {
			out.Left++
		}
	}
	return out
}

// String encodes h for the URL of the next page. The encoding is compact, since URLs are limited in length.
func (h History) String() string {
	b := binary.AppendUvarint(nil, uint64(len(h.Lanes)))
	for _, id := range slices.Concat(h.Lanes, h.Heads) {
		b = append(b, id[:]...)
	}
	return base64.RawURLEncoding.EncodeToString(b)
}

// Parse decodes the result of [History.String], and reports whether text is valid.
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

// Draw lays out at most limit blocks of a history as a commit graph. The result below holds the rest of the
// history, and ok is false if no blocks remain. The function load reads a block; if it does not find the
// block, the graph's vertical line (lane) for that block ends. The function isFolded selects the blocks that
// are not shown, except for their connecting lines.
func Draw(
	h History, limit int, load func(object.Hash) (b repo.Block, found bool, err error), isFolded func(repo.Block) bool,
) (steps []Step, below History, ok bool, err error) {
	g := graph{lanes: slices.Clone(h.Lanes)}
	seen := map[object.Hash]bool{}
	frontier := minheap.Heap[repo.Block]{Less: diagram.LatestFirst}
	add := func(id object.Hash) error {
		if id.IsZero() || seen[id] {
			return nil
		}
		seen[id] = true
		b, found, err := load(id)
		if found {
			frontier.Push(b)
		}
		return err
	}
	for _, id := range slices.Concat(h.Lanes, h.Heads) {
		if err := add(id); err != nil {
			return nil, below, false, err
		}
	}
	for len(frontier.Items) > 0 && len(steps) < limit {
		b := frontier.Pop()
		steps = append(steps, g.drawStep(b, isFolded(b)))
		for _, p := range b.Parents {
			if err := add(p); err != nil {
				return nil, below, false, err
			}
		}
	}
	below.Lanes = g.lanes
	for _, b := range frontier.Items {
		if !slices.Contains(g.lanes, b.ID) {
			below.Heads = append(below.Heads, b.ID)
		}
	}
	return equalizeWidths(steps), below, len(frontier.Items) > 0, nil
}
