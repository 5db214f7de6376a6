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

// disputed returns a repository whose master shows 1 in a.n, and lists 2 by the first of some people, 3 by
// the next, and so on. Each of them has a branch of their name.
func disputed(t *testing.T, others ...string) *repo.Repo {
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
		"0": {Set: []value.Field{{Name: "n", Enc: value.AppendInt(nil, 0)}}}, // what it was before both
	} {
		r := disputed(t, "bob")
		req.Table, req.Key = "t", "a"
		d, err := r.Decide(t.Context(), req)
		if err != nil || len(d.Cells) != 1 || d.Open != 0 {
			t.Fatalf("for %s is decided %+v, %v", want, d, err)
		}
		repotest.WantField(t, r, "a", "n", want)

		repotest.Checkout(t, r, "bob")
		repotest.Put(t, r, "b", "n", 1) // so that the merge is no fast-forward
		if m, err := r.Merge(t.Context(), repo.MergeRequest{Source: "master"}); err != nil || m.Open != 0 {
			t.Errorf("%s is merged as %+v, %v", want, m, err)
		}
		repotest.WantField(t, r, "a", "n", want)
	}
}

func TestAmongSeveralValuesNoneIsGuessed(t *testing.T) {
	r := disputed(t, "bob", "carol")
	req := resolve.Request{Table: "t", Key: "a", Field: "n", Side: object.ModeTheirs}
	if _, err := r.Decide(t.Context(), req); !errors.Is(err, resolve.ErrSeveral) {
		t.Errorf("theirs of two: %v", err)
	}
	repotest.WantField(t, r, "a", "n", "1")

	_, err := r.Decide(t.Context(), resolve.Request{Table: "t", Key: "a", Field: "n", Of: "carol"})
	must.Do(t, err)
	repotest.WantField(t, r, "a", "n", "3")
}
