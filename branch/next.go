package branch

import (
	"fmt"
	"time"

	"aergo/internal/problem"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table/execution"
)

// NextBlock describes a block that is about to be made. Contract calls can read the block's height and time,
// so both are fixed before the first transaction runs, and Ledger.Seal takes them from the executor.
type NextBlock struct {
	Parent   *Block // nil for a root block
	Absorbed *Block // source head of a merge, or nil
	Now      uint64 // the producer's clock, in milliseconds since the Unix epoch
}

// After describes the child of head that is made at time now and merges nothing.
func After(head Block, now uint64) NextBlock { return NextBlock{Parent: &head, Now: now} }

// Height returns the height of the block.
func (n NextBlock) Height() uint64 {
	if n.Parent == nil {
		return 0
	}
	return n.Parent.Height + 1
}

// TimeMillis returns the time of the block: Now, moved forward if necessary to be later than the parent and
// the absorbed head.
func (n NextBlock) TimeMillis() uint64 {
	at := n.Now
	for _, before := range [...]*Block{n.Parent, n.Absorbed} {
		if before != nil {
			at = max(at, before.TimeMillis+1)
		}
	}
	return at
}

// Next returns the description of the new block whose transactions the executor runs.
func (x *Executor) Next() NextBlock { return x.next }

// runtimeBlock returns the block's properties that transactions can read.
func (n NextBlock) runtimeBlock() execution.Block {
	b := execution.Block{Height: n.Height(), TimeMillis: n.TimeMillis()}
	if n.Parent != nil {
		b.Parent = n.Parent.ID
	}
	return b
}

// CheckClock fails with ErrAhead if the block's parent, or the head that the block merges, pushes the block's
// time more than MaxAhead past the producer's clock. Calls must not read such a time: it would open time
// locks early.
func (n NextBlock) CheckClock() error {
	for _, before := range [...]*Block{n.Parent, n.Absorbed} {
		if before == nil {
			continue
		}
		if err := CheckTime(*before, n.Now); err != nil {
			return problem.Explain(fmt.Errorf("calls cannot read the time yet: %w", err),
				"a contract call needs the time, but the last commit is dated in the future",
				"check your clock with date -u, wait until that time, and try again")
		}
	}
	return nil
}

// parentState returns the root of the state before the block.
func (n NextBlock) parentState() object.Hash {
	if n.Parent == nil {
		return state.EmptyRoot()
	}
	return n.Parent.Header.State
}

// MaxAhead is how far a signed time may be ahead of the local clock. It bounds how early a time lock can
// open.
const MaxAhead = 10 * time.Second

// ErrAhead means that the time of a block or call is more than MaxAhead ahead of the local clock. The block
// or call is not invalid: it is accepted once the clock has caught up.
var ErrAhead = problem.New("repo.ahead", "timestamp is in the future")

// IsAhead reports whether millis is more than MaxAhead after now. Both are milliseconds since the Unix epoch.
func IsAhead(millis, now uint64) bool {
	return millis > now && millis-now > uint64(MaxAhead.Milliseconds())
}

// CheckTime fails with ErrAhead if the time of b is more than MaxAhead after now.
func CheckTime(b Block, now uint64) error {
	if !IsAhead(b.TimeMillis, now) {
		return nil
	}
	return AheadError("commit "+b.ID.Short(), b.Producer, b.TimeMillis, now)
}

// AheadError returns an error that wraps ErrAhead, and that states the time on the signer's clock (millis)
// and on the receiver's clock (now). subject names the signed object.
func AheadError(subject string, by object.Identity, millis, now uint64) error {
	return fmt.Errorf("%w: %s is %s ahead: the clock of %q showed %s, but the receiver's shows %s",
		ErrAhead, subject, formatDuration(millis-now), by.Name, formatTime(millis), formatTime(now))
}

// formatTime formats a time in RFC 3339, clamped to the year 9999.
func formatTime(millis uint64) string {
	const last = 253_402_300_799_000 // 9999-12-31T23:59:59Z
	return time.UnixMilli(int64(min(millis, last))).UTC().Format(time.RFC3339)
}

// formatDuration formats a duration of several seconds or more in days, hours, minutes or seconds. It chooses
// the largest unit for which the number is at least 2.
func formatDuration(millis uint64) string {
	const minute, hour, day = 60, 60 * 60, 24 * 60 * 60

	seconds := (millis-1)/1000 + 1
	switch {
	case seconds >= 2*day:
		return fmt.Sprintf("%d days", (seconds+day/2)/day)
	case seconds >= 2*hour:
		return fmt.Sprintf("%d hours", (seconds+hour/2)/hour)
	case seconds >= 2*minute:
		return fmt.Sprintf("%d minutes", (seconds+minute/2)/minute)
	default:
		return fmt.Sprintf("%d seconds", seconds)
	}
}
