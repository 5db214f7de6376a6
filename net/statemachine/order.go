package statemachine

import (
	"cmp"
	"context"
	"slices"

	"aergo/branch"
	"aergo/contract/vm"
	"aergo/ops/governance"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/table/execution"
)

// sortByTips sorts the batches of each branch by descending tip per transaction. A batch without a tip comes
// last if it must run serially, so it waits when a block is full. No batch overtakes an earlier batch of the
// same author, on which it may depend.
func (s *Sandbox) sortByTips(
	ctx context.Context, tariff *governance.Tariff, l *branch.Ledger, waiting map[ref.Name][]*branch.AcceptedBatch,
) {
	serial := serialFinder{
		runtime: l.Runtime, declarer: branch.NewDeclarer(ctx, l.Runtime, tariff.State(), l.Directory),
		isSerial: map[[2]string]bool{}, earlier: s.isSerial, judged: map[object.Hash]bool{},
	}
	for _, batches := range waiting {
		serial.sort(batches)
	}
	s.isSerial = serial.judged
}

func (f *serialFinder) sort(batches []*branch.AcceptedBatch) {
	ranks := make(map[object.Hash]float64, len(batches))
	lowest := map[[object.PublicSize]byte]float64{} // by author
	for _, a := range batches {
		offer, _ := a.Batch.Offer() // a malformed offer counts as no tip
		rank := float64(offer.Tip) / float64(max(a.Batch.Count, 1))
		if offer.Tip == 0 && len(batches) > 1 && f.isSerialBatch(a) {
			rank = -1
		}
		if earlier, found := lowest[a.Batch.Author.Key]; found {
			rank = min(rank, earlier)
		}
		ranks[a.Batch.ID] = rank
		lowest[a.Batch.Author.Key] = rank
	}
	slices.SortStableFunc(batches, func(a, b *branch.AcceptedBatch) int { return cmp.Compare(ranks[b.Batch.ID], ranks[a.Batch.ID]) })
}

// serialFinder finds the contract calls that must run serially, because the rows that they access cannot be
// declared in advance. It tests only the first call of each function and assumes the same for the others,
// since predicting a call's rows takes as long as running the call.
type serialFinder struct {
	runtime  branch.Runtime
	declarer execution.Declarer
	isSerial map[[2]string]bool // by contract and function

	earlier, judged map[object.Hash]bool // by batch, in the last turn and in this turn
}

// isSerialBatch reports whether a batch has a call that cannot declare the rows that it accesses. It caches
// the result of hasSerialCall, so that a batch is decoded only once however long it waits for a block.
func (f *serialFinder) isSerialBatch(a *branch.AcceptedBatch) bool {
	isSerial, known := f.earlier[a.Batch.ID]
	if !known {
		isSerial = f.hasSerialCall(a)
	}
	f.judged[a.Batch.ID] = isSerial
	return isSerial
}

// hasSerialCall reports whether a batch has a call that cannot declare its rows. It skips malformed chunks,
// which no block accepts.
func (f *serialFinder) hasSerialCall(a *branch.AcceptedBatch) bool {
	for _, data := range a.Data {
		chunk, err := object.DecodeChunk(data)
		if err != nil {
			continue
		}
		isCall := func(tx object.Transaction) bool { return tx.Kind == object.TransactionCall }
		if !slices.ContainsFunc(chunk.Transactions, isCall) {
			continue
		}

		dict := f.runtime.Prepare(chunk.Names)
		if slices.ContainsFunc(chunk.Transactions, func(tx object.Transaction) bool { return isCall(tx) && f.isSerialCall(&tx, dict) }) {
			return true
		}
	}
	return false
}

func (f *serialFinder) isSerialCall(tx *object.Transaction, dict any) bool {
	call, err := vm.ReadCall(tx, dict)
	if err != nil {
		return false
	}
	function := [2]string{call.Contract, call.Function}
	isSerial, known := f.isSerial[function]
	if !known {
		_ = f.declarer.Declare(tx, dict, nil, func(a execution.Access) { isSerial = isSerial || a.Part == execution.PartAll })
		f.isSerial[function] = isSerial
	}
	return isSerial
}
