package resolve_test

import (
	"errors"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/resolve"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/table/value"
)

// newConflictRepo returns a repository with a conflict in the cell a.n. On master the cell shows 1, and lists
// 2 from the first of others, 3 from the second, and so on. Each of others has a branch named after them.
func newConflictRepo(t *testing.T, others ...string) *repo.Repo {
	t.Helper()
	r := repotest.New(t, others...)
	repotest.Put(t, r, "a", "n", 0)
	for i, name := range others {
		repotest.CheckoutNew(t, r, ref.Name(name))
		repotest.Apply(t, r, repotest.PutLine("a", 2+i))
		_, err := r.Commit(t.Context(), repo.CommitRequest{Message: "edit", As: name})
		must.Do(t, err)
		repotest.Checkout(t, r, "master")
	}

	repotest.Put(t, r, "a", "n", 1)
	for _, name := range others {
		_, err := r.Merge(t.Context(), repo.MergeRequest{Source: name})
		must.Do(t, err)
	}
	return r
}

func TestADecisionClosesItsCellAndTravels(t *testing.T) {
	for want, req := range map[string]resolve.Request{
		"1": {Side: object.ModeOurs},
		"2": {Side: object.ModeTheirs},
		"0": {Set: []value.Field{{Name: "n", Enc: value.AppendInt(nil, 0)}}}, // the value before both edits
	} {
		r := newConflictRepo(t, "bob")
		req.Table, req.Key = "t", "a"
		d, err := r.Decide(t.Context(), req)
		if err != nil || len(d.Cells) != 1 || d.Open != 0 {
			t.Fatalf("for %s is decided %+v, %v", want, d, err)
		}
		repotest.WantField(t, r, "a", "n", want)

		repotest.Checkout(t, r, "bob")
		repotest.Put(t, r, "b", "n", 1) // prevents a fast-forward
		if m, err := r.Merge(t.Context(), repo.MergeRequest{Source: "master"}); err != nil || m.Open != 0 {
			t.Errorf("%s is merged as %+v, %v", want, m, err)
		}
		repotest.WantField(t, r, "a", "n", want)
	}
}

func TestAmongSeveralValuesNoneIsGuessed(t *testing.T) {
	r := newConflictRepo(t, "bob", "carol")
	req := resolve.Request{Table: "t", Key: "a", Field: "n", Side: object.ModeTheirs}
	if _, err := r.Decide(t.Context(), req); !errors.Is(err, resolve.ErrSeveral) {
		t.Errorf("theirs of two: %v", err)
	}
	repotest.WantField(t, r, "a", "n", "1")

	_, err := r.Decide(t.Context(), resolve.Request{Table: "t", Key: "a", Field: "n", Of: "carol"})
	must.Do(t, err)
	repotest.WantField(t, r, "a", "n", "3")
}
