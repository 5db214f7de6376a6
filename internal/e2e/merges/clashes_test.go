package merges_test

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/merge/cellwise"
	"aergo/repo"
	"aergo/repo/editions"
	"aergo/repo/ref"
	"aergo/repo/state"
	"aergo/table/cellmerge"
)

func (p *repoSubject) sides(target, source branch.Block) branch.Sides {
	return branch.Sides{Target: target, Source: source, Nodes: p.ledger.Objects, Directory: p.ledger.Directory}
}

// comparePaths checks that a merge has the same result with and without the short paths.
func (p *repoSubject) comparePaths(target, source branch.Block) {
	p.t.Helper()
	p.comparePathsOf(p.sides(target, source))
}

func (p *repoSubject) comparePathsOf(sides branch.Sides) {
	p.t.Helper()
	rules := editions.Of(p.ledger.Edition)
	var found []branch.Reconciliation
	for _, merger := range []cellwise.Merger{
		{Rules: rules}, cellwise.WithoutShortPath(rules), cellwise.InWindowsOf(rules, 1), cellwise.InWindowsOf(rules, joiningWindow),
	} {
		r, err := merger.Reconcile(p.t.Context(), p.ledger, sides)
		p.must(err)
		for i := range r.Spans {
			r.Spans[i].Reconciled = nil
		}
		p.checkOpened(sides, r)
		r.Adoption, r.Chunks, r.Opened = nil, nil, nil
		r.SourceRow = nil // functions cannot be compared
		found = append(found, *r)
	}
	if !reflect.DeepEqual(found[0], found[1]) {
		p.t.Fatalf("the short path gives\n%+v\nand cellmerge gives\n%+v", found[0], found[1])
	}
	if !reflect.DeepEqual(found[0], found[2]) {
		p.t.Fatalf("a single window gives\n%+v\nand many windows give\n%+v", found[0], found[2])
	}
	if !reflect.DeepEqual(found[0], found[3]) {
		p.t.Fatalf("the leaves give\n%+v\nand the join of the operations gives\n%+v", found[0], found[3])
	}
}

// checkOpened checks that the cells which a merge lists as open, if any, are those that it records.
func (p *repoSubject) checkOpened(sides branch.Sides, r *branch.Reconciliation) {
	p.t.Helper()
	if len(r.Opened) == 0 {
		return
	}
	nodes := state.NewOverlay(p.ledger.Objects)
	after, err := state.New(nodes, sides.Target.Header.State).Update(p.t.Context(), nodes, r.Edits, 1)
	p.must(err)
	var listed, recorded []string
	for _, c := range r.Opened {
		listed = append(listed, fmt.Sprintf("%q %q %v", c.Row, c.Field, c.Cell))
	}
	p.must(conflicts.EachCell(p.t.Context(), after, func(row, field string, cell cellmerge.Cell) {
		recorded = append(recorded, fmt.Sprintf("%q %q %v", row, field, cell))
	}))
	slices.Sort(listed)
	slices.Sort(recorded)
	if !slices.Equal(listed, recorded) {
		p.t.Fatalf("the merge lists the open cells\n%q\nand records\n%q", listed, recorded)
	}
	rows := slices.CompactFunc(slices.Clone(r.Opened), func(a, b conflicts.OpenCell) bool { return a.Row == b.Row })
	open, err := conflicts.OpenRows(p.t.Context(), after)
	p.must(err)
	if len(rows) != len(open) {
		p.t.Fatalf("the cells of a row are not adjacent in %v", r.Opened)
	}
}

// joiningWindow holds most merges of the tests whole, but is so small that even they join their sides.
const joiningWindow = 127

func (p *repoSubject) countShortCuts(sides branch.Sides) (clashes, unread int) {
	attempt, err := cellwise.InWindowsOf(editions.Of(p.ledger.Edition), joiningWindow).Try(p.t.Context(), p.ledger, sides)
	p.must(err)
	return attempt.CountShortCuts()
}

var randomValues = []string{`1`, `2`, `3`, `4`, `5`, `6`, `7`, `1.0`, `2.00`, `"x"`, `null`, `[1,2]`, `[0,1]`, `[1]`}

