package cellwise

import (
	"cmp"
	"slices"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/repo/object"
	"aergo/table/cellmerge"
	"aergo/table/operation"
	"aergo/table/value"
)

// batchOps holds the contract calls of a batch, and its transactions that touch the rows in history.wanted.
type batchOps struct{ txs []txOps }

// txOps holds the cell operations of a transaction that some block has applied. byRow is nil for a call.
type txOps struct {
	cellmerge.Tx
	position cellmerge.Position
	byRow    map[string][]*cellmerge.CellOp
}

// within returns the batch's transactions whose indexes lie in the range run.
func (b *batchOps) within(run object.Run) []txOps {
	find := func(index uint64) int {
		at, _ := slices.BinarySearchFunc(b.txs, index, func(t txOps, index uint64) int { return cmp.Compare(t.Index, index) })
		return at
	}
	return b.txs[find(run.First):find(runset.End(run))]
}

// eachTransaction calls fn for count transactions of b, starting at the index first. fn also receives the
// dictionary of names from the transaction's chunk, as the runtime has prepared it.
func (h *history) eachTransaction(
	chunks *branch.ChunkReader, b branch.Batch, first, count uint64, fn func(cellmerge.Tx, *object.Transaction, any),
) {
	h.fail(chunks.Transactions(h.ctx, b, first, count,
		branch.WithNames(h.ledger.Runtime, func(index uint64, tx *object.Transaction, dict any) error {
			fn(cellmerge.Tx{Batch: b.ID, Index: index}, tx, dict)
			return h.err
		})))
}

// operations returns a transaction and its table operations. Calls and malformed transactions have none.
func (h *history) operations(id cellmerge.Tx) (ops []operation.Op, body *object.Transaction) {
	h.origin(id) // called to extend the horizon to the transaction's batch
	body = &object.Transaction{}
	h.eachTransaction(&h.chunks, h.batch(id.Batch), id.Index, 1, func(_ cellmerge.Tx, tx *object.Transaction, dict any) {
		ops, body = h.decode(tx, dict), tx
	})
	return ops, body
}

// decode returns a copy of the table operations of tx that the caller may retain.
func (h *history) decode(tx *object.Transaction, dict any) (ops []operation.Op) {
	h.withOperations(tx, dict, func(decoded []operation.Op) {
		ops = slices.Clone(decoded)
		for i := range ops {
			ops[i].Key, ops[i].Fields = slices.Clone(ops[i].Key), slices.Clone(ops[i].Fields)
		}
	})
	return ops
}

// loadBatchOps returns the cell operations of a batch on the rows in h.wanted. The result is cached.
func (h *history) loadBatchOps(id object.Hash) *batchOps {
	if b := h.opsByBatch[id]; b != nil {
		return b
	}
	batch, out := h.batch(id), &batchOps{}
	h.opsByBatch[id] = out
	h.extendHorizon(h.header(batch.Mark.Block).TimeMillis)
	isWanted := func(op operation.Op) bool { return h.wanted[string(op.Key)] }
	h.eachTransaction(&branch.ChunkReader{Chain: h.ledger.Chain}, batch, 0,
		batch.Count, func(id cellmerge.Tx, tx *object.Transaction, dict any) {
			h.withOperations(tx, dict, func(ops []operation.Op) {
				if !h.runsAgain(tx) && !slices.ContainsFunc(ops, isWanted) {
					return
				}
				position, wasApplied := h.origin(id)
				if !wasApplied {
					return
				}
				t := txOps{Tx: id, position: position}
				template := cellmerge.CellOp{Tx: id, Place: position, Whole: groupHash(id, batch, ops), IsGrouped: tx.Group() != ""}
				if batch.ByMerge() && h.origins.choosing[position.Block] {
					template.Chooses = true
					template.ChosenSide = h.chosenSide(position.Block)
				}
				if ops != nil {
					t.byRow = cellOpsOf(template, ops, isWanted)
				}
				if mark, ok := tx.Revert(); ok {
					h.marks[id] = mark
				}
				out.txs = append(out.txs, t)
			})
		})
	return out
}

// cellOpsOf converts the table operations for which keep returns true into cell operations, grouped by row.
// Each table operation yields one cell operation for the row's existence, and one for each field. Properties
// that all the cell operations share are copied from template.
func cellOpsOf(template cellmerge.CellOp, ops []operation.Op, keep func(operation.Op) bool) map[string][]*cellmerge.CellOp {
	kinds := [...]cellmerge.Kind{
		operation.Incr: cellmerge.Add, operation.Append: cellmerge.Append, operation.Remove: cellmerge.Remove, operation.Define: cellmerge.Write,
	}
	byRow := map[string][]*cellmerge.CellOp{}
	whole, dropped := template.Whole, droppedTables(ops)
	for _, op := range ops {
		if !keep(op) {
			continue
		}
		template.Whole = whole
		if dropped[op.Table] { // a drop never waits: its cells are opened, and decided together
			template.Whole = object.Hash{}
		}
		template.Exact, template.Replaces = op.Flags&operation.Exact != 0, op.Code == operation.Replace
		template.Makes = op.Code != operation.Del && makesRow(&op)
		cellOps := make([]cellmerge.CellOp, 1+len(op.Fields))
		for i := range cellOps {
			template.Place.Number++
			cellOps[i] = template
			if i > 0 {
				cellOps[i].Field, cellOps[i].Kind, cellOps[i].Value = op.Fields[i-1].Name, kinds[op.Code], nilIfAbsent(op.Fields[i-1].Value)
			} else if op.Code != operation.Del {
				cellOps[i].Value = cellmerge.Present()
			}
			byRow[string(op.Key)] = append(byRow[string(op.Key)], &cellOps[i])
		}
	}
	return byRow
}

// makesRow reports whether op creates its row if the row is absent.
func makesRow(op *operation.Op) bool {
	return op.Code == operation.Insert || op.Code.IsFieldwise() && !op.SawRow || op.Flags&(operation.Create|operation.Force) != 0
}

// nilIfAbsent returns v, or nil if v encodes the absent value.
func nilIfAbsent(v []byte) []byte {
	if value.Absent(v) {
		return nil
	}
	return v
}

// groupHash returns cellmerge.CellOp.Whole for a transaction: zero if its cells can be merged independently,
// and otherwise a hash that identifies it as an atomic group. Two transactions that write the same values get
// the same hash and count as the same group. A transaction with an addition (incr, append, remove) or with
// the flag [operation.Exact] gets a unique hash, since each occurrence counts. The cells in a batch that a
// merge generated are independent.
func groupHash(id cellmerge.Tx, batch branch.Batch, ops []operation.Op) object.Hash {
	isExact := func(op operation.Op) bool { return op.Flags&operation.Exact != 0 }
	if batch.ByMerge() || len(ops) == 1 && !isExact(ops[0]) {
		return object.Hash{}
	}
	var encoded []byte
	for _, op := range ops {
		if op.Code.IsDelta() || isExact(op) {
			return object.Sum(object.AppendUint(id.Batch[:], id.Index))
		}
		encoded = object.AppendArray(object.AppendBytes(value.AppendBool(encoded, op.Code == operation.Del), op.Key), len(op.Fields))
		for _, f := range op.Fields {
			encoded = append(object.AppendText(encoded, f.Name), f.Value...)
		}
	}
	return object.Sum(encoded)
}
