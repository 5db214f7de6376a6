package oracle

import (
	"errors"
	"slices"
)

// Errors of picks, replays and reverts. An operation that returns one of them has changed nothing.
var (
	ErrConflict = errors.New("conflict")
	ErrNothing  = errors.New("nothing to do")
	ErrNotHere  = errors.New("not on this branch")
)

// Pick runs the transactions of txs that have no verdict on head. If one of them conflicts, or if any of txs
// is excluded on head, Pick changes nothing and returns ErrConflict.
func Pick(head *Block, producer string, txs []*Tx) (Answer, error) {
	here := head.Account()
	b := head.next(producer)
	a := Answer{Block: b}
	named := map[*Entry]bool{}
	for _, tx := range txs {
		if e := here[tx.ID]; e != nil {
			named[e] = true
			if e.Verdict != Excluded {
				a.Already++
			}
		}
	}
	for _, e := range head.CurrentEntries() {
		if named[e] && e.Verdict == Excluded {
			a.Overruled = append(a.Overruled, e)
		}
	}
	if len(a.Overruled) > 0 {
		a.Block = head
		return a, ErrConflict
	}
	for _, tx := range txs {
		if here[tx.ID] == nil {
			a.count(b.run(tx, false, nil))
		}
	}
	switch {
	case len(b.Entries) == 0:
		return Answer{Block: head, UpToDate: true, Already: a.Already}, nil
	case len(a.Excluded) > 0:
		a.Block = head
		return a, ErrConflict
	}
	return a, nil
}

// ExcludedHere returns the transactions that are excluded on head, in the order shown to users: newest block
// first, and in block order within a block. For the order of a replay, see OpenHere.
func ExcludedHere(head *Block) []*Entry {
	var out []*Entry
	account := head.Account()
	chain := head.Chain()
	slices.Reverse(chain)
	for _, b := range chain {
		for _, e := range b.Entries {
			if account[e.Tx.ID] == e && e.Verdict == Excluded {
				out = append(out, e)
			}
		}
	}
	return out
}

// OpenHere returns the transactions that are excluded on head. They are in the order of the chain, which is
// the order in which a replay of all of them runs.
func OpenHere(head *Block) (txs []*Tx) {
	for _, e := range head.CurrentEntries() {
		if e.Verdict == Excluded {
			txs = append(txs, e.Tx)
		}
	}
	return txs
}

// Replay retries transactions that are excluded on head, in the given order. If none applies, it changes
// nothing and returns ErrConflict.
func Replay(head *Block, producer string, txs []*Tx) (Answer, error) {
	b, a := decideAgain(head, producer, txs, func(b *Block, tx *Tx) *Entry { return b.run(tx, false, nil) })
	switch {
	case a.UpToDate:
		return a, nil
	case a.Applied == 0:
		a.Block = head
		return a, ErrConflict
	}
	a.Block = b
	return a, nil
}

// Drop marks transactions that are excluded on head as dropped.
func Drop(head *Block, producer string, txs []*Tx) Answer {
	_, a := decideAgain(head, producer, txs, func(b *Block, tx *Tx) *Entry {
		e := &Entry{Tx: tx, Verdict: Dropped}
		b.Entries = append(b.Entries, e)
		return e
	})
	return a
}

// decideAgain calls decide, in a new block, for each of txs that is excluded on head. The other transactions
// are counted in Answer.Already.
func decideAgain(head *Block, producer string, txs []*Tx, decide func(*Block, *Tx) *Entry) (*Block, Answer) {
	account := head.Account()
	b := head.next(producer)
	a := Answer{Block: b}
	for _, tx := range txs {
		if e := account[tx.ID]; e == nil || e.Verdict != Excluded {
			a.Already++
			continue
		}
		a.count(decide(b, tx))
	}
	if len(b.Entries) == 0 {
		return b, Answer{Block: head, UpToDate: true, Already: a.Already}
	}
	return b, a
}

// AppliedBy returns the transactions that a block applied, in its order.
func AppliedBy(b *Block) []*Tx { return toRun(b.Entries) }
