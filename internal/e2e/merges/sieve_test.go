package merges_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"aergo/branch"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/merge/cellwise"
	"aergo/merge/hold"
	"aergo/repo"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/table/cellmerge"
)

// commitFrom makes a branch at from, gives it one commit for each list of lines, and returns its head. It
// passes over lines that do not apply.
func (p *repoSubject) commitFrom(name ref.Name, from object.Hash, commits ...[]string) branch.Block {
	ctx := p.t.Context()
	_, err := p.r.CheckoutNew(ctx, name, from.String())
	p.must(err)
	for _, lines := range commits {
		if _, err := p.r.ApplyLines(ctx, repotest.Lines(lines...)); err != nil {
			for _, line := range lines {
				_, _ = p.r.ApplyLines(ctx, repotest.Lines(line))
			}
		}
		repotest.Commit(p.t, p.r, "work")
	}
	head, err := p.r.Resolve(ctx, "HEAD")
	p.must(err)
	return head
}

// compareWindows checks that windows change neither a merge nor what its producer learns about it. It
// returns the numbers of transactions that the planner has read, and that have passed.
func (p *repoSubject) compareWindows(sides branch.Sides, window int) (read, passed int) {
	p.t.Helper()
	p.comparePathsOf(sides)
	rules := editions.Of(p.ledger.Edition)
	var answers [2]map[string]string
	for i, merger := range []cellwise.Merger{{Rules: rules}, cellwise.InWindowsOf(rules, window)} {
		o, err := merger.Try(p.t.Context(), p.ledger, sides)
		p.must(err)
		answers[i] = map[string]string{
			"horizon":   fmt.Sprint(o.HorizonMillis),
			"contested": fmt.Sprint(slices.Sorted(slices.Values(slices.AppendSeq(slices.Collect(o.ContestedRows()), maps.Keys(o.SparedRows()))))),
			"groups":    fmt.Sprint(o.CountOverwrites(), o.OverwrittenRows()),
		}
		o.EachCommonRow(func(string) bool { return true }, func(_, row string, ours, theirs []byte) {
			answers[i][row] += fmt.Sprint(ours, theirs)
		})
		rehearse := o.Rehearse()
		for _, c := range cellwise.InOrder(o.ReadOnlyIn(o.Source(), o.Target(), nil)) {
			answers[i][fmt.Sprint(c.Tx)] = fmt.Sprint(o.MayHold(c), rehearse(c))
		}
		p.must(o.Err())
		read, passed = o.CountSifted()
	}
	if !maps.Equal(answers[0], answers[1]) {
		p.t.Fatalf("a single window gives\n%q\nand many windows give\n%q", answers[0], answers[1])
	}
	return read, passed
}

func TestAMergeReadsOnlyTheContestedRows(t *testing.T) {
	const rows = 300
	edit := func(row int, op string) string { return fmt.Sprintf(`{"table":"t","key":"k%04d","op":%s}`, row, op) }
	const put, incr = `"put","fields":{"a":7}`, `"incr","fields":{"a":2}`
	const pair = `{"tx":[{"table":"t","key":"k0003","op":"put","fields":{"b":5}},{"table":"t","key":"k0290","op":"put","fields":{"b":5}}]}`
	reload := putLines(0, rows, `"a":2`)
	for _, c := range []struct {
		name   string
		ours   []string
		theirs [][]string
		read   int
	}{
		{"another cell", []string{edit(150, `"put","fields":{"b":2}`)}, [][]string{reload}, 0},
		{"a conflict", []string{edit(150, put)}, [][]string{reload}, 1},
		{"two reloads", []string{edit(150, put)}, [][]string{reload, putLines(0, rows, `"a":3`)}, 2},
		{"additions that cancel out", []string{edit(9, incr), edit(9, `"incr","fields":{"a":-2}`)}, [][]string{reload}, 1},
		{"a transaction of two rows", []string{edit(150, put)}, [][]string{reload, {pair}}, 1},
		{"a conflict in one of its rows", []string{edit(290, put)}, [][]string{reload, {pair}}, 3},
		{"a deletion", []string{edit(150, put)}, [][]string{reload, {edit(5, `"del"`)}}, 1},
		{"a deletion of an edited row", []string{edit(5, `"put","fields":{"b":2}`)}, [][]string{reload, {edit(5, `"del"`)}}, 2},
		{"other cells, and a deletion", append(putLines(1, rows, `"b":2`), edit(0, `"del"`)), [][]string{reload}, 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := newRepoSubject(t)
			repotest.Apply(t, p.r, putLines(0, rows, `"a":1,"b":1`)...)
			start := repotest.Commit(t, p.r, "start").Block
			source, target := p.commitFrom("theirs", start, c.theirs...), p.commitFrom("ours", start, c.ours)
			if read, _ := p.compareWindows(p.sides(target, source), 64); read != c.read {
				t.Errorf("the planner has read %d transactions, want %d", read, c.read)
			}
		})
	}
}

