package history

import (
	"context"
	"slices"
	"strings"

	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/repo/diagram"
)

// printInGraph prints a block with lines that connect it to its parents. t is the log's table, if it has one.
func (a Commands) printInGraph(ctx context.Context, r repo.API, b repo.Block, o logOptions, lanes *diagram.Lanes, t *ui.Table) {
	before, own, after := lanes.Step(b)
	switch {
	case o.oneline:
		a.printLanes(before)
		a.printOneline(own+" ", b, o)
		a.printLanes(after)
	case o.pretty != nil:
		a.printLanes(before)
		a.printPretty(ctx, r, b, o, own+" ", strings.ReplaceAll(own, "*", "|")+" ")
		a.printLanes(after)
	default:
		for _, line := range before {
			t.Row(line)
		}
		for _, c := range b.Commits() {
			t.StyledRow(slices.Insert(a.logRow(b, c, o), 0, ui.Styled(own))...)
		}
		for _, line := range after {
			t.Row(line)
		}
	}
}

func (a Commands) printLanes(lines []string) {
	for _, line := range lines {
		a.UI.Printf("%s\n", line)
	}
}
