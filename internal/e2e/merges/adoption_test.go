package merges_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"aergo/branch"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/merge/cellwise"
	"aergo/repo"
	"aergo/repo/editions"
	"aergo/repo/ref"
)

func putLines(from, to int, fields string) (lines []string) {
	for row := from; row < to; row++ {
		lines = append(lines, fmt.Sprintf(`{"table":"t","key":"k%04d","op":"put","fields":{%s}}`, row, fields))
	}
	return lines
}

// mergeSides commits the lines ours and theirs on two branches of a table with the given number of rows,
// merges them, and reports whether the merge adopted the source's rows. It checks the result against the
// general path, and validates the blocks.
func (p *repoSubject) mergeSides(rows int, ours, theirs []string) bool {
	ctx := p.t.Context()
	repotest.Apply(p.t, p.r, putLines(0, rows, `"a":1,"b":1`)...)
	start := repotest.Commit(p.t, p.r, "start").Block
	var heads [2]branch.Block
	for side, lines := range [2][]string{theirs, ours} {
		_, err := p.r.CheckoutNew(ctx, ref.Name(fmt.Sprint("b", side)), start.String())
		p.must(err)
		repotest.Apply(p.t, p.r, lines...)
		repotest.Commit(p.t, p.r, "work")
		heads[side], err = p.r.Resolve(ctx, "HEAD")
		p.must(err)
	}

	p.comparePaths(heads[1], heads[0])
	found, err := cellwise.Merger{Rules: editions.Of(p.ledger.Edition)}.Reconcile(ctx, p.ledger, p.sides(heads[1], heads[0]))
	p.must(err)
	_, err = p.r.Merge(ctx, repo.MergeRequest{Source: "b0"})
	p.must(err)
	repotest.Verify(p.t, p.r)
	return found.Adoption != nil
}

func TestAMergeAdoptsRowsOnlyIfTheSidesWorkApart(t *testing.T) {
	edit := func(row int, op string) string { return fmt.Sprintf(`{"table":"t","key":"k%04d","op":%s}`, row, op) }
	const put, back, incr = `"put","fields":{"a":2}`, `"put","fields":{"a":1}`, `"incr","fields":{"a":2}`
	for _, c := range []struct {
		name         string
		rows         int
		ours, theirs []string
		want         bool
	}{
		{"adjacent spans", 1500, putLines(0, 300, `"a":2`), putLines(300, 1400, `"a":3`), true},
		{"appended rows", 20, putLines(0, 20, `"a":2`), putLines(20, 1200, `"a":3,"b":4`), true},
		{"rows in any order", 9, []string{edit(0, put)}, []string{edit(5, put), edit(2, incr), edit(8, put)}, true},
		{"a change of the target in between", 9, []string{edit(3, put)}, []string{edit(2, put), edit(5, put)}, false},
		{"a value that the source sets back", 9, []string{edit(2, `"put","fields":{"a":7}`)}, []string{edit(2, put), edit(2, back)}, false},
		{"two edits of one row", 9, []string{edit(0, put)}, []string{edit(2, put), edit(2, incr)}, false},
		{"additions that cancel out", 9, []string{edit(2, incr), edit(2, `"incr","fields":{"a":-2}`)}, []string{edit(2, put)}, false},
		{"a deletion", 9, []string{edit(0, put)}, []string{edit(2, `"del"`)}, false},
		{"a new field", 9, []string{edit(0, put)}, []string{edit(2, `"put","fields":{"c":1}`)}, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := newRepoSubject(t).mergeSides(c.rows, c.ours, c.theirs); got != c.want {
				t.Errorf("adopted is %v, want %v", got, c.want)
			}
		})
	}
}

func TestAMergeAdoptsNoRowsThatARuleTiesToOthers(t *testing.T) {
	for columns, want := range map[string]bool{
		"a INTEGER CHECK (a > 0), b INTEGER NOT NULL": true,
		"a INTEGER, b INTEGER, c INTEGER UNIQUE":      true,
		"a INTEGER, b INTEGER, UNIQUE (id, a)":        false,
	} {
		p := newRepoSubject(t)
		_, err := p.r.SetContract(t.Context(), "c", []byte("CREATE TABLE t (id TEXT PRIMARY KEY, "+columns+");"))
		p.must(err)
		if got := p.mergeSides(9, putLines(0, 1, `"a":2`), putLines(5, 6, `"a":2`)); got != want {
			t.Errorf("%s: adopted is %v, want %v", columns, got, want)
		}
	}
}

func TestAdoptionAgreesWithTheGeneralPath(t *testing.T) {
	const rows = 30
	edits := []string{
		`"put","fields":{"a":%d}`, `"put","fields":{"a":%d,"b":1}`, `"put","fields":{"b":%d},"unset":["a"]`, `"put","fields":{"a":%d,"b":7}`,
		`"put","fields":{"a":%d}`, `"put","fields":{"b":%d}`, `"incr","fields":{"a":%d}`, `"put","exact":true,"fields":{"a":%d}`,
	}
	first, adopted := random.Seed(t), 0
	for seed := first; seed < first+uint64(max(histories.For(t), 40)); seed++ {
		draw := rand.New(rand.NewPCG(seed, 0))
		var lines [2][]string
		for side := range lines {
			from := draw.IntN(rows - 3) // lets rows near the end be new
			for range 1 + draw.IntN(3) {
				op := fmt.Sprintf(edits[draw.IntN(len(edits))], 2+draw.IntN(1000))
				lines[side] = append(lines[side], fmt.Sprintf(`{"table":"t","key":"k%04d","op":%s}`, from+draw.IntN(6), op))
			}
		}
		if newRepoSubject(t).mergeSides(rows, lines[0], lines[1]) {
			adopted++
		}
	}
	if adopted == 0 {
		t.Error("the short path was not tested")
	}
}
