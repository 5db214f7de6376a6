package diagram

import (
	"bufio"
	"fmt"
	"html"
	"io"

	"aergo/repo"
	"aergo/repo/words"
)

// WorkersMax is the most workers that a drawing has lanes for.
const WorkersMax = 64

// Sizes in pixels.
const (
	svgWidth  = 1200.0
	svgHead   = 56.0
	svgLabels = 80.0 // width of the labels left of the lanes
	svgLane   = 24.0
	svgNarrow = 1.5 // a narrower bar is merged with the next
)

// bar is a rectangle in the drawing of a transaction tree. It shows one leaf, or several leaves that are too
// narrow to distinguish.
type bar struct {
	from, to   uint64
	first      *repo.ScheduleNode
	leaves     int
	count      int    // number of transactions
	cost       uint64 // in cost units
	isCritical bool
}

// Draw writes an SVG that shows how from 1 to WorkersMax workers would run a block, each in its own lane. It
// fails only if writing to w fails. The colours suit light and dark backgrounds.
func Draw(w io.Writer, s repo.Schedule, workers int) error {
	workers = min(max(workers, 1), WorkersMax)
	var shifts []Shift
	span := uint64(1)
	if s.Transactions > 0 {
		shifts = Shifts(&s.Root, workers)
	}
	for _, sh := range shifts {
		span = max(span, sh.End)
	}
	scale := (svgWidth - svgLabels) / float64(span)
	out := bufio.NewWriter(w)
	fmt.Fprintf(out, `<svg class="dtt" xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %[1]g %[2]g" width="%[1]g" height="%[2]g" font-family="sans-serif" font-size="13" fill="#777">`+"\n",
		svgWidth, svgHead+float64(workers)*svgLane)
	fmt.Fprintf(out, `<text y="16">Block %s: %s, %s of work</text>`+"\n",
		s.Block.Short(), words.Count(int64(s.Transactions), "transaction", ""), formatUnits(s.Work))
	fmt.Fprintf(out, `<text y="36">%s take %s; the critical path, in red, takes %s</text>`+"\n",
		words.Count(int64(workers), "worker", ""), formatUnits(span), formatUnits(s.CriticalPath))
	bars := make([]bar, workers)
	draw := func(worker int) {
		b := &bars[worker]
		if b.leaves == 0 {
			return
		}
		color, about := "#5b8dbf", formatNumber(b.leaves)+" leaves"
		if b.isCritical {
			color = "#d2493a"
		}
		if b.leaves == 1 {
			about = label(b.first, 0)
			if len(b.first.Hot) > 0 {
				about += " at " + words.Clean(HotName(b.first.Hot[0].ScheduleRow))
			}
		}
		fmt.Fprintf(out, `<rect x="%.2f" y="%g" width="%.2f" height="%g" fill="%s"><title>%s: %s, %s</title></rect>`+"\n",
			svgLabels+float64(b.from)*scale, svgHead+float64(worker)*svgLane, max(float64(b.to-b.from)*scale-0.5, 0.5), svgLane-4, color,
			html.EscapeString(about), words.Count(int64(b.count), "transaction", ""), formatUnits(b.cost))
		*b = bar{}
	}
	for _, sh := range shifts {
		b := &bars[sh.Worker]
		if float64(sh.Start-b.from)*scale >= svgNarrow {
			draw(sh.Worker)
		}
		if b.leaves == 0 {
			b.from, b.first = sh.Start, sh.Leaf
		}
		b.to, b.leaves, b.count, b.cost = sh.End, b.leaves+1, b.count+sh.Leaf.Count, b.cost+sh.Leaf.Cost
		b.isCritical = b.isCritical || sh.Leaf.Critical
	}
	for worker := range bars {
		draw(worker)
		fmt.Fprintf(out, `<text y="%g">worker %d</text>`+"\n", svgHead+float64(worker)*svgLane+15, worker+1)
	}
	fmt.Fprintln(out, "</svg>")
	return out.Flush()
}

func formatUnits(n uint64) string { return words.Count(int64(min(n, 1<<62)), "unit", "") }
