package statemachine_test

import (
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"

	"github.com/go-git/go-billy/v5/memfs"
)

// A delegate may use one sandbox for years, so the sandbox's operation log must not grow without bound.
func TestSandboxesStartFresh(t *testing.T) {
	t.Parallel()
	opts := repotest.Options(t)
	opts.Limits = repo.Limits{SandboxUses: 3}
	f := newFollowerWith(t, memfs.New(), opts, 1)
	for i := range 10 {
		f.makeBlock(i + 2)
		f.finalize()
		operations := 0
		refusal, err := f.sandbox.Execute(t.Context(), f.repo, func(r *repo.Repo) error {
			for _, err := range r.Operations(t.Context()) {
				must.Do(t, err)
				operations++
			}
			return nil
		})
		must.Do(t, err)
		must.Do(t, refusal)
		if operations == 0 || operations > 3 {
			t.Errorf("after %d blocks the sandbox remembers %d operations", i+1, operations)
		}
	}
	repotest.WantField(t, f.repo, "a", "n", "11")
	repotest.Sound(t, f.repo)
}
