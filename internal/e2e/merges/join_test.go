package merges_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

func TestWhichRowsOfAMergeNeedNoLeaf(t *testing.T) {
	const (
		ours   = "UPDATE stock SET a = 2 WHERE id < 3"
		theirs = "UPDATE stock SET a = 3 WHERE id < 8"
	)
	for _, c := range []struct {
		name            string
		ours, theirs    []string
		clashes, unread int
	}{
		{"a check", []string{ours}, []string{theirs}, 3, 8},
		{"a unique column", []string{"UPDATE people SET a = 1 WHERE id = 0"}, []string{
			"UPDATE people SET a = 2 WHERE id = 0", "UPDATE people SET a = 3 WHERE id = 1",
		}, 1, 1},
		{"beside a unique column", []string{"UPDATE people SET b = 2 WHERE id < 3"}, []string{"UPDATE people SET b = 3 WHERE id < 8"}, 3, 8},
		{"beside a reference", []string{"UPDATE orders SET b = 2 WHERE id < 3"}, []string{"UPDATE orders SET b = 3 WHERE id < 8"}, 3, 8},
		{"a reference", []string{"UPDATE orders SET a = 9 WHERE id < 3"}, []string{"UPDATE orders SET a = 8 WHERE id < 8"}, 3, 3},
		{"a deletion", []string{ours}, []string{theirs, "DELETE FROM stock WHERE id = 9"}, 3, 8},
		{"a check that refuses", []string{ours, "UPDATE stock SET b = 4 WHERE id = 5"}, []string{theirs}, 3, 7},
		{"two fields", []string{ours}, []string{"UPDATE stock SET a = 3, b = 2 WHERE id < 8"}, 0, 3},
		{"a call on the target", []string{ours, `{"call":"trade.bump","args":[]}`}, []string{theirs}, 0, 0},
		{"a call on the source", []string{ours}, []string{theirs, `{"call":"trade.bump","args":[]}`}, 0, 0},
		{"a new rule on the target", []string{ours, "ALTER TABLE stock ADD CHECK (a < 3)"}, []string{theirs}, 0, 3},
		{"a busy target", []string{"UPDATE items SET a = 2", ours}, []string{theirs}, 3, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			p, start := newTrade(t)
			steps := func(list []string) func() {
				return func() {
					for _, step := range list {
						p.must(p.take(step))
					}
				}
			}
			source, target := p.workFrom("theirs", start, steps(c.theirs)), p.workFrom("ours", start, steps(c.ours))
			p.compareWindows(p.sidesWithNext(target, source), 4)
			if clashes, unread := p.countShortCuts(p.sidesWithNext(target, source)); clashes != c.clashes || unread != c.unread {
				t.Errorf("%d simple conflicts and %d unread rows, want %d and %d", clashes, unread, c.clashes, c.unread)
			}
			_, err := p.r.Merge(t.Context(), repo.MergeRequest{Source: "theirs"})
			p.must(err)
			repotest.Verify(t, p.r)
		})
	}
}

// The sides edit few rows of tables with each kind of rule, so that they often meet.
func TestTheShortPathsAgreeWithCellmergeUnderRules(t *testing.T) {
	first, merges, clashes, unread := random.Seed(t), max(histories.For(t)/4, 24), 0, 0
	for seed := first; seed < first+uint64(merges); seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			draw := rand.New(rand.NewPCG(seed, 0))
			p, start := newTrade(t)
			kinds := []int{16, 16, 16, 20}[draw.IntN(4)]
			work := func() {
				for range 4 {
					_ = p.take(randomTrade(draw, kinds)) // rules refuse some
					for range 2 {
						name, column := []string{"items", "stock", "stock", "people", "orders"}[draw.IntN(5)], "ab"[draw.IntN(2):][:1]
						_ = p.take(fmt.Sprintf("UPDATE %s SET %s = %d WHERE id = %d", name, column, draw.IntN(5), draw.IntN(3)))
					}
				}
			}
			line := func(side string) object.Hash {
				head := p.workFrom(ref.Name(side), start, work).ID
				if draw.IntN(2) == 0 {
					head = p.workFrom(ref.Name(side+"2"), head, work).ID
				}
				return head
			}
			source, err := p.ledger.Block(t.Context(), line("theirs"))
			p.must(err)
			target, err := p.ledger.Block(t.Context(), line("ours"))
			p.must(err)

			sides := p.sidesWithNext(target, source)
			sides.Mode = []object.Mode{object.ModeExclude, object.ModeExclude, object.ModeExclude, object.ModeTheirs}[draw.IntN(4)]
			p.compareWindows(sides, 2+draw.IntN(8))
			c, u := p.countShortCuts(sides)
			clashes, unread = clashes+c, unread+u
		})
	}
	t.Logf("%d merges had %d simple conflicts and %d unread rows", merges, clashes, unread)
	if clashes < merges/8 || unread < merges {
		t.Error("the short paths were hardly tested")
	}
}
