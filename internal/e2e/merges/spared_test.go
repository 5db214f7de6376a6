package merges_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"aergo/branch"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/merge/cellwise"
	"aergo/repo"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/state/key"
)

// randomStatement returns a transaction that sets fields of some of the rows, or now and then another edit.
func randomStatement(draw *rand.Rand, rows []int) string {
	if draw.IntN(8) == 0 {
		return randomEdit(draw, rows[0])
	}
	var ops []string
	for _, row := range rows[:1+draw.IntN(len(rows))] {
		v := randomValues[draw.IntN(len(randomValues))]
		changes := []string{`"fields":{"a":` + v + `}`, `"fields":{"b":` + v + `}`, `"fields":{"a":` + v + `,"b":2}`, `"unset":["a"]`}
		ops = append(ops, fmt.Sprintf(`{"table":"t","key":"k%d","op":"put",%s}`, row, changes[draw.IntN(len(changes))]))
	}
	return `{"tx":[` + strings.Join(ops, ",") + `]}`
}

// randomHolds holds some transactions of a commit.
func (p *repoSubject) randomHolds(draw *rand.Rand, b branch.Block) (holds []object.Hold) {
	batches, _, err := p.ledger.Batches(p.t.Context(), b)
	p.must(err)
	for i := range batches[0].Count {
		cause := object.HoldCause{
			Fate:   []object.Fate{object.FateWaits, object.FateDiscarded}[draw.IntN(2)],
			Reason: []object.Reason{object.ReasonHeld, object.ReasonFieldChanged}[draw.IntN(2)],
		}
		if draw.IntN(2) == 0 {
			row := key.RowFromEncoded("t", key.Append(nil, key.Text(fmt.Sprint("k", draw.IntN(sparedRows)))))
			cause.Row, cause.Field = string(row), "a"
		}
		if draw.IntN(2) == 0 {
			holds = append(holds, object.Hold{HoldCause: cause, Items: []object.Selection{{Batch: batches[0].ID, First: i, Count: 1}}})
		}
	}
	return holds
}

const sparedRows = 24

func TestSparingRowsAgreesWithCellmerge(t *testing.T) {
	first, merges, spared := random.Seed(t), max(histories.For(t)/4, 24), 0
	for seed := first; seed < first+uint64(merges); seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			p, draw := newRepoSubject(t), rand.New(rand.NewPCG(seed, 0))
			var lines []string
			for row := range sparedRows {
				v := randomValues[draw.IntN(len(randomValues))]
				lines = append(lines, fmt.Sprintf(`{"table":"t","key":"k%d","op":"put","fields":{"a":%s,"b":1}}`, row, v))
			}
			for _, v := range randomValues { // widens the column types now, so that neither side changes the schema
				lines = append(lines, fmt.Sprintf(`{"table":"t","key":"types","op":"put","fields":{"a":%[1]s,"b":%[1]s}}`, v))
			}
			repotest.Apply(t, p.r, lines...)
			start := repotest.Commit(t, p.r, "start").Block

			var heads [2]branch.Block
			for side, count := range [...]int{1 + draw.IntN(3), 1 + draw.IntN(4)/3} {
				commits := make([][]string, count)
				for i := range commits {
					for rows := range slices.Chunk(draw.Perm(sparedRows), 8) {
						commits[i] = append(commits[i], randomStatement(draw, rows))
					}
					commits[i] = append(commits[i], fmt.Sprintf(`{"table":"t","key":"own%d%d","op":"put","fields":{"a":1}}`, side, i))
				}
				heads[side] = p.commitFrom(ref.Name(fmt.Sprint("side", side)), start, commits...)
			}

			for round := range 4 {
				sides := p.sidesWithNext(heads[0], heads[1])
				sides.Mode = []object.Mode{object.ModeExclude, object.ModeOurs}[round%2]
				if round >= 2 {
					sides.Holds = p.randomHolds(draw, heads[1])
				}
				p.compareWindows(sides, 2+draw.IntN(40))
				attempt, err := cellwise.InWindowsOf(editions.Of(p.ledger.Edition), joiningWindow).Try(t.Context(), p.ledger, sides)
				p.must(err)
				spared += len(attempt.SparedRows())
			}
		})
	}
	t.Logf("%d merges have spared %d rows", merges, spared)
	if spared < 4*merges {
		t.Error("sparing was hardly tested")
	}
}

