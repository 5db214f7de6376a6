package edit

import (
	"context"
	"errors"
	"slices"

	"aergo/branch"
	"aergo/contract/refusals"
	"aergo/internal/lists"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/store"
	"aergo/table"
	"aergo/table/derived"
)

// The results of a workbook's formulas are written by separate transactions. If such a transaction finds a
// different value or no row, it is dropped instead of causing a conflict. The cell is then stale, and the
// next save in a spreadsheet recalculates it (see package derived).

// resultFinder finds the transactions of a batch that write only the results of workbook formulas. It must
// observe every transaction of the batch, because one of them holds the record that says which cells are
// formula results (see package derived).
type resultFinder struct {
	records    *derived.Records
	candidates map[uint64][]table.Op
	decoder    table.ChunkDecoder
}

func newResultFinder(ctx context.Context, tree state.Tree, candidates []uint64) *resultFinder {
	f := &resultFinder{records: derived.NewRecords(ctx, tree), candidates: map[uint64][]table.Op{}}
	for _, index := range candidates {
		f.candidates[index] = nil
	}
	return f
}

func (f *resultFinder) observe(index uint64, tx *object.Transaction, in *object.Chunk) error {
	if tx.Kind == object.TransactionCall {
		return nil
	}
	ops, err := f.decoder.Decode(tx, in)
	if _, isCandidate := f.candidates[index]; isCandidate {
		f.candidates[index], f.decoder = ops, table.ChunkDecoder{} // a decoder reuses its memory
	}
	f.records.Observe(ops)
	return err
}

// results returns the indexes of the transactions in f.candidates that write only the results of spreadsheet
// formulas.
func (f *resultFinder) results() (map[uint64]bool, error) {
	found := map[uint64]bool{}
	for index, ops := range f.candidates {
		if f.records.WritesOnlyResults(ops) {
			found[index] = true
		}
	}
	return found, f.records.Err()
}

// FindResultWrites finds the transactions that write only the results of workbook formulas, and returns the
// set of their indexes. It examines the transactions of the batch id whose indexes are listed in the last
// argument.
func FindResultWrites(ctx context.Context, l *branch.Ledger, at branch.Block, id object.Hash, among []uint64) (map[uint64]bool, error) {
	batch, err := l.Batch(ctx, id)
	if err != nil {
		return nil, err
	}
	f := newResultFinder(ctx, l.State(at), among)
	if err := l.Transactions(ctx, batch, 0, batch.Count, f.observe); err != nil {
		return nil, err
	}
	return f.results()
}

// MaterialisePending executes pending transactions on head, and returns them. It leaves out a transaction
// that no longer applies, if that transaction only writes formula results or copies rows from another ledger
// (quotes). Both kinds can be regenerated, and neither is a user's edit. The error wraps branch.ErrStale if
// any other transaction does not apply.
func MaterialisePending(
	ctx context.Context, l *branch.Ledger, w store.Writer, p *branch.PendingBatch, head branch.Block,
) (*branch.PendingBatch, error) {
	stale := l.Materialise(ctx, w, p, head)
	excluded, ok := errors.AsType[*branch.ExcludedError](stale)
	if !ok {
		return p, stale
	}

	indexes := lists.Map(excluded.Exclusions, func(x object.Exclusion) uint64 { return x.Index })
	l = WithWriter(l, w)
	f := newResultFinder(ctx, l.State(head), indexes)
	if err := EachPending(ctx, l, p, f.observe); err != nil {
		return nil, err
	}
	isVoid, err := f.results()
	if err != nil {
		return nil, err
	}
	for _, x := range excluded.Exclusions {
		if x.Reason.HasWords() && refusals.VoidQuote.Matches(string(x.Found)) {
			isVoid[x.Index] = true
		}
	}
	excluded.Exclusions = slices.DeleteFunc(excluded.Exclusions, func(x object.Exclusion) bool { return isVoid[x.Index] })
	if len(excluded.Exclusions) > 0 {
		return nil, stale
	}

	p, err = FilterPending(ctx, l, w, p, func(n uint64, _ *object.Transaction, _ *object.Chunk) (bool, error) { return !isVoid[n], nil })
	if err != nil {
		return nil, err
	}
	return p, l.Materialise(ctx, w, p, head)
}
