package plumbing_test

import (
	"errors"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/plumbing"
	"aergo/repo"
)

func TestABranchCannotMoveAwayFromItsMergeLogic(t *testing.T) {
	r := repotest.New(t)
	before := repotest.Put(t, r, "a", "n", 1)
	founded, err := r.FoundBranch(t.Context(), "depot", "", "sum")
	must.Do(t, err)
	repotest.Checkout(t, r, "depot")
	repotest.Put(t, r, "a", "n", 2)

	_, err = r.Reset(t.Context(), repo.ResetRequest{To: founded.Head.String(), Hard: true})
	must.Do(t, err)
	_, err = r.Reset(t.Context(), repo.ResetRequest{To: before.String(), Hard: true})
	if !errors.Is(err, plumbing.ErrLogicLost) {
		t.Errorf("reset to before the branch was made: %v", err)
	}
}
