package workload

import (
	"sync/atomic"
	"time"

	"aergo/dtt"
)

// Machine runs the toy transactions of a block on an array with one slot per unit. Transactions that do not
// conflict may run concurrently.
type Machine struct {
	lists  *dtt.Lists
	slots  []uint64
	rounds int
}

// NewMachine returns a machine in the initial state. Each transaction computes for the given number of
// rounds; see PerMicrosecond.
func NewMachine(lists *dtt.Lists, rounds int) *Machine {
	m := &Machine{lists: lists, slots: make([]uint64, lists.Units()), rounds: rounds}
	m.Reset()
	return m
}

// Reset restores the initial state.
func (m *Machine) Reset() {
	for u := range m.slots {
		m.slots[u] = Opening(dtt.Unit(u))
	}
}

// Opening returns the initial value of u, a piece of state such as a field of a row.
func Opening(u dtt.Unit) uint64 { return mix(1, uint64(u)) }

// Run runs the transaction with index tx on the machine's slots.
func (m *Machine) Run(tx int) {
	run := m.lists.At(tx)
	sum := uint64(tx)
	for _, a := range run {
		if a.Mode() != dtt.Delta {
			sum = mix(sum, m.slots[a.Unit()])
		}
	}
	sum = Spin(sum, m.rounds)
	for _, a := range run {
		switch a.Mode() {
		case dtt.Write:
			m.slots[a.Unit()] = mix(sum, uint64(a.Unit()))
		case dtt.Delta:
			// Increments of the same [dtt.Unit] may run concurrently.
			atomic.AddUint64(&m.slots[a.Unit()], delta(tx, a.Unit()))
		}
	}
}

// State holds the value of each [dtt.Unit] that transactions access. It can be used instead of the machine's
// own storage for these values.
type State interface {
	Read(u dtt.Unit) (uint64, error)
	Write(u dtt.Unit, value uint64)
	Delta(u dtt.Unit, delta uint64)
}

// RunOn is like Run, but reads and writes the values in s instead of the machine's own values. It returns any
// error from s.Read.
func (m *Machine) RunOn(tx int, s State) error {
	run := m.lists.At(tx)
	sum := uint64(tx)
	for _, a := range run {
		if a.Mode() != dtt.Delta {
			value, err := s.Read(a.Unit())
			if err != nil {
				return err
			}
			sum = mix(sum, value)
		}
	}
	sum = Spin(sum, m.rounds)
	for _, a := range run {
		switch a.Mode() {
		case dtt.Write:
			s.Write(a.Unit(), mix(sum, uint64(a.Unit())))
		case dtt.Delta:
			s.Delta(a.Unit(), delta(tx, a.Unit()))
		}
	}
	return nil
}

// Value returns the current value of u, one of the storage locations that the block's transactions access.
func (m *Machine) Value(u dtt.Unit) uint64 { return m.slots[u] }

// SetValue sets the value that the machine holds for u.
func (m *Machine) SetValue(u dtt.Unit, value uint64) { m.slots[u] = value }

// Digest returns a hash of all values in the machine's state.
func (m *Machine) Digest() uint64 {
	sum := uint64(len(m.slots))
	for _, v := range m.slots {
		sum = mix(sum, v)
	}
	return sum
}

// mix hashes two numbers into one.
func mix(a, b uint64) uint64 {
	x := (a ^ b*0x9e3779b97f4a7c15) * 0xbf58476d1ce4e5b9
	return x ^ x>>29
}

func delta(tx int, u dtt.Unit) uint64 { return mix(uint64(tx)+1, uint64(u)) >> 32 }

// Spin computes the given number of rounds, each of which depends on the previous one, and returns the
// result. Work is measured in rounds rather than time, so that time spent descheduled does not count as work.
func Spin(x uint64, rounds int) uint64 {
	for range rounds {
		x = (x ^ x>>31) * 0x9e3779b97f4a7c15
	}
	return x
}

// PerMicrosecond returns how many rounds of Spin the current processor computes in a microsecond, as the best
// of several measurements.
func PerMicrosecond() int {
	const rounds, tries = 1_000_000, 20
	best, sink := time.Duration(1<<62), uint64(1)
	for range tries {
		start := time.Now()
		sink = Spin(sink, rounds)
		best = min(best, time.Since(start))
	}
	if sink == 0 { // never true, but keeps the compiler from removing the rounds
		return 1
	}
	return max(1, int(float64(rounds)/(float64(best)/float64(time.Microsecond))))
}
