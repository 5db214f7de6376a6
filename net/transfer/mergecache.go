package transfer

import (
	"context"
	"sync"

	"aergo/repo/object"
)

// mergeKey identifies a merge request. A client that repeats a request after a lost connection uses the same
// nonce, and the hash ensures that the request itself is unchanged.
type mergeKey struct {
	peer, repository string
	nonce            [nonceBytes]byte
	request          object.Hash
}

// mergeCache remembers the outcomes of merges. If an answer is lost and the client asks again, it gets the
// stored outcome, and the merge is not made twice.
type mergeCache struct {
	mu       sync.Mutex
	attempts map[mergeKey]*mergeAttempt
	order    []mergeKey // keys of the stored answers, oldest first
	capacity int
}

// mergeAttempt is a merge that is in progress or finished.
type mergeAttempt struct {
	cache  *mergeCache
	key    mergeKey
	ended  chan struct{}
	answer *mergeReply // nil while there is none
}

func newMergeCache(capacity int) *mergeCache {
	return &mergeCache{attempts: map[mergeKey]*mergeAttempt{}, capacity: capacity}
}

// begin waits until no other attempt at the same merge is in progress. If the returned attempt has an answer,
// the merge has already been made. The caller must call end.
func (a *mergeCache) begin(ctx context.Context, key mergeKey) (*mergeAttempt, error) {
	for {
		a.mu.Lock()
		t, taken := a.attempts[key]
		if !taken {
			t = &mergeAttempt{cache: a, key: key, ended: make(chan struct{})}
			a.attempts[key] = t
			a.mu.Unlock()
			return t, nil
		}
		a.mu.Unlock()
		select {
		case <-t.ended:
			if t.answer != nil {
				return t, nil
			}
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// end finishes an attempt at a merge. If the attempt has an answer, it stays in the cache for repeated
// requests. Otherwise it is removed.
func (t *mergeAttempt) end() {
	a := t.cache
	a.mu.Lock()
	defer a.mu.Unlock()
	select {
	case <-t.ended:
		return // begin returned an attempt that had already ended
	default:
		close(t.ended)
	}
	if t.answer == nil {
		delete(a.attempts, t.key)
		return
	}
	a.order = append(a.order, t.key)
	if len(a.order) > a.capacity {
		delete(a.attempts, a.order[0])
		a.order = a.order[1:]
	}
}
