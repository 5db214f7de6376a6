package replica

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/table/value"
)

// TestConflictsOfTwoForks partitions a network, and has each half merge and accept different values for the
// same cells. After the partition heals, the work of the abandoned fork is redone on the winning fork. No
// value may be lost, and no increment may count twice.
func TestConflictsOfTwoForks(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorld(t, 4)
		w.startAll()
		ctx, first := t.Context(), w.member("d0")
		first.submit("submitted")
		w.awaitAgreement(2)
		sides := map[string]int{"d0": 10, "d3": 20}
		for _, name := range slices.Sorted(maps.Keys(sides)) {
			n := sides[name]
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
		for _, name := range slices.Sorted(maps.Keys(sides)) {
			n := sides[name]
			m := w.member(name)
			_, err := m.repo.SubmitLines(ctx, repotest.Lines(repotest.PutLine("submitted", n)),
				repo.SubmitRequest{As: "d0", Branch: "master", Wait: repo.UntilNow})
			must.Do(t, err)
			w.spawn(func() {
				merged <- m.node.Do(ctx, m.repo, func(r *repo.Repo) error {
					_, err := r.Merge(ctx, repo.MergeRequest{Source: name, Into: "master"})
					return err
				})
			})
		}
		for _, name := range slices.Sorted(maps.Keys(sides)) {
			n := sides[name]
			must.Become(t, "its own work in the fork of "+name, func() bool {
				return w.member(name).intAt("network/master", "merged") == n && w.member(name).intAt("network/master", "submitted") == n
			})
		}
		w.split(nil)
		for range sides {
			must.Do(t, <-merged)
		}

		for _, name := range w.names {
			m := w.member(name)
			must.Become(t, "two conflicts at "+name, func() bool { return len(m.conflicts()) == 2 && m.intAt("master", "first") == 31 })
			if got := m.conflicts(); !slices.Equal(got, []string{"merged", "submitted"}) {
				t.Errorf("%s lists %v", name, got)
			}
		}
		w.awaitAgreement(3)

		// Whichever fork has won, each conflict must offer the value of the other side.
		for _, row := range first.conflicts() {
			shown := first.intAt("master", row)
			must.Do(t, first.node.Do(ctx, first.repo, func(r *repo.Repo) error {
				_, err := r.Decide(ctx, repo.ResolveRequest{Table: "t", Key: row, Side: object.ModeTheirs})
				return err
			}))
			if chosen := first.intAt("master", row); shown+chosen != 30 {
				t.Errorf("%s has shown %d, and the other value is %d", row, shown, chosen)
			}
		}
		must.Become(t, "nothing open at d3", func() bool { return len(last.conflicts()) == 0 })
		repotest.Verify(t, last.repo)
	})
}

// intAt returns the integer in the first field of a row at a revision, or 0 if the row does not exist.
func (m *member) intAt(rev, key string) int {
	row, err := m.repo.Get(m.w.t.Context(), "t", key, rev)
	if err != nil {
		return 0
	}
	n, _, _ := value.AsSmall(row.Fields[0].Enc)
	return int(n)
}

// conflicts returns the sorted keys of the rows that have an unresolved conflict.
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
