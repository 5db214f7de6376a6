package gateway

import (
	"fmt"

	"aergo/repo"
	"aergo/repo/diagram"
	"aergo/repo/words"
)

// Dimensions of an icicle chart.
const (
	icicleLevels     = 10
	icicleRowPixels  = 30
	icicleMinPercent = 0.6 // narrower neighbours share a box
)

// icicle is a chart of a transaction tree: the root is a box across the top, and each node is below its
// parent, as wide as its share of the work.
type icicle struct {
	Boxes  []icicleBox
	Height int  // in pixels
	IsCut  bool // the tree has more levels than are drawn
}

type icicleBox struct {
	X, Width     float64 // in percent
	Y            int     // in pixels
	Kind         string  // the node's kind; "several" for merged narrow neighbours
	IsCritical   bool
	Label, Title string
}

func newIcicle(s repo.Schedule) *icicle {
	picture := &icicle{}
	picture.addNode(&s.Root, icicleBox{Width: 100})
	return picture
}

// addNode adds the transaction tree's node n to the chart at the position of box, and then adds the
// descendants of n.
func (p *icicle) addNode(n *repo.ScheduleNode, box icicleBox) {
	box.Kind, box.IsCritical = n.Kind, n.Critical
	box.Label = words.Count(int64(n.Count), "transaction", "") + map[string]string{
		"series": " in order", "parallel": " in parallel", "cut": " split by a cut",
	}[n.Kind]
	box.Title = fmt.Sprintf("%s, %s of work", box.Label, words.Count(int64(min(n.Cost, 1<<62)), "unit", ""))
	if len(n.Hot) > 0 {
		box.Title += "; most contended: " + words.Clean(diagram.HotName(n.Hot[0].ScheduleRow))
	}
	p.addBox(box)

	if len(n.Children) > 0 && box.Y/icicleRowPixels+1 == icicleLevels {
		p.IsCut = true
		return
	}
	p.addChildren(n.Children, box)
}

func (p *icicle) addChildren(children []repo.ScheduleNode, parent icicleBox) {
	var total float64
	for i := range children {
		total += float64(max(children[i].Cost, 1))
	}

	// Children that are too narrow to draw are combined into one box, the variable next. That box ends when
	// it is wide enough to see, or when a wide child follows.
	next := icicleBox{X: parent.X, Y: parent.Y + icicleRowPixels, Kind: "several"}
	transactions := 0
	flush := func() {
		if next.Width > 0 {
			next.Title = words.Count(int64(transactions), "transaction", "") + " in small branches"
			p.addBox(next)
		}
		next.X += next.Width
		next.Width, next.IsCritical, transactions = 0, false, 0
	}

	for i := range children {
		child := &children[i]
		width := parent.Width * float64(max(child.Cost, 1)) / total
		if width >= icicleMinPercent {
			flush()
			p.addNode(child, icicleBox{X: next.X, Y: next.Y, Width: width})
			next.X += width
			continue
		}

		next.Width += width
		next.IsCritical = next.IsCritical || child.Critical
		transactions += child.Count
		if next.Width >= icicleMinPercent {
			flush()
		}
	}
	flush()
}

func (p *icicle) addBox(box icicleBox) {
	p.Boxes = append(p.Boxes, box)
	p.Height = max(p.Height, box.Y+icicleRowPixels)
}
