package conflicts

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table/cellmerge"
)

// Statuses are stored by transaction, but an edit has to find the transactions that wait because of its row.
// So from edition 3 on, a state with more statuses than are cheap to read has an index of the waiting
// transactions:
//
//	KindSystem, "held"                           marks the state as indexed
//	KindSystem, "held", row, ends, batch, index  a transaction that waits; ends is 1 for EndsByEdit, else 0
//
// The invariant is that a marked state has exactly one entry for each waiting transaction, even in the middle
// of a block: a Set updates the entries with the statuses. Only Reindex adds or removes the mark.

const heldPrefix = string(byte(key.KindSystem)) + "held"

// heldRecord returns an empty array. It is the value of every key in the index of waiting transactions, and
// of the key that marks a state as having that index.
func heldRecord() []byte { return object.AppendArray(nil, 0) }

func endingPrefix(row string) string { return heldPrefix + rowID(row) + "\x01" }

// heldKey returns the key of the index entry for tx with status s, or nil if tx does not wait.
func heldKey(tx cellmerge.Tx, s Status) []byte {
	if !s.Waits() {
		return nil
	}
	prefix := heldPrefix + rowID(s.Row) + "\x00"
	if s.EndsByEdit {
		prefix = endingPrefix(s.Row)
	}
	return append([]byte(prefix), waitKey(tx)[len(waitPrefix):]...)
}

// heldEdits returns the edits that update the index of waiting transactions when the status of tx changes.
// The parameter was is the old status, and the parameter is holds the new status.
func heldEdits(tx cellmerge.Tx, was, is Status) (edits []state.Edit) {
	from, to := heldKey(tx, was), heldKey(tx, is)
	if bytes.Equal(from, to) {
		return nil
	}
	if from != nil {
		edits = append(edits, state.Edit{Key: from, Delete: true})
	}
	if to != nil {
		edits = append(edits, state.Edit{Key: to, Value: heldRecord()})
	}
	return edits
}

// IsIndexed reports whether a state has the index of waiting transactions.
func IsIndexed(ctx context.Context, tree state.Tree) (bool, error) {
	_, ok, err := tree.Get(ctx, []byte(heldPrefix))
	return ok, err
}

func countRecords(ctx context.Context, tree state.Tree, prefix string) (uint64, error) {
	span := prefixSpan(prefix)
	return tree.CountRange(ctx, span.From, span.To)
}

// Reindex returns the edits, in key order, that add or remove the index of waiting transactions. After these
// edits, a state has the index if and only if it has more than maxEagerRecords [Status] records.
func Reindex(ctx context.Context, tree state.Tree) (edits []state.Edit, err error) {
	n, err := countRecords(ctx, tree, waitPrefix)
	if err != nil {
		return nil, err
	}
	isIndexed, err := IsIndexed(ctx, tree)
	if err != nil || isIndexed == (n > maxEagerRecords) {
		return nil, err
	}
	if isIndexed {
		err = each(ctx, tree, heldPrefix, func(k, _ []byte) error {
			edits = append(edits, state.Edit{Key: bytes.Clone(k), Delete: true})
			return nil
		})
		return edits, err
	}

	edits = []state.Edit{{Key: []byte(heldPrefix), Value: heldRecord()}}
	err = EachStatus(ctx, tree, func(tx cellmerge.Tx, s Status) { edits = append(edits, heldEdits(tx, Status{}, s)...) })
	slices.SortFunc(edits, func(a, b state.Edit) int { return bytes.Compare(a.Key, b.Key) })
	return edits, err
}

// heldTxs returns, in ascending order, the transactions that the index of waiting transactions lists under
// keys that begin with prefix.
func heldTxs(ctx context.Context, tree state.Tree, prefix string) (txs []cellmerge.Tx, err error) {
	err = each(ctx, tree, prefix, func(k, _ []byte) error {
		tx, err := decodeTx(k[min(len(k), len(endingPrefix(""))):])
		txs = append(txs, tx)
		return err
	})
	slices.SortFunc(txs, cellmerge.Tx.Compare)
	return txs, err
}

// WaitingOn returns the transactions that wait because of a row, in ascending order. If row is "", it returns
// the waiting transactions that no row blocks. The state must have the index of waiting transactions; see
// IsIndexed.
func WaitingOn(ctx context.Context, tree state.Tree, row string) ([]cellmerge.Tx, error) {
	return heldTxs(ctx, tree, heldPrefix+rowID(row))
}

// CountWaiting returns how many transactions are waiting because of a conflict in some row, and how many are
// waiting without such a row.
func CountWaiting(ctx context.Context, tree state.Tree) (withRow, withoutRow uint64, err error) {
	isIndexed, err := IsIndexed(ctx, tree)
	if err != nil {
		return 0, 0, err
	}
	if isIndexed {
		all, errAll := countRecords(ctx, tree, heldPrefix)
		withoutRow, err = countRecords(ctx, tree, heldPrefix+rowID(""))
		return all - 1 - withoutRow, withoutRow, errors.Join(errAll, err)
	}

	statuses, err := Statuses(ctx, tree)
	for _, s := range statuses {
		if s.Waits() && s.Row != "" {
			withRow++
		} else if s.Waits() {
			withoutRow++
		}
	}
	return withRow, withoutRow, err
}

// StatusOf returns the status of tx in a state, or the zero value if it has never waited.
func StatusOf(ctx context.Context, tree state.Tree, tx cellmerge.Tx) (Status, error) {
	record, ok, err := tree.Get(ctx, waitKey(tx))
	if err != nil || !ok {
		return Status{}, err
	}
	return decodeStatus(record)
}

// errSkip stops a diff so that it can resume after the current batch.
var errSkip = errors.New("skip the batch")

// maxSkippedRecords is the number of unwanted records after which a seek is cheaper than further reading.
const maxSkippedRecords = 16

// DifferingStatuses returns, in ascending order, the transactions whose status records, which say for example
// that a transaction waits, differ between two states. If isWanted is not nil, the result leaves out the
// batches for which isWanted returns false, and most records of these batches are not read.
func DifferingStatuses(ctx context.Context, a, b state.Tree, isWanted func(batch object.Hash) bool) (txs []cellmerge.Tx, err error) {
	for span := prefixSpan(waitPrefix); ; {
		var batch object.Hash
		isSkipped, skipped := false, 0
		err = state.DiffWithin(ctx, a, b, span, func(k, _, _ []byte) error {
			tx, err := decodeTx(k[len(waitPrefix):])
			if err == nil && tx.Batch != batch {
				batch, skipped = tx.Batch, 0
				isSkipped = isWanted != nil && !isWanted(batch)
			}
			if !isSkipped {
				txs = append(txs, tx)
			} else if skipped++; skipped > maxSkippedRecords {
				return errSkip
			}
			return err
		})
		if !errors.Is(err, errSkip) {
			return txs, err
		}
		span.From = key.PrefixEnd([]byte(waitPrefix + string(batch[:])))
	}
}
