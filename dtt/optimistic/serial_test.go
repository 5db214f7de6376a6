package optimistic

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"testing"

	"aergo/dtt"
	"aergo/internal/test/must"
)

// This file generates random blocks, and runs them serially as an oracle.

// stateAccessor is the part of a View that test transactions use.
type stateAccessor interface {
	Read(u dtt.Unit) (uint64, error)
	Write(u dtt.Unit, value uint64)
	Delta(u dtt.Unit, delta uint64)
}

// sumLedger is a ledger of numbers. The initial value of a unit is a hash of its number.
type sumLedger struct{}

func (sumLedger) Load(u dtt.Unit) (uint64, error) { return mix(uint64(u), 77), nil }
func (sumLedger) Add(a, b uint64) uint64          { return a + b }
func (sumLedger) Equal(a, b uint64) bool          { return a == b }

func mix(a, b uint64) uint64 {
	x := (a ^ b*0x9e3779b97f4a7c15) * 0xbf58476d1ce4e5b9
	return x ^ x>>29
}

// program is a random transaction. The units that it touches depend on the values that it has read.
type program struct {
	seed   uint64
	steps  int
	units  uint64
	reads  uint64 // reads per 8 steps, on average
	deltas uint64 // deltas per 8 steps, on average
	fails  bool   // fail if the final state is odd
	blind  bool   // ignore the values read
	yields bool   // yield to other goroutines before each step
}

var errOdd = errors.New("odd")

func (p *program) run(h stateAccessor) error {
	state := p.seed
	for i := range p.steps {
		if p.yields {
			runtime.Gosched()
		}
		dice := mix(state, uint64(i))
		u := dtt.Unit(dice >> 40 % p.units)
		switch op := dice % 8; {
		case op < p.reads:
			value, err := h.Read(u)
			if err != nil {
				return err
			}
			if !p.blind {
				state = mix(state, value)
			}
		case op < p.reads+p.deltas:
			h.Delta(u, dice>>8)
		default:
			h.Write(u, mix(state, uint64(u)))
		}
	}
	if p.fails && state&1 == 1 {
		return errOdd
	}
	return nil
}

// block is a random block.
type block []program

func randomBlock(rng *rand.Rand) block {
	b := make(block, rng.IntN(60))
	units := 1 + rng.Uint64N(1+rng.Uint64N(100))
	reads, deltas := rng.Uint64N(8), rng.Uint64N(6)
	longest := 1 + rng.IntN(10)
	yields := rng.IntN(2) == 0
	for i := range b {
		b[i] = program{
			seed: rng.Uint64(), steps: rng.IntN(longest), units: units, reads: reads, deltas: deltas,
			blind: rng.IntN(3) == 0, yields: yields && rng.IntN(4) == 0,
		}
		if rng.IntN(50) == 0 {
			b[i].steps *= 20 // so many units that the access log stops searching linearly
		}
	}
	return b
}

func (b block) execute(_ context.Context, tx int, v *View[dtt.Unit, uint64]) error {
	return b[tx].run(v)
}

// serial is the state of a serial run of a block.
type serial struct {
	values map[dtt.Unit]uint64
	lists  dtt.ListBuilder
	failed int // index of the transaction that failed, or -1
}

func (s *serial) get(u dtt.Unit) uint64 {
	if v, ok := s.values[u]; ok {
		return v
	}
	return mix(uint64(u), 77)
}

// serialTx is one transaction's view of a serial run. Reading a unit that the transaction has written itself
// is not recorded as a read.
type serialTx struct {
	*serial
	own map[dtt.Unit]bool
}

func (o serialTx) Read(u dtt.Unit) (uint64, error) {
	if !o.own[u] {
		o.lists.Add(u, dtt.Read)
	}
	return o.get(u), nil
}

func (o serialTx) set(u dtt.Unit, value uint64) {
	o.values[u] = value
}

func (o serialTx) Write(u dtt.Unit, value uint64) {
	o.lists.Add(u, dtt.Write)
	o.set(u, value)
	o.own[u] = true
}

func (o serialTx) Delta(u dtt.Unit, delta uint64) {
	if !o.own[u] {
		o.lists.Add(u, dtt.Delta)
	}
	o.set(u, o.get(u)+delta)
}

func runSerial(b block) *serial {
	s := &serial{values: map[dtt.Unit]uint64{}, failed: -1}
	for i := range b {
		s.lists.Begin()
		if err := b[i].run(serialTx{s, map[dtt.Unit]bool{}}); err != nil {
			s.failed = i
			return s
		}
	}
	return s
}

// checkEqualsSerial fails unless the last run of e has the same access lists and final values as s.
func checkEqualsSerial(t *testing.T, e *Engine[dtt.Unit, uint64], s *serial) {
	t.Helper()
	var b dtt.ListBuilder
	got, err := e.Lists(&b)
	must.Do(t, err)
	want, err := s.lists.Lists()
	must.Do(t, err)
	if fmt.Sprint(rows(got)) != fmt.Sprint(rows(want)) {
		t.Fatalf("accesses %v, want %v", rows(got), rows(want))
	}
	seen := map[dtt.Unit]bool{}
	err = e.Changes(func(u dtt.Unit, value uint64) {
		if seen[u] || value != s.get(u) {
			t.Errorf("unit %d ends as %d, want %d (twice: %v)", u, value, s.values[u], seen[u])
		}
		seen[u] = true
	})
	if err != nil || len(seen) != len(s.values) {
		t.Fatalf("%d units changed, want %d; %v", len(seen), len(s.values), err)
	}
}

func rows(l *dtt.Lists) [][]dtt.Access {
	var out [][]dtt.Access
	for i := range l.Len() {
		out = append(out, l.At(i))
	}
	return out
}

// Lists resets b, and uses it to build the access lists of the block that e has run most recently.
func (e *Engine[K, V]) Lists(b *dtt.ListBuilder) (*dtt.Lists, error) {
	b.Reset()
	if !e.complete {
		return nil, ErrNoResult
	}
	for tx := range e.records[:e.ran] {
		r := e.records[tx].Load()
		b.Begin()
		for i := range r.reads {
			b.Add(any(e.keys.key(r.reads[i].unit)).(dtt.Unit), dtt.Read)
		}
		for i := range r.changes {
			mode := dtt.Write
			if r.changes[i].kind == kindDelta {
				mode = dtt.Delta
			}
			b.Add(any(e.keys.key(r.changes[i].unit)).(dtt.Unit), mode)
		}
	}
	return b.Lists()
}
