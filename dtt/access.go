package dtt

import (
	"errors"
	"fmt"
	"slices"
)

// Unit identifies something that a transaction can access, such as a field or the existence of a row. Units
// should be numbered densely from 0, because memory use grows with the largest unit.
type Unit uint32

// Mode is the way a transaction accesses a [Unit], such as a row or a field. Modes are bit sets: two accesses
// of a unit combine by OR, and conflict if and only if the result is Write.
type Mode uint8

// The access modes. A delta is a change, such as an increment, that can be applied in any order with other
// deltas. Reads commute with reads and deltas with deltas; every other pair conflicts.
const (
	Read  Mode = 1
	Delta Mode = 2 // a change that commutes with the other deltas of its unit
	Write Mode = 3 // any other change, and any mixture of a read and a change
)

// Valid reports whether m is Read, Delta or Write.
func (m Mode) Valid() bool { return m >= Read && m <= Write }

// Conflicts reports whether two accesses to the same piece of state ([Unit]), in the modes m and o, must keep
// their order.
func (m Mode) Conflicts(o Mode) bool { return m|o == Write }

func (m Mode) String() string {
	switch m {
	case Read:
		return "read"
	case Delta:
		return "delta"
	case Write:
		return "write"
	}
	return fmt.Sprintf("mode %d", uint8(m))
}

// The limits of access lists.
const (
	MaxTransactions = 1<<30 - 1 // transactions in a block
	MaxAccesses     = 1<<31 - 1 // accesses of all transactions of a block
	MaxUnits        = 1 << 26   // upper bound on a Unit, exclusive
)

// ErrAccess is wrapped by errors about invalid access lists.
var ErrAccess = errors.New("bad access list")

// Access names a [Unit] of state that a transaction uses, and the [Mode] in which it does so.
type Access uint32

func access(u Unit, m Mode) Access { return Access(u)<<2 | Access(m) }

// Unit returns the number of the piece of state that is accessed.
func (a Access) Unit() Unit { return Unit(a >> 2) }

// Mode returns the way in which a accesses its [Unit] of data, such as by reading or writing it.
func (a Access) Mode() Mode { return Mode(a & 3) }

func (a Access) String() string { return fmt.Sprintf("%v of %d", a.Mode(), a.Unit()) }

// Lists holds the access lists of a block's transactions, indexed by position. Each list is sorted by [Unit],
// the piece of state that is accessed, and names a Unit at most once. Lists are immutable and safe for
// concurrent use.
type Lists struct {
	starts   []uint32 // the accesses of transaction i are accesses[starts[i]:starts[i+1]]
	accesses []Access
	units    int
}

// Len returns the number of transactions.
func (l *Lists) Len() int { return max(len(l.starts)-1, 0) }

// Units returns one more than the largest [Unit] number in the lists, or 0 if they hold no access.
func (l *Lists) Units() int { return l.units }

// At returns the accesses of transaction i. The caller must not modify the result.
func (l *Lists) At(i int) []Access { return l.accesses[l.starts[i]:l.starts[i+1]] }

// ListBuilder builds Lists. The zero value is ready to use:
//
//	b.Reset()
//	for each transaction { b.Begin(); b.Add(unit, mode) ... }
//	lists, err := b.Lists()
//
// Errors are sticky: the Lists method returns the first error.
type ListBuilder struct {
	lists Lists
	err   error
}

// Reset empties the builder and reuses its memory, which invalidates the Lists built before.
func (b *ListBuilder) Reset() {
	b.lists = Lists{starts: b.lists.starts[:0], accesses: b.lists.accesses[:0]}
	b.err = nil
}

// Grow reserves capacity for the given numbers of additional transactions and accesses.
func (b *ListBuilder) Grow(transactions, accesses int) {
	b.lists.starts = slices.Grow(b.lists.starts, max(transactions, 0)+1)
	b.lists.accesses = slices.Grow(b.lists.accesses, max(accesses, 0))
}

// Begin starts the next transaction.
func (b *ListBuilder) Begin() {
	b.endTransaction()
	if len(b.lists.starts) > MaxTransactions {
		b.fail("more than %d transactions", MaxTransactions)
		return
	}
	b.lists.starts = append(b.lists.starts, uint32(len(b.lists.accesses)))
}

// Add records that the current transaction accesses unit u in mode m. Adding a unit again combines the modes:
// two different modes make a Write.
func (b *ListBuilder) Add(u Unit, m Mode) {
	if u >= MaxUnits || !m.Valid() || len(b.lists.starts) == 0 || len(b.lists.accesses) == MaxAccesses {
		b.failAdd(u, m)
		return
	}
	b.lists.accesses = append(b.lists.accesses, access(u, m))
}

func (b *ListBuilder) failAdd(u Unit, m Mode) {
	switch {
	case u >= MaxUnits:
		b.fail("unit %d is above the limit of %d", u, MaxUnits-1)
	case !m.Valid():
		b.fail("unit %d is accessed in %v", u, m)
	case len(b.lists.starts) == 0:
		b.fail("access before the first transaction")
	default:
		b.fail("more than %d accesses", MaxAccesses)
	}
}

func (b *ListBuilder) fail(format string, args ...any) {
	if b.err == nil {
		b.err = fmt.Errorf("transaction %d: %s: %w", len(b.lists.starts)-1, fmt.Sprintf(format, args...), ErrAccess)
	}
}

// Lists returns the finished lists, valid until the next Reset. No other method may be called before Reset.
func (b *ListBuilder) Lists() (*Lists, error) {
	b.endTransaction()
	if b.err != nil {
		return nil, b.err
	}
	out := b.lists
	if len(out.starts) > 0 {
		out.starts = append(out.starts, uint32(len(out.accesses)))
		b.lists.starts = out.starts[:len(out.starts)-1]
	}
	return &out, nil
}

// endTransaction sorts the accesses of the current transaction and merges duplicates.
func (b *ListBuilder) endTransaction() {
	if len(b.lists.starts) == 0 {
		return
	}
	start := b.lists.starts[len(b.lists.starts)-1]
	run := b.lists.accesses[start:]
	if len(run) == 0 {
		return
	}
	if !isSortedByUnit(run) {
		slices.Sort(run)
		run = mergeDuplicates(run)
		b.lists.accesses = b.lists.accesses[:int(start)+len(run)]
	}
	b.lists.units = max(b.lists.units, int(run[len(run)-1].Unit())+1)
}

func isSortedByUnit(run []Access) bool {
	for i := 1; i < len(run); i++ {
		if run[i-1].Unit() >= run[i].Unit() {
			return false
		}
	}
	return true
}

// mergeDuplicates merges adjacent accesses of the same piece of state ([Unit]) in place, by ORing their
// modes.
func mergeDuplicates(run []Access) []Access {
	out := run[:1]
	for _, a := range run[1:] {
		last := &out[len(out)-1]
		if last.Unit() == a.Unit() {
			*last |= a
		} else {
			out = append(out, a)
		}
	}
	return out
}
