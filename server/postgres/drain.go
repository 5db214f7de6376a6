package postgres

import (
	"context"
	"sync"

	"aergo/internal/problem"
)

// commitCount counts the sessions that have begun a commit, and have not sent its answer yet.
type commitCount struct {
	mu         sync.Mutex
	isDraining bool // no further session is counted
	sessions   sync.WaitGroup
}

// Drain refuses further commits, and waits until the clients have the answers to those under way, or ctx is
// done. So a planned stop leaves no outcome unknown.
func (v *Server) Drain(ctx context.Context) {
	c := &v.commits
	c.mu.Lock()
	c.isDraining = true
	c.mu.Unlock()

	ctx, stop := context.WithCancel(ctx)
	go func() {
		c.sessions.Wait()
		stop()
	}()
	<-ctx.Done()
}

// beginCommit makes Drain wait for the session's next ReadyForQuery. It fails if the server drains.
func (s *session) beginCommit() error {
	c := &s.server.commits
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.isDraining {
		return problem.WithHint("nothing of the transaction was kept; run it again at another node, or after the restart", problem.ErrStopping)
	}
	if !s.owesAnswer {
		s.owesAnswer = true
		c.sessions.Add(1)
	}
	return nil
}

// endCommit undoes beginCommit, if that was called.
func (s *session) endCommit() {
	if s.owesAnswer {
		s.owesAnswer = false
		s.server.commits.sessions.Done()
	}
}
