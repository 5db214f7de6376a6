package api_test

import (
	"errors"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

// A server seals submissions even if its own uncommitted changes no longer apply afterwards. An uncommitted
// drop of a column must then not be committed over a value that was submitted meanwhile.
func TestSubmittedValueSurvivesPendingDrop(t *testing.T) {
	t.Parallel()
	r := repotest.New(t)
	repotest.Apply(t, r, noteLine("x", "old"), repotest.PutLine("x", 1))
	repotest.Commit(t, r, "first")
	_, err := r.ChangeSchema(t.Context(), repo.SchemaChange{Table: "t", Drop: []string{"note"}})
	must.Do(t, err)

	repotest.Submit(t, r, repotest.Draft(t, r, "master", noteLine("x", "important")))
	_, err = r.SealSubmissions(t.Context(), "master")
	must.Do(t, err)

	if _, err := r.Commit(t.Context(), repo.CommitRequest{Message: "drop"}); !errors.Is(err, repo.ErrStale) {
		t.Errorf("committing the drop gives %v", err)
	}
	wantNote(t, r, "HEAD", "important")
}
