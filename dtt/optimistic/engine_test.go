package optimistic

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"

	"aergo/dtt"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/tier"
)

func newPool(t testing.TB, workers int) *dtt.Pool {
	t.Helper()
	p := dtt.NewPool(workers)
	t.Cleanup(p.Close)
	return p
}

// Random blocks give the same values and access lists as a serial run, for any number of workers, and with
// one engine reused for many blocks.
func TestRunEqualsSerialRunForAnyWorkerCount(t *testing.T) {
	for workers := 1; workers <= 16; workers++ {
		t.Run(fmt.Sprint(workers), func(t *testing.T) {
			rng := random.New(t)
			pool, e := newPool(t, workers), New[dtt.Unit, uint64](sumLedger{})
			for range tier.Rounds(t, 300) {
				b := randomBlock(rng)
				s := runSerial(b)
				must.Do(t, e.Run(t.Context(), pool, len(b), b.execute))
				checkEqualsSerial(t, e, s)
			}
		})
	}
}

func FuzzEqualsSerial(f *testing.F) {
	pools := []*dtt.Pool{newPool(f, 1), newPool(f, 2), newPool(f, 3), newPool(f, 8)}
	f.Add(uint64(1), uint8(1))
	f.Add(uint64(2), uint8(3))
	f.Fuzz(func(t *testing.T, seed uint64, workers uint8) {
		b := randomBlock(rand.New(rand.NewPCG(seed, 2)))
		e := New[dtt.Unit, uint64](sumLedger{})
		must.Do(t, e.Run(t.Context(), pools[int(workers)%len(pools)], len(b), b.execute))
		checkEqualsSerial(t, e, runSerial(b))
	})
}

func TestFailsAsSerial(t *testing.T) {
	rng := random.New(t)
	e, failures := New[dtt.Unit, uint64](sumLedger{}), 0
	pools := []*dtt.Pool{newPool(t, 1), newPool(t, 2), newPool(t, 5)}
	for round := range 600 {
		b := randomBlock(rng)
		for i := range b {
			b[i].fails = rng.IntN(20) == 0
		}
		s := runSerial(b)
		err := e.Run(t.Context(), pools[round%3], len(b), b.execute)
		if s.failed < 0 {
			must.Do(t, err)
			checkEqualsSerial(t, e, s)
			continue
		}
		failures++
		if want := fmt.Sprintf("transaction %d: odd", s.failed); err == nil || err.Error() != want || !errors.Is(err, errOdd) {
			t.Fatalf("got %v, want %s", err, want)
		}
		checkNoResult(t, e)
	}
	if failures == 0 {
		t.Error("no block failed")
	}
}

// checkNoResult fails unless every accessor of e's result returns ErrNoResult.
func checkNoResult(t *testing.T, e *Engine[dtt.Unit, uint64]) {
	t.Helper()
	var b dtt.ListBuilder
	_, err := e.Lists(&b)
	err2 := e.Changes(func(dtt.Unit, uint64) {})
	for _, err := range []error{err, err2} {
		if !errors.Is(err, ErrNoResult) {
			t.Errorf("there is a result: %v", err)
		}
	}
}

// After a run, memory that a transaction writes outside the View holds the values of its last execution.
func TestOutcomesAreThoseOfTheLastExecution(t *testing.T) {
	rng := random.New(t)
	pool, e := newPool(t, 4), New[dtt.Unit, uint64](sumLedger{})
	for range 300 {
		b := randomBlock(rng)
		outcomes := make([]uint64, len(b))
		err := e.Run(t.Context(), pool, len(b), func(ctx context.Context, tx int, v *View[dtt.Unit, uint64]) error {
			outcomes[tx]++ // unsynchronized, so the race detector sees overlapping executions
			if err := b[tx].run(v); err != nil {
				return err
			}
			value, err := v.Read(3)
			outcomes[tx] = value
			return err
		})
		must.Do(t, err)
		s := &serial{values: map[dtt.Unit]uint64{}}
		for tx := range b {
			s.lists.Begin()
			must.Do(t, b[tx].run(serialTx{s, map[dtt.Unit]bool{}}))
			if outcomes[tx] != s.get(3) {
				t.Fatalf("transaction %d left %d, want %d", tx, outcomes[tx], s.get(3))
			}
		}
	}
}

