package remote_test

import (
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/store"
)

// TestPullRestoresMissingObjects deletes the root of a state from a clone, and then pulls. The pull must
// restore the state if the remote has it, and fail otherwise.
func TestPullRestoresMissingObjects(t *testing.T) {
	for name, there := range map[string]bool{"the remote has it": true, "the remote lacks it": false} {
		t.Run(name, func(t *testing.T) {
			w := repotest.NewWorld(t)
			a := w.Init("a", "ada")
			repotest.Put(t, a, "x", "n", 1)
			c := w.Clone("a", "c", "ada")
			if !there {
				repotest.Put(t, c, "y", "n", 1)
			}
			head, err := repotest.Chain(c).Block(t.Context(), repotest.Head(t, c))
			must.Do(t, err)
			repotest.Put(t, a, "x", "n", 2)
			must.Do(t, c.Close())
			repotest.Store(t, w.Paths["c"], func(s *store.Disk) {
				must.Do(t, s.Compact(t.Context(), func(h object.Hash) bool { return h != head.Header.State }))
			})
			c, err = repo.Open(w.Paths["c"], w.Options("ada", "c"))
			must.Do(t, err)
			p, err := c.Pull(t.Context(), repo.PullRequest{})
			if !there {
				if err == nil || len(p.Fetched.Repaired) > 0 {
					t.Errorf("a pull gives %v and repairs %q, and the state is lost", err, p.Fetched.Repaired)
				}
				return
			}
			must.Do(t, err)
			if !slices.ContainsFunc(p.Fetched.Repaired, func(line string) bool {
				return strings.Contains(line, "missing objects from this remote")
			}) {
				t.Errorf("repaired %q", p.Fetched.Repaired)
			}
			repotest.Sound(t, c)
		})
	}
}
