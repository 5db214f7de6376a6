package api_test

import (
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo/shape"
)

// TestListsOutliveTheirBranches asks for the merge logic of a branch that was deleted after it was listed.
// That must not be an error.
func TestListsOutliveTheirBranches(t *testing.T) {
	t.Parallel()
	ctx, r := t.Context(), repotest.New(t)
	b, err := r.CreateBranch(ctx, "short-lived", "")
	must.Do(t, err)
	_, err = r.DeleteBranch(ctx, b.Name, true)
	must.Do(t, err)
	if logic, err := shape.LogicOf(ctx, r, b); logic != nil || err != nil {
		t.Errorf("%+v, %v", logic, err)
	}
}
