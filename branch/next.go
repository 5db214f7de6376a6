package branch

import (
	"fmt"
	"time"

	"aergo/internal/problem"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table/execution"
)

// Next is a block before anything has run in it: what it follows, and when it is made. Calls of contracts see
// its height and time, so both are fixed before the first transaction, and Seal takes them from the executor.
type Next struct {
	Parent   *Block // nil for a root block
	Absorbed *Block // head that a merge takes in, if any
	Now      uint64 // the maker's clock, in milliseconds since the Unix epoch
}

// After returns the block that is made on a head at now, and absorbs nothing.
func After(head Block, now uint64) Next { return Next{Parent: &head, Now: now} }

// Height returns the height of the block.
func (n Next) Height() uint64 {
	if n.Parent == nil {
		return 0
	}
	return n.Parent.Height + 1
}

// TimeMillis returns the time of the block: Now, unless that is not later than what it follows or absorbs.
func (n Next) TimeMillis() uint64 {
	at := n.Now
	for _, before := range [...]*Block{n.Parent, n.Absorbed} {
		if before != nil {
			at = max(at, before.TimeMillis+1)
		}
	}
	return at
}

// Next returns the block that the executor runs.
func (x *Executor) Next() Next { return x.next }

// seen returns what transactions see of the block.
func (n Next) seen() execution.Block {
	b := execution.Block{Height: n.Height(), TimeMillis: n.TimeMillis()}
	if n.Parent != nil {
		b.Parent = n.Parent.ID
	}
	return b
}

// CheckClock fails with ErrAhead if what the block follows or absorbs pushes its time far ahead of its
// maker's clock. No call may ask such a block for its time: it would open locks early.
func (n Next) CheckClock() error {
	for _, before := range [...]*Block{n.Parent, n.Absorbed} {
		if before == nil {
			continue
		}
		if err := CheckTime(*before, n.Now); err != nil {
			return fmt.Errorf("no call can ask for the time yet: %w", err)
		}
	}
	return nil
}

// before returns the root of the state that the block begins with.
func (n Next) before() object.Hash {
	if n.Parent == nil {
		return state.EmptyRoot()
	}
	return n.Parent.Header.State
}

// MaxAhead is how far a time that somebody else states may lie ahead of the clock here. No block is later
// than that when it is taken, so no lock opens earlier by more than that.
const MaxAhead = 10 * time.Second

// ErrAhead says that the time of a block, or of a call, lies more than MaxAhead ahead of the clock. It does
// not make either invalid: they are taken when their time has come.
var ErrAhead = problem.New("repo.ahead", "a time lies in the future")

// IsAhead says whether a time lies more than MaxAhead after now. Both are milliseconds since the Unix epoch.
func IsAhead(millis, now uint64) bool {
	return millis > now && millis-now > uint64(MaxAhead.Milliseconds())
}

// CheckTime fails with ErrAhead if a block lies too far ahead of now, by the receiver's clock.
func CheckTime(b Block, now uint64) error {
	if !IsAhead(b.TimeMillis, now) {
		return nil
	}
	return AheadError("block "+b.ID.Short(), b.Producer, b.TimeMillis, now)
}

// AheadError says that what somebody has signed lies too far ahead of now. It names both clocks, and wraps
// ErrAhead.
func AheadError(what string, by object.Identity, millis, now uint64) error {
	return fmt.Errorf("%w: %s is %s ahead: the clock of %q said %s, the receiver's says %s",
		ErrAhead, what, spanOf(millis-now), by.Name, dateOf(millis), dateOf(now))
}

// dateOf writes a time. One that no calendar has is written as the last one that it has.
func dateOf(millis uint64) string {
	const last = 253_402_300_799_000 // of the year 9999
	return time.UnixMilli(int64(min(millis, last))).UTC().Format(time.RFC3339)
}

// spanOf writes a duration of several seconds or more, in the largest unit of which it has two.
func spanOf(millis uint64) string {
	const minute, hour, day = 60, 60 * 60, 24 * 60 * 60

	switch seconds := (millis-1)/1000 + 1; {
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
