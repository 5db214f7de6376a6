package history

import (
	"context"
	"slices"
	"strings"

	"aergo/cmd/aergo/share"
	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/repo/diagram"
	"aergo/repo/shape"
)

// logGraph lists each commit before its ancestors, newest first, with lines that connect it to its parents.
func (a Commands) logGraph(ctx context.Context, r repo.API, o logOptions) error {
	var t *ui.Table
	var lanes diagram.Lanes
	var last share.Boundary
	err := o.each(ctx, r, func(b repo.Block) error {
		last.Pass(b)
		if a.UI.JSON {
			return a.UI.PrintJSON(shape.OfBlock(b))
		}

		before, own, after := lanes.Step(b)
		if o.oneline {
			a.printLanes(before)
			a.printOneline(own+" ", b, o)
			a.printLanes(after)
			return a.UI.Failed()
		}
		if o.pretty != nil {
			a.printLanes(before)
			a.printPretty(ctx, r, b, o, own+" ", strings.ReplaceAll(own, "*", "|")+" ")
			a.printLanes(after)
			return a.UI.Failed()
		}
		if t == nil {
			t = a.UI.Table(slices.Insert(a.logColumns(b), 0, ui.Column{Whole: true})...)
		}
		for _, line := range before {
			t.Row(line)
		}
		for _, c := range b.Commits() {
			t.StyledRow(slices.Insert(a.logRow(b, c, o), 0, ui.Styled(own))...)
		}
		for _, line := range after {
			t.Row(line)
		}
		return a.UI.Failed()
	})
	if t != nil {
		t.Close()
	}
	if err == nil {
		share.New(a.App).NoteBoundary(last, o.search.Limit)
	}
	return err
}

func (a Commands) printLanes(lines []string) {
	for _, line := range lines {
		a.UI.Printf("%s\n", line)
	}
}