// Deltas alone never cause a transaction to be executed again, however hot their unit is.
func TestDeltasAloneNeverCauseReexecution(t *testing.T) {
	const n = 2000
	pool, e := newPool(t, 4), New[dtt.Unit, uint64](sumLedger{})
	var executions atomic.Int64
	err := e.Run(t.Context(), pool, n, func(_ context.Context, tx int, v *View[dtt.Unit, uint64]) error {
		executions.Add(1)
		v.Delta(5, 1)
		if tx == n-1 {
			return nil
		}
		v.Delta(5, 2)
		return nil
	})
	must.Do(t, err)
	if got := executions.Load(); got != n {
		t.Errorf("%d executions", got)
	}
	err = e.Changes(func(u dtt.Unit, value uint64) {
		if before, _ := (sumLedger{}).Load(5); u != 5 || value != before+3*n-2 {
			t.Errorf("unit %d is %d", u, value)
		}
	})
	if err != nil {
		t.Error(err)
	}
}

// A transaction sees its own changes, and reading them does not count as a read of the state.
func TestTransactionReadsItsOwnChanges(t *testing.T) {
	e := New[dtt.Unit, uint64](sumLedger{})
	var got []uint64
	err := e.Run(t.Context(), newPool(t, 1), 1, func(_ context.Context, _ int, v *View[dtt.Unit, uint64]) error {
		look := func(u dtt.Unit) {
			value, err := v.Read(u)
			if err != nil {
				t.Error(err)
			}
			got = append(got, value)
		}
		v.Write(1, 10)
		look(1)
		v.Delta(1, 5)
		look(1)
		v.Delta(2, 7)
		look(2)
		v.Delta(2, 1)
		look(2)
		v.Delta(3, 9)
		v.Write(3, 4)
		look(3)
		return nil
	})
	must.Do(t, err)
	before, _ := sumLedger{}.Load(2)
	if want := []uint64{10, 15, before + 7, before + 8, 4}; !slices.Equal(got, want) {
		t.Errorf("read %v, want %v", got, want)
	}
	var b dtt.ListBuilder
	lists, err := e.Lists(&b)
	must.Do(t, err)
	if got := fmt.Sprint(lists.At(0)); got != "[write of 1 write of 2 write of 3]" {
		t.Error(got)
	}
}

var errDisk = errors.New("disk")

// brokenLedger is a ledger whose methods can be made to fail or panic.
type brokenLedger struct {
	sumLedger
	loads, adds, equals bool
}

func (l brokenLedger) Load(u dtt.Unit) (uint64, error) {
	if l.loads && u == 2 {
		return 0, errDisk
	}
	return l.sumLedger.Load(u)
}

func (l brokenLedger) Add(a, b uint64) uint64 {
	if l.adds {
		panic("no sums")
	}
	return a + b
}

func (l brokenLedger) Equal(a, b uint64) bool {
	if l.equals {
		panic("no comparing")
	}
	return a == b
}

func TestFailedRunReturnsItsCauseAndLeavesNoResult(t *testing.T) {
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	panics := new(dtt.PanicError)
	tests := []struct {
		name   string
		ctx    context.Context
		ledger brokenLedger
		n      int
		tx     func(v *View[dtt.Unit, uint64])
		want   func(err error) bool
	}{
		{"load", t.Context(), brokenLedger{loads: true}, 4, func(v *View[dtt.Unit, uint64]) { _, _ = v.Read(2) }, func(err error) bool {
			return errors.Is(err, errDisk)
		}},
		{"add", t.Context(), brokenLedger{adds: true}, 4, func(v *View[dtt.Unit, uint64]) {
			v.Delta(2, 1)
			v.Delta(2, 1)
		}, func(err error) bool { return errors.As(err, &panics) }},
		{"panic", t.Context(), brokenLedger{}, 4, func(*View[dtt.Unit, uint64]) { panic("no") }, func(err error) bool {
			return errors.As(err, &panics) && panics.First == 0
		}},
		{"canceled", canceled, brokenLedger{}, 4, func(*View[dtt.Unit, uint64]) { t.Error("it runs") }, func(err error) bool {
			return errors.Is(err, context.Canceled)
		}},
		{"negative", t.Context(), brokenLedger{}, -1, nil, func(err error) bool { return errors.Is(err, dtt.ErrAccess) }},
		{"many", t.Context(), brokenLedger{}, dtt.MaxTransactions + 1, nil, func(err error) bool { return errors.Is(err, dtt.ErrAccess) }},
	}
	for _, tt := range tests {
		for workers := 1; workers < 4; workers++ {
			e := New[dtt.Unit, uint64](tt.ledger)
			err := e.Run(tt.ctx, newPool(t, workers), tt.n, func(_ context.Context, _ int, v *View[dtt.Unit, uint64]) error {
				tt.tx(v)
				return nil
			})
			if !tt.want(err) {
				t.Errorf("%s, %d workers: %v", tt.name, workers, err)
			}
			checkNoResult(t, e)
		}
	}
}