// randomEdit returns a random edit of a row. More often than not it conflicts with a random edit of that row
// on the other side.
func randomEdit(draw *rand.Rand, row int) string {
	value := func() string { return randomValues[draw.IntN(len(randomValues))] }
	op := func(text string) string { return fmt.Sprintf(`{"table":"t","key":"k%d","op":%s}`, row, text) }
	switch draw.IntN(14) {
	case 0:
		return op(`"del"`)
	case 1:
		return op(`"incr","fields":{"a":2}`)
	case 2:
		return op(`"put","unset":["a"]`)
	case 3:
		return op(`"put","exact":true,"fields":{"a":` + value() + `}`)
	case 4:
		return `{"tx":[` + op(`"put","fields":{"a":`+value()+`}`) + "," + op(`"put","fields":{"b":`+value()+`}`) + `]}`
	case 5, 6, 7:
		return op(`"put","fields":{"a":` + value() + `,"b":` + value() + `}`)
	}
	return op(`"put","fields":{"a":` + value() + `}`)
}

func TestTheShortPathForConflictsAgreesWithCellmerge(t *testing.T) {
	const rows = 40
	first, merges, clashes := random.Seed(t), max(histories.For(t)/4, 8), 0
	for seed := first; seed < first+uint64(merges); seed++ {
		p, draw, ctx := newRepoSubject(t), rand.New(rand.NewPCG(seed, 0)), t.Context()
		for row := range rows {
			repotest.Apply(t, p.r, fmt.Sprintf(`{"table":"t","key":"k%d","op":"put","fields":{"a":%s,"b":1}}`, row, []string{"1", "[1]"}[row%8/7]))
		}
		for _, v := range randomValues { // widens the column types now, so that neither side changes the schema
			repotest.Apply(t, p.r, fmt.Sprintf(`{"table":"t","key":"types","op":"put","fields":{"a":%[1]s,"b":%[1]s}}`, v))
		}
		start := repotest.Commit(t, p.r, "start").Block

		// Each side is either one branch, or the merge of two branches that edit different halves of the
		// table.
		var heads [2]branch.Block
		for side := range heads {
			for half := range 2 {
				name := ref.Name(fmt.Sprintf("b%d%d", side, half))
				if half == 0 || draw.IntN(2) == 0 {
					_, err := p.r.CheckoutNew(ctx, name, start.String())
					p.must(err)
				}
				for i := range rows/2 + 4 { // a few rows are edited twice, and some edits do not apply
					_, _ = p.r.ApplyLines(ctx, repotest.Lines(randomEdit(draw, half*rows/2+i%(rows/2))))
				}
				repotest.Commit(t, p.r, "work")
			}
			_, err := p.r.Merge(ctx, repo.MergeRequest{Source: fmt.Sprintf("b%d0", side)})
			p.must(err)
			heads[side], err = p.r.Resolve(ctx, "HEAD")
			p.must(err)
		}

		p.comparePaths(heads[0], heads[1])
		count, _ := p.countShortCuts(p.sides(heads[0], heads[1]))
		clashes += count
	}
	t.Logf("%d rows of %d merges took the short path", clashes, merges)
	if clashes == 0 {
		t.Error("the short path was not tested")
	}
}

// The short path confirms its rows on several goroutines.
func TestTheShortPathAgreesWithCellmergeOnThousandsOfRows(t *testing.T) {
	const rows = 2400
	p, ctx := newRepoSubject(t), t.Context()
	commit := func(valueOf func(row int) string) branch.Block {
		var lines []string
		for row := range rows {
			lines = append(lines, fmt.Sprintf(`{"table":"t","key":"k%d","op":"put","fields":{"a":%s}}`, row, valueOf(row)))
		}
		repotest.Apply(t, p.r, lines...)
		repotest.Commit(t, p.r, "work")
		head, err := p.r.Resolve(ctx, "HEAD")
		p.must(err)
		return head
	}
	start := commit(func(int) string { return "1.5" })
	target := commit(func(row int) string { return fmt.Sprintf("%d.25", row) })
	_, err := p.r.CheckoutNew(ctx, "other", start.ID.String())
	p.must(err)
	source := commit(func(row int) string { // a quarter of the rows agree
		return fmt.Sprintf("%d.%d", row, 25+row%4)
	})

	p.comparePaths(target, source)
	if count, _ := p.countShortCuts(p.sides(target, source)); count != rows*3/4 {
		t.Errorf("%d rows took the short path, want %d", count, rows*3/4)
	}
	found, err := cellwise.Merger{Rules: editions.Of(p.ledger.Edition)}.Try(ctx, p.ledger, p.sides(target, source))
	p.must(err)
	if len(found.Opened) != rows*3/4 || len(found.Chunks) == 0 || !found.IsOrdinary() {
		t.Errorf("the merge passes on %d open cells and %d chunks; ordinary: %t", len(found.Opened), len(found.Chunks), found.IsOrdinary())
	}
}
