package cellwise

import (
	"bytes"
	"slices"

	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table/operation"
)

// A trial that includes plain transactions must also run those that have passed the sieve, each at its place
// among the others. It reads a window's worth of them at a time, and then drops their rows from the overlay,
// unless a later transaction names them. It skips those that a window has run already.
//
// Calls and rules also read rows that their transaction does not name:
//
//	t1: insert customers 7
//	    ... a million others
//	t2: insert orders 1 customer=7
//
// If customer 7 has been dropped, t2 would be refused. So the overlay is watched, and any such read of a
// table with dropped rows voids the plan. In the next attempt that table is shared: its rows stay in the
// overlay. The tables that references or calls are known to read are shared from the start.

// stream supplies one run of a trial with the transactions that have passed.
type stream struct {
	*trial
	skips    mark            // markUntried if only the transactions that have it run, and otherwise zero
	isStale  map[string]bool // the tables for which the overlay lacks changes
	finished []string        // the rows to drop before the next transactions are read
}

// eachInOrder calls runKept with the index of each of t.txs, and runs the passed transactions between them.
func (t *trial) eachInOrder(runKept func(i int)) {
	next := 0
	if t.sieve != nil && t.includesPlain {
		s := t.newStream()
		for rest := t.sieve.pieces; len(rest) > 0 && t.err == nil; {
			n := 0
			for operations := 0; n < len(rest) && operations < t.sieve.window; n++ {
				operations += rest[n].operations
			}
			s.runPieces(rest[:n], func() { runKept(next); next++ })
			rest = rest[n:]
		}
	}
	for ; next < len(t.txs); next++ {
		runKept(next)
	}
}

func (t *trial) newStream() *stream {
	s := &stream{trial: t, skips: markUntried, isStale: map[string]bool{}}
	for row := range t.contested {
		if isSchemaKey(row) && t.sieve.tried[tableOf(row)] { // the windows have assumed the target's schema
			s.skips = 0
		}
	}
	for name := range t.sieve.tried {
		s.isStale[name] = s.skips != 0
	}
	t.overlay.Watch(s.checkRead, s.checkScan)
	return s
}

// runs reports whether the stream runs a transaction with the mark m.
func (s *stream) runs(m mark) bool { return m.hasPassed() && m&s.skips == s.skips }

func (s *stream) checkRead(k []byte) {
	if key.Kind(k[0]) == key.KindRow && s.findRow(string(k)) == nil && !s.contested[string(k)] {
		s.share(tableOf(string(k)))
	}
}

func (s *stream) checkScan(prefix []byte) {
	for name := range s.isStale {
		if rows := key.TablePrefix(name); bytes.HasPrefix(prefix, rows) || bytes.HasPrefix(rows, prefix) {
			s.share(name)
		}
	}
}

// share voids the plan if the overlay lacks changes of a table.
func (s *stream) share(name string) {
	if s.isStale[name] {
		s.sieve.shared[name], s.sieve.isTooCoarse, s.mustRestart = true, true, true
	}
}

// runPieces runs the transactions of pieces in order. runKept runs the next one that has not passed.
func (s *stream) runPieces(pieces []piece, runKept func()) {
	s.overlay.Forget(s.finished...)
	for _, row := range s.finished {
		s.isStale[tableOf(row)] = true
	}
	txs := s.read(pieces)
	for i := 0; i < len(pieces) && s.err == nil; i++ {
		for _, m := range pieces[i].marks {
			if !m.hasPassed() {
				runKept()
			} else if s.runs(m) {
				s.runPassed(&txs[0])
				txs = txs[1:]
			}
		}
	}
}

// read returns the transactions of pieces that the stream runs, and loads their rows into the overlay.
func (s *stream) read(pieces []piece) (txs []incomingTx) {
	var keys [][]byte
	s.finished = s.finished[:0]
	wanted := slices.DeleteFunc(slices.Clone(pieces), func(c piece) bool { return !slices.ContainsFunc(c.marks, s.runs) })
	s.eachWithin(wanted, state.Span{}, func(c *piece, in *incomingTx, ops []operation.Op) {
		m := *c.markOf(in.Tx)
		if !s.runs(m) {
			return
		}
		txs = append(txs, *in)
		for i := range ops {
			keys = append(keys, bytes.Clone(ops[i].Key))
			if m&markFollowed == 0 && !s.sieve.shared[ops[i].Table] {
				s.finished = append(s.finished, string(ops[i].Key))
			}
		}
	})
	slices.SortFunc(keys, bytes.Compare)
	s.fail(s.overlay.Prefetch(slices.CompactFunc(keys, bytes.Equal), s.ledger.Workers.Workers()))
	return txs
}

// runPassed is trial.run for a transaction that has passed. If it is refused, its rows are contested.
func (s *stream) runPassed(in *incomingTx) {
	span := *in.span
	span.Reconciled, span.Resolving = s.found, s.Resolving
	out, err := s.runAndRecord(&span, in, true)
	if err == nil && out.Exclusion == nil {
		return
	}
	s.contest(s.decode(in.tx, in.dict)) // the next attempt meets the error again, and knows what it means
	s.sieve.isTooCoarse, s.mustRestart = true, true
}
