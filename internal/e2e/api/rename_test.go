package api_test

import (
	"errors"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/draft"
	"aergo/repo"
)

func TestRenamingABranchHidesNoDraft(t *testing.T) {
	r := repotest.New(t)
	b, err := r.Inside().CurrentBranch(t.Context())
	must.Do(t, err)
	who, drafts := repotest.Identity("ada"), draft.Of(r.Inside())
	name := draft.NameOf(b.ID, who)
	must.Do(t, drafts.Write(name, &draft.Draft{Who: who, Rows: []*draft.Row{{Table: "t", ID: draft.NewPrefix + "a"}}}))

	if _, err := r.RenameBranch(t.Context(), "", "main"); !errors.Is(err, repo.ErrShared) {
		t.Fatalf("renaming a branch with a draft: %v", err)
	}
	must.Do(t, drafts.Write(name, &draft.Draft{}))
	_, err = r.RenameBranch(t.Context(), "", "main")
	must.Do(t, err)
}
