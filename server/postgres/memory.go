package postgres

import (
	"context"
	"sync"
	"time"

	"aergo/internal/wake"
	"aergo/sql/lexer"
	"aergo/sql/pgtype"
	"aergo/sql/sqledit"
)

// memoryLimits bound the total memory of all connections of a server. Small amounts are not counted, so
// ordinary statements never wait for large statements.
//
// A session acquires from the budgets in a fixed order: "messages", then "tokens", then "work". It never
// waits for the budget "kept". So two sessions can wait for each other only if one of them still holds part
// of "work" from an earlier statement, and then only until the timeout in the field wait.
type memoryLimits struct {
	messages budget // bytes of the messages that are being received or answered
	tokens   budget // tokens of the statements that are being parsed or run
	kept     budget // bytes of prepared statements, cursors and held answers
	work     budget // bytes of running queries and uncommitted changes
	// overdraft is a lock that lets one session at a time exceed the work budget. Without it, queries that
	// grow concurrently could use up the budget, and none of them finish.
	overdraft chan struct{}

	wait time.Duration // how long a session waits for memory before the client gets an error
	// stall is the longest time by which the transfer of a large message may lag behind a transfer at the
	// rate minBytesPerSecond. There is a limit because the message counts against the memory budget
	// meanwhile.
	stall time.Duration
}

const (
	allMessageBytes = maxMessageBytes * 3 / 2
	allTokens       = lexer.MaxTokens * 3 / 2
	allKeptBytes    = 128 << 20
	allWorkBytes    = 256 << 20

	// Amounts of memory and of SQL tokens that a connection may use without counting against the limits for
	// all connections.
	freeMessageBytes = 64 << 10
	freeTokens       = 1 << 12
	freeKeptBytes    = 1 << 20

	maxRowBytes = 80 << 20 // enough for the longest value that a table can have
	rowCopies   = 3        // a row is copied for its hash, its cells and its message

	tokenBytes        = 256 // approximate size of a token in a parse tree
	minBytesPerSecond = 32 << 10
)

func newMemoryLimits() memoryLimits {
	return memoryLimits{
		messages: budget{free: allMessageBytes}, tokens: budget{free: allTokens}, kept: budget{free: allKeptBytes},
		work: budget{free: allWorkBytes}, overdraft: make(chan struct{}, 1), wait: time.Minute, stall: 30 * time.Second,
	}
}

// budget is a counting semaphore. Unlike a semaphore with a queue, it lets a small request pass a large
// request that is waiting. It is safe for concurrent use.
type budget struct {
	mu       sync.Mutex
	free     int
	released wake.Signal
}

// tryAcquire takes the amount n from the budget if that much is free. Otherwise it returns a channel that is
// closed at the next release.
func (b *budget) tryAcquire(n int) (ok bool, released <-chan struct{}) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if n <= b.free {
		b.free -= n
		return true, nil
	}
	return false, b.released.Next()
}

// acquire takes the amount n from the budget. If not enough is free, it waits for at most the duration wait.
func (b *budget) acquire(ctx context.Context, n int, wait time.Duration) error {
	timeout := time.After(wait)
	for {
		ok, released := b.tryAcquire(n)
		if ok {
			return nil
		}
		select {
		case <-released:
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-timeout:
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
	b.released.Raise()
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

// reserveKept adjusts the session's share of the budget memoryLimits.kept to cover its prepared statements,
// its cursors, any answer that is buffered for a possible rerun, and moreBytes. It releases any surplus.
func (s *session) reserveKept(moreBytes int) error {
	kept := &s.server.limits.kept
	if s.held != nil {
		moreBytes += len(s.out)
	}
	want := max(s.statementBytes+s.portalBytes()+s.temporary.now.SizeBytes()+moreBytes-freeKeptBytes, 0)
	if want <= s.keptBytes {
		kept.release(s.keptBytes - want)
	} else if ok, _ := kept.tryAcquire(want - s.keptBytes); !ok {
		return errorf(codeNoMemory, "close some, or run DISCARD ALL",
			"the prepared statements, cursors and temporary tables of all connections take more than %d MiB", allKeptBytes>>20)
	}
	s.keptBytes = want
	return nil
}

// workReservation is the memory that a session has reserved for queries and changes.
type workReservation struct {
	countedBytes   int64 // taken from memoryLimits.work
	overdraftBytes int64
	hasOverdraft   bool
}

// reserveQuery reserves memory for a query or for changes, or releases memory if moreBytes is negative. One
// session at a time may exceed the server's budget (see memoryLimits.overdraft); the caller's own memory
// limit bounds that excess.
func (s *session) reserveQuery(moreBytes int64) error {
	limits, w := &s.server.limits, &s.work
	if moreBytes < 0 {
		beyond := min(-moreBytes, w.overdraftBytes)
		w.overdraftBytes -= beyond
		w.countedBytes += moreBytes + beyond
		limits.work.release(int(-moreBytes - beyond))
		if w.hasOverdraft && w.overdraftBytes == 0 {
			w.hasOverdraft = false
			<-limits.overdraft
		}
		return nil
	}

	var timeout <-chan time.Time
	for !w.hasOverdraft {
		ok, released := limits.work.tryAcquire(int(moreBytes))
		if ok {
			w.countedBytes += moreBytes
			return nil
		}
		if s.isCommitting { // do not wait: the overdraft's holder may need our write lock
			break
		}
		if timeout == nil {
			timeout = time.After(limits.wait)
		}
		select {
		case <-released:
		case limits.overdraft <- struct{}{}:
			w.hasOverdraft = true
		case <-s.workCtx.Done():
			return context.Cause(s.workCtx)
		case <-timeout:
			return errorf(codeNoMemory, "try again later", "the server's memory is taken by other queries and transactions")
		}
	}
	w.overdraftBytes += moreBytes
	return nil
}

// reserveRow reserves more memory, if that is needed to send row to the client. A row can repeat one long
// value many times, so it may need far more memory on the wire than in the query.
func reserveRow(memory *sqledit.Reservation, row []pgtype.Value) error {
	size := int64(valuesBytes(row))
	if size > maxRowBytes {
		return errorf(codeLimit, "select fewer long values at a time", "a row of an answer can have at most %d MiB", maxRowBytes>>20)
	}
	return memory.Cover(rowCopies * size)
}

// releaseMemory releases all memory that the session has reserved from the server's limits.
func (s *session) releaseMemory() {
	s.server.limits.kept.release(s.keptBytes)
	s.server.limits.messages.release(s.messageBytes)
	if all := s.work.countedBytes + s.work.overdraftBytes; all > 0 { // left over only after a panic
		_ = s.reserveQuery(-all)
	}
}
