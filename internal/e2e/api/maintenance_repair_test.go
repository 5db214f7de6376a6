package api_test

import (
	"slices"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
)

// The file of a branch with a slash has another name than the operation log has for the branch.
func TestMendFindsRefsWithSlashes(t *testing.T) {
	t.Parallel()
	const file = "refs/branches/ada~prices"
	w := newWork(t)
	made, err := w.CreateBranch(t.Context(), "ada/prices", "")
	must.Do(t, err)

	report, err := w.RepairStorage(t.Context())
	if err != nil || len(report.Done) > 0 {
		t.Errorf("in a sound repository: %q, %v", report.Done, err)
	}

	w.edit(file, smear)
	report, err = w.RepairStorage(t.Context())
	if want := []string{file + ": restored to its value after operation 3"}; err != nil || !slices.Equal(report.Done, want) {
		t.Errorf("with a damaged ref: %q, %v", report.Done, err)
	}
	if now := repotest.Branch(t, w.Repo, "ada/prices"); now != made {
		t.Errorf("the branch is %+v, and was %+v", now, made)
	}
}
