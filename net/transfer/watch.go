package transfer

import (
	"context"
	"errors"
	"fmt"
	"time"

	"aergo/ops/exchange"
)

// watchWait is how long a server waits for a change before it answers that there is none.
const watchWait = 20 * time.Second

// watch is the message that waits until a repository's change counter differs from Changes. It is answered by
// a watch with the current counter.
type watch struct{ Changes uint64 }

func (m *watch) fields(c *coder) {
	c.begin(numberWatch, 2)
	c.Uint(&m.Changes)
}

// Watch implements exchange.Watcher.
func (c *Client) Watch(ctx context.Context, known uint64) (changes uint64, err error) {
	err = c.withStream(ctx, func(w *wire) error {
		answer, err := call[*watch](w, &watch{known})
		if err == nil {
			changes = answer.Changes
		}
		return err
	})
	if err == nil && changes == 0 {
		err = fmt.Errorf("the remote cannot watch for changes: %w", errors.ErrUnsupported)
	}
	return changes, err
}

// watch answers a watch request when the repository changes. If there is no change before the client would
// time out, it answers with the unchanged counter.
func (s *Server) watch(ctx context.Context, w *wire, r Repository, m *watch) error {
	by, ok := r.(exchange.Watcher)
	if !ok {
		return w.send(&watch{})
	}

	waiting, cancel := context.WithTimeout(ctx, min(watchWait, w.timeouts.Turn/2))
	defer cancel()
	changes, err := by.Watch(waiting, m.Changes)
	if errors.Is(err, context.DeadlineExceeded) {
		changes, err = m.Changes, ctx.Err()
	}
	if err != nil {
		return err
	}
	return w.send(&watch{changes})
}
