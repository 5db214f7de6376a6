package replica

import (
	"fmt"
	"slices"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/table/value"
)

// TestConflictsOfTwoForks has each half of a split network merge and accept other values for the same cells.
// One fork is lost, and its work is done again on the other: no value is lost, and no addition counts twice.
func TestConflictsOfTwoForks(t *testing.T) {
	inOwnTime(t, func(t *testing.T) {
		w := newWorld(t, 4)
		w.begin()
		ctx, first := t.Context(), w.member("d0")
		first.submit("submitted")
		w.agree(2)
		sides := map[string]int{"d0": 10, "d3": 20}
		for name, n := range sides {
			must.Do(t, first.node.Do(ctx, first.repo, func(r *repo.Repo) error {
				repotest.CheckoutNew(t, r, ref.Name(name))
				repotest.Apply(t, r, repotest.PutLine("merged", n), fmt.Sprintf(`{"op":"incr","table":"t","key":"first","fields":{"n":%d}}`, n))
				repotest.Commit(t, r, name)
				repotest.Checkout(t, r, "master")
				return nil
			}))
		}
		last := w.member("d3")
		must.Become(t, "both branches at d3", func() bool {
			branches, _, err := last.repo.Branches(ctx)
			return err == nil && len(branches) == 3
		})

		w.split(map[string]bool{"d0": true, "d1": true})
		merged := make(chan error, len(sides))
		for name, n := range sides {
			m := w.member(name)
			_, err := m.repo.SubmitLines(ctx, repotest.Lines(repotest.PutLine("submitted", n)), repo.SubmitRequest{As: "d0", Branch: "master"})
			must.Do(t, err)
			go func() {
				merged <- m.node.Do(ctx, m.repo, func(r *repo.Repo) error {
					_, err := r.Merge(ctx, repo.MergeRequest{Source: name, Into: "master"})
					return err
				})
			}()
		}
		for name, n := range sides {
			must.Become(t, "its own work in the fork of "+name, func() bool {
				return w.member(name).shows("network/master", "merged") == n && w.member(name).shows("network/master", "submitted") == n
			})
		}
		w.split(nil)
		for range sides {
			must.Do(t, <-merged)
		}

		for _, name := range w.names {
			m := w.member(name)
			must.Become(t, "two conflicts at "+name, func() bool { return len(m.conflicts()) == 2 && m.shows("master", "first") == 31 })
			if got := m.conflicts(); !slices.Equal(got, []string{"merged", "submitted"}) {
				t.Errorf("%s lists %v", name, got)
			}
		}
		w.agree(3)

		// What is listed is the other side's value, whichever fork has won.
		for _, row := range first.conflicts() {
			shown := first.shows("master", row)
			must.Do(t, first.node.Do(ctx, first.repo, func(r *repo.Repo) error {
				_, err := r.Decide(ctx, repo.ResolveRequest{Table: "t", Key: row, Side: object.ModeTheirs})
				return err
			}))
			if chosen := first.shows("master", row); shown+chosen != 30 {
				t.Errorf("%s has shown %d, and the other value is %d", row, shown, chosen)
			}
		}
		must.Become(t, "nothing open at d3", func() bool { return len(last.conflicts()) == 0 })
		repotest.Verify(t, last.repo)
	})
}

// shows returns the number in a row at a revision, 0 if there is none.
func (m *member) shows(rev, key string) int {
	row, err := m.repo.Get(m.w.t.Context(), "t", key, rev)
	if err != nil {
		return 0
	}
	n, _, _ := value.AsSmall(row.Fields[0].Enc)
	return int(n)
}

// conflicts returns the keys of the rows in which something is left to decide, ascending.
func (m *member) conflicts() (keys []string) {
	must.Do(m.w.t, m.repo.Conflicts(m.w.t.Context(), "master", func(c repo.Conflict) error {
		if !c.Exclusion.Decided {
			keys = append(keys, c.Key[0].String())
		}
		return nil
	}))
	slices.Sort(keys)
	return keys
}