func TestAStatementThatWaitsIsMergedOnlyToItsFirstConflict(t *testing.T) {
	const rows = 300
	set := func(letter string, length int) string {
		return fmt.Sprintf("UPDATE notes SET body = '%s'", strings.Repeat(letter, length))
	}
	const long = 2000 // so that the rows do not fit one transaction
	for _, c := range []struct {
		name, ours, theirs string
		isGroup            bool
		firstRow           int64 // in conflict; 0 for none
	}{
		{"transactions", set("a", 1), set("b", 1), false, 1},
		{"a transaction and an edit", set("a", 1) + " WHERE id = 200", set("b", 1), false, 200},
		{"equal transactions", set("a", 1), set("a", 1), false, 0},
		{"groups", set("a", long), set("b", long), true, 1},
		{"a group and edits", set("a", 1) + " WHERE id > 200", set("b", long), true, 201},
		{"equal groups", set("a", long), set("a", long), true, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			p, ctx := newRepoSubject(t), t.Context()
			commit := func(sql string) branch.Block {
				_, err := p.r.Execute(ctx, repo.ExecuteRequest{SQL: sql}, func(repo.QueryRow) error { return nil })
				p.must(err)
				head, err := p.ledger.Block(ctx, repotest.Commit(t, p.r, "work").Block)
				p.must(err)
				return head
			}
			var values []string
			for id := range rows {
				values = append(values, fmt.Sprintf("(%d, 'none')", 1+id))
			}
			commit("CREATE TABLE notes (id INTEGER PRIMARY KEY, body TEXT); INSERT INTO notes VALUES " + strings.Join(values, ", "))
			repotest.CheckoutNew(t, p.r, "other")
			source := commit(c.theirs)
			repotest.Checkout(t, p.r, "master")
			sides := p.sidesWithNext(commit(c.ours), source)

			try := func(mayInterrupt bool) *cellwise.Attempt {
				attempt, err := cellwise.Merger{Rules: editions.Of(p.ledger.Edition), MayInterrupt: mayInterrupt}.Try(ctx, p.ledger, sides)
				p.must(err)
				return attempt
			}
			if try(true).IsPartial() != c.isGroup || try(false).IsPartial() {
				t.Errorf("only the producer's first look at a group may be partial")
			}

			done, err := p.r.Merge(ctx, repo.MergeRequest{Source: "other"})
			p.must(err)
			repotest.Verify(t, p.r)
			body, err := p.ledger.BodyOf(ctx, done.Block)
			p.must(err)
			order, err := p.ledger.Order(ctx, body.Orders[0])
			p.must(err)
			sides.Holds = order.Holds
			p.comparePathsOf(sides)

			merged := try(false)
			contested := slices.Sorted(merged.ContestedRows())
			if c.firstRow == 0 {
				if len(done.Excluded) > 0 || len(contested) != rows {
					t.Errorf("%d changes wait, and %d rows were merged", len(done.Excluded), len(contested))
				}
				return
			}
			want := string(key.RowFromEncoded("notes", key.Append(nil, key.Int(c.firstRow))))
			if got := string(body.Entries[0].Excluded[0].Key); got != want || done.Applied > 0 {
				t.Errorf("the conflict is in row %q, want %q; %d changes apply", got, want, done.Applied)
			}
			if len(contested) != 1 || len(merged.SparedRows()) != rows-1 {
				t.Errorf("%d rows were merged, and %d spared", len(contested), len(merged.SparedRows()))
			}
		})
	}
}