// A ledger that panics during validation fails the block, and no worker is left waiting.
func TestPanicInValidation(t *testing.T) {
	pool, e := newPool(t, 3), New[dtt.Unit, uint64](brokenLedger{equals: true})
	err := e.Run(t.Context(), pool, 100, func(_ context.Context, tx int, v *View[dtt.Unit, uint64]) error {
		value, err := v.Read(1)
		v.Write(1, value+1)
		return err
	})
	if p := new(dtt.PanicError); !errors.As(err, &p) || p.Value != "no comparing" {
		t.Errorf("got %v", err)
	}
	checkNoResult(t, e)
}

// Cancelling the context stops a run midway, and leaves the engine usable.
func TestCancelStopsRunAndLeavesEngineUsable(t *testing.T) {
	rng := random.New(t)
	pool, e := newPool(t, 3), New[dtt.Unit, uint64](sumLedger{})
	for range 50 {
		ctx, cancel := context.WithCancel(t.Context())
		var calls atomic.Int32
		err := e.Run(ctx, pool, 500, func(_ context.Context, tx int, v *View[dtt.Unit, uint64]) error {
			if calls.Add(1) == 20 {
				cancel()
			}
			value, err := v.Read(dtt.Unit(tx % 7))
			v.Write(dtt.Unit(tx%5), value)
			return err
		})
		if !errors.Is(err, context.Canceled) {
			t.Fatalf("got %v", err)
		}
		checkNoResult(t, e)
		b := randomBlock(rng)
		must.Do(t, e.Run(t.Context(), pool, len(b), b.execute))
		checkEqualsSerial(t, e, runSerial(b))
	}
}

// An engine that is reused for many blocks gives the same result with several workers as with one.
func TestChangesAreTheSameForAnyWorkerCount(t *testing.T) {
	rng := random.New(t)
	var engines []*Engine[string, uint64]
	pools := []*dtt.Pool{newPool(t, 1), newPool(t, 2), newPool(t, 7)}
	for range pools {
		engines = append(engines, New[string, uint64](keyLengthState{}))
	}
	for range 100 {
		b := randomBlock(rng)
		var want string
		for i, d := range engines {
			err := d.Run(t.Context(), pools[i], len(b), func(_ context.Context, tx int, v *View[string, uint64]) error {
				return b[tx].run(keyViewAdapter{v})
			})
			must.Do(t, err)
			var got string
			must.Do(t, d.Changes(func(key string, value uint64) { got += fmt.Sprintln(key, value) }))
			if i == 0 {
				want = got
			}
			if got != want {
				t.Fatalf("%d workers: got %s, want %s", pools[i].Workers(), got, want)
			}
		}
	}
	failure := errors.New("no such thing")
	err := engines[1].Run(t.Context(), pools[1], 3, func(context.Context, int, *View[string, uint64]) error { return failure })
	if found := engines[1].Changes(func(string, uint64) {}); !errors.Is(found, ErrNoResult) || !errors.Is(err, failure) {
		t.Errorf("got %v, %v", found, err)
	}
}

// keyLengthState is a state in which the value of each key is its length.
type keyLengthState struct{}

func (keyLengthState) Load(key string) (uint64, error) { return uint64(len(key)), nil }
func (keyLengthState) Add(a, b uint64) uint64          { return a + b }
func (keyLengthState) Equal(a, b uint64) bool          { return a == b }

// keyViewAdapter lets a program run on a View, by deriving a key from each unit.
type keyViewAdapter struct{ *View[string, uint64] }

func (n keyViewAdapter) Read(u dtt.Unit) (uint64, error) {
	return n.View.Read(fmt.Sprint("key ", u))
}
func (n keyViewAdapter) Write(u dtt.Unit, value uint64) {
	n.View.Write(fmt.Sprint("key ", u), value)
}
func (n keyViewAdapter) Delta(u dtt.Unit, delta uint64) {
	n.View.Delta(fmt.Sprint("key ", u), delta)
}

// A tree built from the access lists that a run discovers passes dtt.Check.
func TestListsMakeTrees(t *testing.T) {
	rng := random.New(t)
	pool, e := newPool(t, 3), New[dtt.Unit, uint64](sumLedger{})
	for range 200 {
		b := randomBlock(rng)
		must.Do(t, e.Run(t.Context(), pool, len(b), b.execute))
		var builder dtt.ListBuilder
		lists, err := e.Lists(&builder)
		must.Do(t, err)
		must.Do(t, new(dtt.Checker).Check(lists, new(dtt.Planner).Build(lists, nil, dtt.Options{MinLeaf: 1})))
	}
}
