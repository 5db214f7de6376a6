package oracle

import "slices"

// Mode selects how a merge handles conflicts.
type Mode string

// The ways in which a merge can handle conflicts.
const (
	Exclude Mode = "exclude"
	Ours    Mode = "ours"
	Theirs  Mode = "theirs"
)

// Answer is the result of a merge, pick, replay or drop.
type Answer struct {
	Block       *Block // the head afterwards
	UpToDate    bool
	FastForward bool
	Applied     int // includes no-ops
	Noop        int
	Excluded    []*Entry // in block order, without inherited exclusions
	Inherited   int
	Dropped     int
	Already     int
	Overruled   []*Entry // excluded on the target but applied on the source; oldest first
	Forced      []*Tx    // the transactions that Theirs added, in order; the caller names their batch
	ForcedDone  int      // how many of Forced were applied; the rest are in Excluded
}

// LeavesOut reports whether a strict merge is refused: if it brings a transaction that is excluded, or if it
// brings nothing and an earlier merge has excluded a transaction of the source.
func (a *Answer) LeavesOut() bool {
	return len(a.Excluded)+a.Inherited > 0 || a.Applied+a.Dropped == 0 && len(a.Overruled) > 0
}

// count adds the verdict on one transaction, e, to the totals in the result a.
func (a *Answer) count(e *Entry) {
	switch {
	case e.Verdict == Dropped:
		a.Dropped++
	case e.By != nil:
		a.Inherited++
	case e.Verdict == Excluded:
		a.Excluded = append(a.Excluded, e)
	default:
		a.Applied++
		if e.Verdict == Noop {
			a.Noop++
		}
	}
}

// MergeOptions sets the mode of a merge and the producer of its block.
type MergeOptions struct {
	Mode     Mode
	Producer string
	// MayStand reports whether a block by the given producer may become part of the target branch's own chain
	// of blocks. If MayStand is nil, every block is allowed.
	MayStand func(producer string) bool
}

// Merge returns the result of merging source into target. It modifies neither.
//
// The merge brings the transactions that have a verdict on the source's chain and none on the target's, in
// the order of their last verdicts on the source. Transactions that the source has excluded or dropped stay
// excluded or dropped. The remaining transactions are run again, without the changes that cancel out or end
// at the target's value (see [settlement]).
//
// If the source descends from the target, the merge fast-forwards, unless the two disagree on a verdict. In
// that case the source is merged like any other branch, if it has any transactions to bring.
func Merge(target, source *Block, opts MergeOptions) Answer {
	overruled, disputed := disputes(target, source)
	if target.Contains(source) {
		return Answer{Block: target, UpToDate: true, Overruled: overruled}
	}
	targetVerdicts := target.Account()
	var incoming []*Entry
	for _, e := range source.CurrentEntries() {
		if targetVerdicts[e.Tx.ID] == nil {
			incoming = append(incoming, e)
		}
	}
	switch {
	case !source.Contains(target):
	case disputed && len(incoming) == 0:
		return Answer{Block: target, UpToDate: true, Overruled: overruled}
	case !disputed && opts.Mode == Exclude && opts.mayStand(target, source):
		a := Answer{Block: source, FastForward: true}
		for _, e := range incoming {
			taken := *e
			if taken.Verdict == Excluded {
				taken.By = source // any exclusion counts as inherited here
			}
			a.count(&taken)
		}
		a.Noop = 0 // a fast-forward runs nothing, so it counts no no-ops
		return a
	}
	b := target.next(opts.Producer)
	b.Absorbed = source
	a := Answer{Block: b, Already: countAlreadyDecided(target, source), Overruled: overruled}
	settled := settle(target.State, toRun(incoming))
	var superseded []*Tx
	for _, e := range incoming {
		if !e.Verdict.isApplied() {
			a.count(b.inherit(e, source))
			continue
		}
		got := b.run(e.Tx, true, settled)
		if got.Failure != nil && got.Failure.Reason.isConflict() {
			switch opts.Mode {
			case Ours:
				got.Failure.Reason = KeptOurs
			case Theirs:
				got.Failure.Reason = Superseded
				superseded = append(superseded, e.Tx)
			}
		}
		a.count(got)
	}
	for _, tx := range superseded {
		f := force(tx, settled)
		f.ID.Index = len(a.Forced)
		a.Forced = append(a.Forced, f)
		if got := b.run(f, false, nil); got.Failure != nil {
			a.Excluded = append(a.Excluded, got)
		} else {
			a.ForcedDone++
		}
	}
	return a
}

