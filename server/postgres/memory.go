package postgres

import (
	"context"
	"sync"
	"time"

	"aergo/sql/lexer"
)

// memoryLimits bound what all connections of a server take together for their input. Small amounts are not
// counted, so ordinary statements never wait for large ones.
//
// A session takes from messages before it takes from tokens, and it never waits for kept. So two sessions
// cannot wait for each other.
type memoryLimits struct {
	messages budget // bytes of the messages that are being received or answered
	tokens   budget // of the statements that are being parsed or run
	kept     budget // bytes of prepared statements and cursors

	wait time.Duration // for messages or tokens, before the client gets an error
	// stall is how long a counted message may fall behind minBytesPerSecond.
	stall time.Duration
}

const (
	allMessageBytes = maxMessageBytes * 3 / 2
	allTokens       = lexer.MaxTokens * 3 / 2
	allKeptBytes    = 128 << 20

	// What a connection may take without being counted.
	freeMessageBytes = 64 << 10
	freeTokens       = 1 << 12
	freeKeptBytes    = 1 << 20

	tokenBytes        = 256 // in the tree of a statement, approximately
	minBytesPerSecond = 32 << 10
)

func newMemoryLimits() memoryLimits {
	return memoryLimits{
		messages: budget{free: allMessageBytes}, tokens: budget{free: allTokens}, kept: budget{free: allKeptBytes},
		wait: time.Minute, stall: 30 * time.Second,
	}
}

// budget is a counting semaphore. Unlike one with a queue, it lets a small request pass a large one that
// waits. It is safe for concurrent use.
type budget struct {
	mu       sync.Mutex
	free     int
	released chan struct{} // closed by the next release; nil if nobody waits
}

// tryAcquire takes an amount if it is free. Otherwise it returns a channel that is closed when more is.
func (b *budget) tryAcquire(n int) (ok bool, released <-chan struct{}) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if n <= b.free {
		b.free -= n
		return true, nil
	}
	if b.released == nil {
		b.released = make(chan struct{})
	}
	return false, b.released
}

// acquire takes an amount, and waits a limited time for it.
func (b *budget) acquire(ctx context.Context, n int, wait time.Duration) error {
	late := time.After(wait)
	for {
		ok, released := b.tryAcquire(n)
		if ok {
			return nil
		}
		select {
		case <-released:
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-late:
			return errorf(codeNoMemory, "try again, or send smaller statements", "the server is busy with other large statements")
		}
	}
}

func (b *budget) release(n int) {
	if n == 0 {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.free += n
	if b.released != nil {
		close(b.released)
		b.released = nil
	}
}

// withTokens calls fn once the server has memory for parsing some tokens. Calls must not be nested.
func (s *session) withTokens(ctx context.Context, tokens int, fn func() error) error {
	if tokens <= freeTokens {
		return fn()
	}
	limits := &s.server.limits
	tokens = min(tokens, lexer.MaxTokens)
	if err := limits.tokens.acquire(ctx, tokens, limits.wait); err != nil {
		return err
	}
	defer limits.tokens.release(tokens)
	return fn()
}

// reserveKept makes the session's share of the server's memory cover its prepared statements, its cursors
// and some more bytes. It returns the part that is no longer needed.
func (s *session) reserveKept(moreBytes int) error {
	kept := &s.server.limits.kept
	want := max(s.statementBytes+s.portalBytes()+moreBytes-freeKeptBytes, 0)
	if want <= s.keptBytes {
		kept.release(s.keptBytes - want)
	} else if ok, _ := kept.tryAcquire(want - s.keptBytes); !ok {
		return errorf(codeNoMemory, "close some, or run DEALLOCATE ALL",
			"the prepared statements and cursors of all connections take more than %d MiB", allKeptBytes>>20)
	}
	s.keptBytes = want
	return nil
}

// releaseMemory returns all that a session has taken from the server's limits.
func (s *session) releaseMemory() {
	s.server.limits.kept.release(s.keptBytes)
	s.server.limits.messages.release(s.messageBytes)
}
