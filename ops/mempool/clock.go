package mempool

import (
	"aergo/branch"
	"aergo/contract/vm"
	"aergo/repo/editions"
	"aergo/repo/object"
)

// A block leaves out a call that is signed later than its own time. A client whose clock is a little ahead
// must not lose a call by that: where an owner makes the blocks, the block takes the client's time. Delegates
// wait for it.

// SignedAt returns the latest time at which a call of a batch says that it was signed, in milliseconds since
// the Unix epoch. It is 0 if the batch has no call, or if the ledger's blocks do not look at that time.
func SignedAt(l *branch.Ledger, a *branch.AcceptedBatch) uint64 {
	if !editions.Of(l.Edition).BlockTime {
		return 0
	}

	latest := uint64(0)
	for _, chunk := range a.Chunks {
		var dict any
		for i := range chunk.Transactions {
			tx := &chunk.Transactions[i]
			if tx.Kind != object.TransactionCall {
				continue
			}
			if dict == nil {
				dict = l.Runtime.Prepare(chunk.Names)
			}
			if call, err := vm.ReadCall(tx, dict); err == nil { // else its block excludes it
				latest = max(latest, call.TimeMillis)
			}
		}
	}
	return latest
}

// earliestBlockTime returns the earliest time from now on at which a block can hold all calls of a batch. The
// error wraps branch.ErrAhead if that is too far ahead.
func earliestBlockTime(l *branch.Ledger, a *branch.AcceptedBatch, now uint64) (uint64, error) {
	signed := SignedAt(l, a)
	if branch.IsAhead(signed, now) {
		return 0, branch.AheadError("a call in batch "+a.Batch.ID.Short(), a.Batch.Author, signed, now)
	}
	return max(signed, now), nil
}

// blockTime returns the time of a block of accepted batches that is made at now.
func blockTime(l *branch.Ledger, open []*branch.AcceptedBatch, now uint64) uint64 {
	at := now
	for _, a := range open {
		// It is too far ahead only if the clock was set back since. Then the block leaves its calls out.
		if needed, err := earliestBlockTime(l, a, now); err == nil {
			at = max(at, needed)
		}
	}
	return at
}
