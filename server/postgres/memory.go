package postgres

import (
	"context"
	"sync"
	"time"

	"aergo/sql/lexer"
	"aergo/sql/pgtype"
)

// memoryLimits bound what all connections of a server take together. Small amounts are not
// counted, so ordinary statements never wait for large ones.
//
// A session takes from messages before it takes from tokens, and from work last. It never waits for kept. So
// two sessions can wait for each other only if one keeps work from an earlier statement, and then no longer
// than wait.
type memoryLimits struct {
	messages budget // bytes of the messages that are being received or answered
	tokens   budget // of the statements that are being parsed or run
	kept     budget // bytes of prepared statements, cursors and held answers
	work     budget // bytes of running queries and uncommitted changes
	// overdraft is full while a session goes beyond work. Queries that grow side by side could otherwise use
	// it up, and none of them finish.
	overdraft chan struct{}

	wait time.Duration // for messages or tokens, before the client gets an error
	// stall is how long a counted message may fall behind minBytesPerSecond.
	stall time.Duration
}

const (
	allMessageBytes = maxMessageBytes * 3 / 2
	allTokens       = lexer.MaxTokens * 3 / 2
	allKeptBytes    = 128 << 20
	allWorkBytes    = 256 << 20

	// What a connection may take without being counted.
	freeMessageBytes = 64 << 10
	freeTokens       = 1 << 12
	freeKeptBytes    = 1 << 20

	maxRowBytes = 80 << 20 // which holds the longest value that a table can have
	rowCopies   = 3        // its hash, its cells and its message

	tokenBytes        = 256 // in the tree of a statement, approximately
	minBytesPerSecond = 32 << 10
)

func newMemoryLimits() memoryLimits {
	return memoryLimits{
		messages: budget{free: allMessageBytes}, tokens: budget{free: allTokens}, kept: budget{free: allKeptBytes},
		work: budget{free: allWorkBytes}, overdraft: make(chan struct{}, 1), wait: time.Minute, stall: 30 * time.Second,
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
	if s.held != nil {
		moreBytes += len(s.out)
	}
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

// workShare is the memory of a session's queries and changes.
type workShare struct {
	countedBytes int64 // taken from memoryLimits.work
	beyondBytes  int64
	hasOverdraft bool
}

// reserveQuery takes memory for a query or for changes, or returns some if moreBytes is negative. The caller
// has a limit of its own, which bounds the overdraft.
func (s *session) reserveQuery(moreBytes int64) error {
	limits, w := &s.server.limits, &s.work
	if moreBytes < 0 {
		beyond := min(-moreBytes, w.beyondBytes)
		w.beyondBytes -= beyond
		w.countedBytes += moreBytes + beyond
		limits.work.release(int(-moreBytes - beyond))
		if w.hasOverdraft && w.beyondBytes == 0 {
			w.hasOverdraft = false
			<-limits.overdraft
		}
		return nil
	}

	late := time.After(limits.wait)
	for !w.hasOverdraft {
		ok, released := limits.work.tryAcquire(int(moreBytes))
		if ok {
			w.countedBytes += moreBytes
			return nil
		}
		if s.isCommitting { // with the write lock, for which the session with the overdraft may be waiting
			break
		}
		select {
		case <-released:
		case limits.overdraft <- struct{}{}:
			w.hasOverdraft = true
		case <-s.workCtx.Done():
			return context.Cause(s.workCtx)
		case <-late:
			return errorf(codeNoMemory, "try again later", "the server's memory is taken by other queries and transactions")
		}
	}
	w.beyondBytes += moreBytes
	return nil
}

// rowShare is the memory for sending the rows of an answer. A row can name one long value many times, so it
// may take far more on the wire than the query does.
type rowShare struct {
	session       *session
	reservedBytes int64
}

// cover reserves what it takes to send a row, unless an earlier row has taken as much.
func (r *rowShare) cover(row []pgtype.Value) error {
	size := int64(valuesBytes(row))
	if size > maxRowBytes {
		return errorf(codeLimit, "select fewer long values at a time", "a row of an answer can have at most %d MiB", maxRowBytes>>20)
	}
	more := rowCopies*size - r.reservedBytes
	if more <= freeKeptBytes {
		return nil
	}
	if err := r.session.reserveQuery(more); err != nil {
		return err
	}
	r.reservedBytes += more
	return nil
}

func (r *rowShare) release() {
	if r.reservedBytes > 0 {
		_ = r.session.reserveQuery(-r.reservedBytes) // returning cannot fail
	}
}

// releaseMemory returns all that a session has taken from the server's limits.
func (s *session) releaseMemory() {
	s.server.limits.kept.release(s.keptBytes)
	s.server.limits.messages.release(s.messageBytes)
	if all := s.work.countedBytes + s.work.beyondBytes; all > 0 { // after a panic
		_ = s.reserveQuery(-all)
	}
}
