package branch

import (
	"fmt"

	"aergo/internal/hint"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/store"
	"aergo/table/execution"
)

// A system batch holds the calls that a network makes to its governor. This package only checks that such a
// batch enters a branch of a network directly, or arrives with a merge. Which batches are due depends on the
// delegates' chain, so package statemachine checks that, and rejects all other system batches.

// errSystemSubmitted is the error for a system batch that a client submits.
var errSystemSubmitted = hint.With(fmt.Errorf("%w: only the network makes system calls", FaultSystem),
	"nothing was submitted; call one of the contract's other functions with aergo call")

// PutSystemBatch signs and writes the batch of system calls for the block after parent. The batch consists of
// the completed chunks of transactions in p.Closed. data is stored in the batch's object.ExtensionSystem.
func (l *Ledger) PutSystemBatch(w store.Writer, p *PendingBatch, parent Block, data []byte, producer Signer) (Batch, error) {
	return PutBatch(w, &object.Batch{
		Lineage: l.Directory.Lineage, Message: "System calls", TimeMillis: parent.TimeMillis, Mark: parent.Mark(),
		Count: p.Count(), Chunks: p.Closed,
		Extensions: []object.Extension{{ID: object.ExtensionSystem, Critical: true, Data: data}},
	}, producer)
}

// checkSystemEntry checks that the block's entry e may hold a system batch, that is, contract calls that the
// network itself makes.
func (p *preparedBlock) checkSystemEntry(e *object.Entry) error {
	switch {
	case e.Order > 0 && p.orders[e.Order-1].Kind != object.OrderMerge:
		return fmt.Errorf("%w: no order to %s covers system calls", FaultSystem, p.orders[e.Order-1].Kind)
	case e.Order == 0 && (p.Branch.IsZero() || p.cited.Network() == nil):
		return fmt.Errorf("%w: only a branch of a network has system calls", FaultSystem)
	}
	return nil
}

// isMetered reports whether the block's receipts record the bytes that calls write.
func (x *Executor) isMetered() bool {
	if x.directory == nil || !editions.Of(x.edition).SystemCalls {
		return false
	}
	n := x.directory.Network()
	return n != nil && n.Governor != ""
}

// writtenBytes returns the size of the keys, names and values that a call has written. It returns 0 for a
// transaction of table operations, whose size can be read from its batch.
func writtenBytes(tx *object.Transaction, out *execution.Outcome) uint64 {
	if tx.Kind != object.TransactionCall {
		return 0
	}
	size := 0
	for i := range out.Effects {
		e := &out.Effects[i]
		size += len(e.Key) + len(e.Row)
		for _, f := range e.Fields {
			size += len(f.Name) + len(f.Value)
		}
	}
	return uint64(size)
}