// Disputed reports whether two heads disagree on a transaction that both have decided: one has applied,
// excluded or dropped it, and the other has not.
func Disputed(a, b *Block) bool {
	_, disputed := disputes(a, b)
	return disputed
}

// disputes returns the entries of the transactions that the target has excluded and the source has applied,
// in the order of the target's chain. It also reports whether the two heads disagree on any transaction; see
// [Disputed].
func disputes(target, source *Block) (overruled []*Entry, disputed bool) {
	there := source.Account()
	for _, e := range target.CurrentEntries() {
		other := there[e.Tx.ID]
		if other == nil || other.Verdict == e.Verdict || other.Verdict.isApplied() && e.Verdict.isApplied() {
			continue
		}
		disputed = true
		if e.Verdict == Excluded && other.Verdict.isApplied() {
			overruled = append(overruled, e)
		}
	}
	return overruled, disputed
}

// mayStand reports whether the target may take over the source's blocks as they are. That requires
// how.MayStand, if set, to accept the producer of each block in the source's chain that the target's chain
// lacks.
func (how *MergeOptions) mayStand(target, source *Block) bool {
	ours := map[*Block]bool{}
	for _, b := range target.Chain() {
		ours[b] = true
	}
	for _, b := range source.Chain() {
		if !ours[b] && how.MayStand != nil && !how.MayStand(b.Producer) {
			return false
		}
	}
	return true
}

func toRun(entries []*Entry) (txs []*Tx) {
	for _, e := range entries {
		if e.Verdict.isApplied() {
			txs = append(txs, e.Tx)
		}
	}
	return txs
}

// countAlreadyDecided counts the transactions that were made on the source, in blocks unknown to the target,
// and that already have a verdict on the target. It omits the transactions that the source has applied but
// the target has excluded.
func countAlreadyDecided(target, source *Block) int {
	known, here, there := target.ancestors(), target.Account(), source.Account()
	made := map[ID]bool{}
	for _, b := range source.Chain() {
		for _, e := range b.Entries {
			ours := here[e.Tx.ID]
			if known[b] || e.Merged || ours == nil || ours.Verdict == Excluded && there[e.Tx.ID].Verdict.isApplied() {
				continue
			}
			made[e.Tx.ID] = true
		}
	}
	return len(made)
}

// inherit adds to b an entry for a transaction that the merge's source has excluded or dropped, with the same
// verdict as the source's entry e. It returns the new entry.
func (b *Block) inherit(e *Entry, source *Block) *Entry {
	got := &Entry{Tx: e.Tx, Merged: true, Verdict: e.Verdict}
	if e.Verdict == Excluded {
		got.Failure, got.By = e.Failure, e.By
		if got.By == nil {
			got.By = source.findBlockOf(e)
		}
	}
	b.Entries = append(b.Entries, got)
	return got
}

// findBlockOf returns the block on the chain of b that contains e, or nil.
func (b *Block) findBlockOf(e *Entry) *Block {
	for _, at := range b.Chain() {
		if slices.Contains(at.Entries, e) {
			return at
		}
	}
	return nil
}

// force returns a copy of tx without its preconditions, and without the parts that the merge skips (see
// [settlement]).
func force(tx *Tx, settled settlement) *Tx {
	out := &Tx{}
	left, _ := settled.removeSettled(tx.Ops)
	for _, op := range left {
		out.Ops = append(out.Ops, forced(op))
	}
	return out
}
