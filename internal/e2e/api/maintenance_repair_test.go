package api_test

import (
	"slices"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
)

// If a branch's name has a slash, its ref file is named differently from the branch in the operation log. A
// repair must still match the two.
func TestRepairFindsRefsWithSlashes(t *testing.T) {
	t.Parallel()
	const file = "refs/branches/ada~prices"
	w := newRepairFixture(t)
	made, err := w.CreateBranch(t.Context(), "ada/prices", "")
	must.Do(t, err)

	report, err := w.RepairStorage(t.Context())
	if err != nil || len(report.Done) > 0 {
		t.Errorf("in a sound repository: %q, %v", report.Done, err)
	}

	w.edit(file, overwriteData)
	report, err = w.RepairStorage(t.Context())
	if want := []string{file + ": restored to its value after operation 3"}; err != nil || !slices.Equal(report.Done, want) {
		t.Errorf("with a damaged ref: %q, %v", report.Done, err)
	}
	if now := repotest.Branch(t, w.Repo, "ada/prices"); now != made {
		t.Errorf("the branch is %+v, and was %+v", now, made)
	}
}
