package repo_test

import (
	"errors"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

// TestBlocksFromTheFutureStayOut pulls and receives a block that a wrong clock has made: one that is more than
// ten seconds ahead stays out.
func TestBlocksFromTheFutureStayOut(t *testing.T) {
	for ahead, refused := range map[time.Duration]bool{9 * time.Second: false, time.Minute: true} {
		w := repotest.NewWorld(t)
		r := w.Init("a", "ada")
		repotest.Put(t, r, "first", "n", 1)
		c := w.Clone("a", "c", "ada")
		must.Do(t, c.Close())
		opts := w.Options("ada", "c")
		clock := opts.Clock
		opts.Clock = func() time.Time { return clock().Add(ahead) }
		c, err := repo.Open(w.Paths["c"], opts)
		must.Do(t, err)
		repotest.Put(t, c, "later", "n", 2)
		before := repotest.Head(t, r)
		_, pushed := c.Push(t.Context(), repo.PushRequest{})
		_, pulled := r.Pull(t.Context(), repo.PullRequest{Remote: "c"})
		if errors.Is(pushed, repo.ErrAhead) != refused || errors.Is(pulled, repo.ErrAhead) != refused {
			t.Errorf("%v ahead: push says %v, pull says %v", ahead, pushed, pulled)
		}
		if moved := repotest.Head(t, r) != before; moved == refused {
			t.Errorf("%v ahead: the branch has moved: %v", ahead, moved)
		}
		must.Do(t, errors.Join(r.Close(), c.Close()))
	}
}