func TestAPlannedMergeKeepsNoTransactions(t *testing.T) {
	p := newRepoSubject(t)
	repotest.Apply(t, p.r, putLines(0, 40, `"a":1`)...)
	start := repotest.Commit(t, p.r, "start").Block
	source, target := p.commitFrom("theirs", start, putLines(0, 40, `"a":2`)), p.commitFrom("ours", start, putLines(0, 40, `"a":3`))
	planned, err := hold.Policy{}.Reconcile(t.Context(), p.ledger, p.sides(target, source))
	p.must(err)
	if kept, _ := (&cellwise.Attempt{Outcome: planned.Sides}).CountSifted(); kept != 0 || len(planned.Rulings) != 40 {
		t.Errorf("the plan keeps %d transactions and has %d rulings, want 0 and 40", kept, len(planned.Rulings))
	}
}

// A hold of the target's transaction contests its row only after the sieve has let that row pass.
func TestARowThatHasPassedIsReadWhenAHoldContestsIt(t *testing.T) {
	p := newRepoSubject(t)
	repotest.Apply(t, p.r, putLines(0, 40, `"a":1,"b":1`)...)
	start := repotest.Commit(t, p.r, "start").Block
	source, target := p.commitFrom("theirs", start, putLines(0, 40, `"a":2`)), p.commitFrom("ours", start, putLines(20, 21, `"b":2`))
	for _, head := range []branch.Block{target, source} {
		body, err := p.ledger.Body(t.Context(), head)
		p.must(err)
		sides, held := p.sides(target, source), cellmerge.Tx{Batch: body.Entries[0].Batch}
		sides.Holds = []object.Hold{{
			HoldCause: object.HoldCause{Reason: object.ReasonHeld}, Items: []object.Selection{{Batch: held.Batch, Count: 1}},
		}}
		if read, passed := p.compareWindows(sides, 8); read != 1 || passed != 39 {
			t.Errorf("%d transactions were read and %d have passed, want 1 and 39", read, passed)
		}
	}
}

func TestWindowsDoNotChangeAMerge(t *testing.T) {
	const rows = 30
	first, merges, passed := random.Seed(t), max(histories.For(t)/4, 24), 0
	for seed := first; seed < first+uint64(merges); seed++ {
		p, draw := newRepoSubject(t), rand.New(rand.NewPCG(seed, 0))
		for row := range rows {
			repotest.Apply(t, p.r, fmt.Sprintf(`{"table":"t","key":"k%d","op":"put","fields":{"a":1,"b":1}}`, row))
		}
		for _, v := range randomValues { // widens the column types now, so that neither side changes the schema
			repotest.Apply(t, p.r, fmt.Sprintf(`{"table":"t","key":"types","op":"put","fields":{"a":%[1]s,"b":%[1]s}}`, v))
		}
		start := repotest.Commit(t, p.r, "start").Block
		edits := func(count int) (lines []string) {
			lines = []string{fmt.Sprintf(`{"table":"t","key":"new%d","op":"put","fields":{"a":%d}}`, draw.IntN(4), draw.IntN(1000))}
			for len(lines) < count {
				lines = append(lines, randomEdit(draw, draw.IntN(rows+2)))
			}
			return lines
		}

		// The source may have merged the target's first commit, or a third branch, with conflicts.
		shared := p.commitFrom("shared", start, edits(5))
		p.commitFrom("third", start, edits(5))
		target := p.commitFrom("ours", shared.ID, edits(6))
		source := p.commitFrom("theirs", start, edits(12), edits(12))
		if other := []string{"", "shared", "third"}[draw.IntN(3)]; other != "" {
			_, err := p.r.Merge(t.Context(), repo.MergeRequest{Source: other})
			p.must(err)
			merged, err := p.r.Resolve(t.Context(), "HEAD")
			p.must(err)
			source = p.commitFrom("later", merged.ID, edits(6))
		}

		sides := p.sides(target, source)
		sides.Mode = []object.Mode{object.ModeExclude, object.ModeExclude, object.ModeOurs, object.ModeTheirs}[draw.IntN(4)]
		_, n := p.compareWindows(sides, 2+draw.IntN(8))
		passed += n
	}
	t.Logf("%d transactions of %d merges have passed", passed, merges)
	if passed < merges {
		t.Error("the sieve was hardly tested")
	}
}
