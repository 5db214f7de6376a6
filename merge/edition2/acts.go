package edition2

import (
	"slices"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/repo/object"
	"aergo/table/cellmerge"
	"aergo/table/operation"
	"aergo/table/value"
)

// batchActs is what the transactions of a batch do to the rows that are wanted, and its calls.
type batchActs struct{ txs []txActs }

// txActs is the acts of a transaction that has been done somewhere, by row; nil for a call.
type txActs struct {
	cellmerge.Tx
	place cellmerge.Place
	byRow map[string][]*cellmerge.Act
}

// within returns the transactions of a run.
func (b *batchActs) within(run object.Run) []txActs {
	find := func(index uint64) int {
		at, _ := slices.BinarySearchFunc(b.txs, index, func(t txActs, index uint64) int { return int(int64(t.Index - index)) })
		return at
	}
	return b.txs[find(run.First):find(runset.End(run))]
}

// eachTransaction calls fn for some transactions of a batch, with the dictionary of each.
func (h *history) eachTransaction(chunks *branch.ChunkReader, b branch.Batch, first, count uint64, fn func(cellmerge.Tx, *object.Transaction, any)) {
	h.fail(chunks.Transactions(h.ctx, b, first, count, branch.WithNames(h.ledger.Runtime, func(index uint64, tx *object.Transaction, dict any) error {
		fn(cellmerge.Tx{Batch: b.ID, Index: index}, tx, dict)
		return h.err
	})))
}

// operations returns those of one transaction; none if it is a call, or malformed.
func (h *history) operations(id cellmerge.Tx) (ops []operation.Op, isCall bool) {
	h.origin(id) // its batch has to be within the horizon
	h.eachTransaction(&h.chunks, h.batch(id.Batch), id.Index, 1, func(_ cellmerge.Tx, tx *object.Transaction, dict any) {
		ops, isCall = h.decode(tx, dict), tx.Kind == object.TransactionCall
	})
	return ops, isCall
}

// decode returns the operations of a transaction in memory of their own.
func (h *history) decode(tx *object.Transaction, dict any) (ops []operation.Op) {
	h.ledger.Runtime.Operations(tx, dict, func(decoded []operation.Op) {
		ops = slices.Clone(decoded)
		for i := range ops {
			ops[i].Key, ops[i].Fields = slices.Clone(ops[i].Key), slices.Clone(ops[i].Fields)
		}
	})
	return ops
}

// actsOf reads a batch.
func (h *history) actsOf(id object.Hash) *batchActs {
	if b := h.read[id]; b != nil {
		return b
	}
	batch, out := h.batch(id), &batchActs{}
	h.read[id] = out
	h.reach(h.header(batch.Mark.Block).TimeMillis)
	isWanted := func(op operation.Op) bool { return h.wanted[string(op.Key)] }
	h.eachTransaction(&branch.ChunkReader{Chain: h.ledger.Chain}, batch, 0, batch.Count, func(id cellmerge.Tx, tx *object.Transaction, dict any) {
		h.ledger.Runtime.Operations(tx, dict, func(ops []operation.Op) {
			if tx.Kind != object.TransactionCall && !slices.ContainsFunc(ops, isWanted) {
				return
			}
			place, isDone := h.origin(id)
			if !isDone {
				return
			}
			t := txActs{Tx: id, place: place}
			if ops != nil {
				t.byRow = actsOf(cellmerge.Act{Tx: id, Place: place, Whole: signature(id, batch, ops), Chooses: batch.ByMerge() && h.origins.choosing[place.Block]}, ops, isWanted)
			}
			out.txs = append(out.txs, t)
		})
	})
	return out
}

// actsOf returns the acts of some operations of a transaction, by row. like has what they have in common.
func actsOf(like cellmerge.Act, ops []operation.Op, keep func(operation.Op) bool) map[string][]*cellmerge.Act {
	kinds := [...]cellmerge.Kind{operation.Incr: cellmerge.Add, operation.Append: cellmerge.Append, operation.Remove: cellmerge.Remove, operation.Define: cellmerge.Write}
	byRow := map[string][]*cellmerge.Act{}
	for _, op := range ops {
		if !keep(op) {
			continue
		}
		like.Exact, like.Replaces = op.Flags&operation.Exact != 0, op.Code == operation.Replace
		like.Makes = op.Code != operation.Del && makesRow(&op)
		acts := make([]cellmerge.Act, 1+len(op.Fields))
		for i := range acts {
			like.Place.Number++
			acts[i] = like
			if i > 0 {
				acts[i].Field, acts[i].Kind, acts[i].Value = op.Fields[i-1].Name, kinds[op.Code], present(op.Fields[i-1].Value)
			} else if op.Code != operation.Del {
				acts[i].Value = cellmerge.There()
			}
			byRow[string(op.Key)] = append(byRow[string(op.Key)], &acts[i])
		}
	}
	return byRow
}

// makesRow says whether an operation makes its row where there is none.
func makesRow(op *operation.Op) bool {
	return op.Code == operation.Insert || op.Code.IsFieldwise() && !op.SawRow || op.Flags&(operation.Create|operation.Force) != 0
}

// present returns an encoded value, and nil for the absent one.
func present(v []byte) []byte {
	if value.Absent(v) {
		return nil
	}
	return v
}

// signature returns cellmerge.Act.Whole of a transaction. Two that write the same agree; what adds, or is exact, is
// meant to happen as often as it is said. A batch that a merge has made states cells, each by itself.
func signature(id cellmerge.Tx, batch branch.Batch, ops []operation.Op) object.Hash {
	isExact := func(op operation.Op) bool { return op.Flags&operation.Exact != 0 }
	if batch.ByMerge() || len(ops) == 1 && !isExact(ops[0]) {
		return object.Hash{}
	}
	var said []byte
	for _, op := range ops {
		if op.Code.IsDelta() || isExact(op) {
			return object.Sum(object.AppendUint(id.Batch[:], id.Index))
		}
		said = object.AppendArray(object.AppendBytes(value.AppendBool(said, op.Code == operation.Del), op.Key), len(op.Fields))
		for _, f := range op.Fields {
			said = append(object.AppendText(said, f.Name), f.Value...)
		}
	}
	return object.Sum(said)
}
