package explain

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"aergo/branch"
	"aergo/contract/vm"
	"aergo/internal/lists"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo/editions"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
)

type (
	// Writer is the author of a cell's present value.
	Writer = exchange.Writer
	// Version is the content of a cell on one side of a conflict.
	Version = exchange.Version
)

// Cell is a field, or a row as a whole, about which a transaction and a branch disagree.
type Cell struct {
	Op     int // number of the transaction's operation, from 0
	Table  string
	Key    []rowkey.Component // empty for the table's schema
	Field  string             // empty for the row as a whole
	Reason object.Reason
	Base   Version // content that the author saw before the transaction
	Ours   Version // content on the branch before the transaction
	Theirs Version // content that the transaction writes
}

// Conflict explains in full why a transaction is excluded. In each of its cells, Cell.Ours includes the
// effects of earlier transactions in the same block.
type Conflict struct {
	exchange.Exclusion // as the deciding block states it
	Height             uint64
	Decided            time.Time
	Author             object.Identity // author of the transaction
	Written            time.Time       // time that the author states
	Message            string
	Operations         []exchange.Operation // empty if the transaction cannot be decoded
	// Cells are the cells in conflict. The first is the cell that the block names as the cause of the
	// exclusion. Each of the others would have excluded the transaction, too.
	Cells []Cell
	// IsListed is true if the branch has merged the transaction, but the values that the transaction wrote
	// are, or once were, listed only as alternatives in conflicting cells. The field Cells then holds these
	// cells.
	IsListed bool
}

// maxConflictGroup is the maximum number of conflicts that are analyzed together.
const maxConflictGroup = 1 << 14

// Conflicts calls fn with the conflict of every transaction that is excluded at a revision, the most recent
// exclusion first. If a merge has taken over an exclusion from its source, the conflict is described as of
// the block that first excluded the transaction.
func (v Service) Conflicts(ctx context.Context, rev string, fn func(Conflict) error) error {
	r := v.repo
	names := fieldNamerAt(ctx, r, rev)
	head, err := r.Resolve(ctx, plumbing.RevisionOrHead(rev))
	if err != nil {
		return err
	}
	now := &lazyRecords{block: head}
	var group []exchange.Exclusion
	flush := func() error {
		if len(group) == 0 {
			return nil
		}
		var list []Conflict
		var err error
		if group[0].Block.IsZero() {
			list, err = conflictsBeyondBoundary(ctx, r.Loaded(), group, now)
		} else {
			list, err = conflictsOf(ctx, r.Loaded(), group[0].Block, group, true, now)
		}
		group = group[:0]
		for i := range list {
			if err == nil {
				names.renameConflict(&list[i])
				err = fn(list[i])
			}
		}
		return err
	}
	err = v.Excluded(ctx, rev, func(x exchange.Exclusion) error {
		if n := len(group); n > 0 && group[n-1].Transaction == x.Transaction {
			return nil // another cell of the previous conflict
		}
		if len(group) > 0 && (group[0].Block != x.Block || len(group) == maxConflictGroup) {
			if err := flush(); err != nil {
				return err
			}
		}
		group = append(group, x)
		return nil
	})
	if err != nil && !plumbing.IsLacking(err) {
		return err
	}
	return errors.Join(flush(), err)
}

// InTheWay returns the conflicts of the first excluded transactions of a merge, at most limit of them. It is
// cheaper than Conflicts: each conflict has at most one cell, in which only the branch's own value (Ours) and
// its writer are set. After a dry run it compares with the head of the target.
func (v Service) InTheWay(ctx context.Context, m exchange.MergeResult, limit int) ([]Conflict, error) {
	l, err := v.repo.Ledger(ctx)
	if err != nil {
		return nil, err
	}
	names := fieldNamerAt(ctx, v.repo, string(m.Target))
	list, err := conflictsOf(ctx, l, m.Block, m.Excluded[:min(max(limit, 0), len(m.Excluded))], false)
	for i := range list {
		names.renameConflict(&list[i])
	}
	return list, err
}

// conflictsOf returns the conflicts of transactions that the given block has excluded, or that would be
// excluded if they ran after it. If deep is set, each conflict lists all its cells, with three versions of
// each: the base, ours and theirs. The competing values that are stored with a conflicting cell are read from
// the first block in the list later that has them, or else from the given block.
func conflictsOf(
	ctx context.Context, l *branch.Ledger, block object.Hash, list []exchange.Exclusion, deep bool, later ...*lazyRecords,
) ([]Conflict, error) {
	b, err := l.Block(ctx, block)
	if err != nil {
		return nil, err
	}
	body, err := l.Body(ctx, b)
	if err != nil {
		return nil, err
	}
	edition, err := branch.EditionOf(b)
	if err != nil {
		return nil, err
	}
	compares := editions.Of(edition).ComparesStates && !b.Absorbed.IsZero()
	records := &Records{}
	if compares && deep {
		if records, err = OutlineAt(ctx, l, b); err != nil {
			return nil, err
		}
	}
	read := NewOperationReader(l)
	open := make([]*conflictBuilder, len(list))
	for i, x := range list {
		d := &conflictBuilder{authorRows: map[string]*trackedRow{}, branchRows: map[string]*trackedRow{}}
		d.Exclusion, d.Block = x, block
		if own, partial := exclusionIn(body, x.Transaction); own != nil {
			d.Exclusion = exchange.ExclusionOf(x.Transaction.Batch, *own)
			d.Block, d.found, d.Partial, d.Exclusion.Decided = block, own.Found, partial, x.Decided
			d.compared, d.disputes = compares && isCompared(own.Reason), records.Against(x.Transaction)
			if editions.Of(edition).RetriesWaiting && own.Reason.Conflict() {
				d.compared, d.waits = false, true // the transaction waits, so report every cell that blocks it
			}
			d.isExcludedByBlock = true
		}
		d.Height, d.Decided = b.Height, exchange.TimeOf(b.TimeMillis)
		if err := d.load(ctx, read); err != nil {
			return nil, err
		}
		open[i] = d
	}
	for _, at := range append(later, &lazyRecords{block: b}) {
		if err := at.addListedCells(ctx, l, open); err != nil {
			return nil, err
		}
	}
	for _, within := range []bool{true, false} {
		group := slices.DeleteFunc(slices.Clone(open), func(d *conflictBuilder) bool { return d.IsListed || d.isExcludedByBlock != within })
		if len(group) == 0 {
			continue
		}
		s := &cellSearch{
			ledger: l, block: b, body: body, deep: deep, excludedInBlock: within, cellMerge: compares && editions.Of(edition).CellMerge,
		}
		if err := s.addCells(ctx, group); err != nil {
			return nil, err
		}
	}
	return conflictsIn(open), nil
}

// conflictsBeyondBoundary returns the conflicts of transactions that were excluded before the history of a
// shallow clone begins. The conflicts have no block. Their cells are the unresolved cells that keep the
// transactions' values as alternatives, according to the conflict records in now.
func conflictsBeyondBoundary(ctx context.Context, l *branch.Ledger, list []exchange.Exclusion, now *lazyRecords) ([]Conflict, error) {
	read := NewOperationReader(l)
	out := make([]*conflictBuilder, len(list))
	var here []*conflictBuilder
	for i, x := range list {
		out[i] = &conflictBuilder{Conflict: Conflict{Exclusion: x}}
		if err := out[i].load(ctx, read); err == nil {
			here = append(here, out[i])
		} else if ignoreMissing(err) != nil {
			return nil, err
		}
	}
	err := now.addListedCells(ctx, l, here)
	return conflictsIn(out), err
}

func conflictsIn(builders []*conflictBuilder) []Conflict {
	return lists.Map(builders, func(d *conflictBuilder) Conflict { return d.Conflict })
}

// conflictBuilder is a conflict under construction, with the data from which its cells are made.
type conflictBuilder struct {
	Conflict
	batch branch.Batch
	ops   []table.Op
	first map[string]int // number of the first operation on each row, by state key
	found []byte         // hash of the conflicting content that the block states
	// compared is true if the block is a merge that compared the cells of both sides instead of executing the
	// transaction. disputes are the cells that the merge left open.
	compared          bool
	isExcludedByBlock bool // false if the transaction would only be excluded after the block
	waits             bool // the cell merge rules make the transaction wait; their reason is final
	disputes          []*OpenRecord
	branchRows        map[string]*trackedRow // rows of the branch before the transaction, by state key
	authorRows        map[string]*trackedRow // rows that the author saw before the transaction, by state key
}

// load reads and decodes the transaction.
func (b *conflictBuilder) load(ctx context.Context, read *OperationReader) (err error) {
	if b.batch, err = read.Batch(ctx, b.Transaction.Batch); err != nil {
		return err
	}
	b.Author, b.Written, b.Message = b.batch.Author, exchange.TimeOf(b.batch.TimeMillis), b.batch.Message
	if b.ops, b.Operations, err = read.Read(ctx, b.Transaction); err != nil {
		return err
	}
	b.first = make(map[string]int, len(b.ops))
	for i := len(b.ops) - 1; i >= 0; i-- {
		b.first[string(b.ops[i].Key)] = i
	}
	return nil
}

// OperationReader reads the operations of transactions.
type OperationReader struct {
	chunks  branch.ChunkReader
	batches map[object.Hash]branch.Batch // those that were loaded
	tx      *object.Transaction
	last    *object.Chunk
	dict    *table.Dict
}

// NewOperationReader returns a reader of the batches in a ledger.
func NewOperationReader(l *branch.Ledger) *OperationReader {
	return &OperationReader{chunks: branch.ChunkReader{Chain: l.Chain}, batches: map[object.Hash]branch.Batch{}}
}

// Batch returns a batch, which it loads only once.
func (r *OperationReader) Batch(ctx context.Context, id object.Hash) (branch.Batch, error) {
	if batch, isLoaded := r.batches[id]; isLoaded {
		return batch, nil
	}
	batch, err := r.chunks.Chain.Batch(ctx, id)
	if err == nil {
		r.batches[id] = batch
	}
	return batch, err
}

// Last returns the transaction that was read last, as it was signed, and its chunk.
func (r *OperationReader) Last() (*object.Transaction, *object.Chunk) { return r.tx, r.last }

// Read returns the operations of a transaction, both in executable form and decoded for display. A malformed
// transaction, which every branch excludes, has no operations.
func (r *OperationReader) Read(ctx context.Context, id exchange.TxID) (ops []table.Op, decodedOps []exchange.Operation, _ error) {
	batch, err := r.Batch(ctx, id.Batch)
	if err != nil {
		return nil, nil, err
	}
	err = r.chunks.Transactions(ctx, batch, id.Index, 1, func(_ uint64, tx *object.Transaction, chunk *object.Chunk) error {
		if chunk != r.last {
			r.last, r.dict = chunk, table.NewDict(chunk.Names)
		}
		r.tx = tx
		if tx.Kind == object.TransactionCall {
			if c, err := vm.ReadCall(tx, r.dict); err == nil {
				decodedOps = []exchange.Operation{{Call: &table.Call{Contract: c.Contract, Function: c.Function, Args: c.Args, Steps: tx.CostLimit}}}
			}
		}
		if tx.Kind != object.TransactionOperations {
			return nil
		}
		if decoded, err := table.NewDecoder(r.dict).Decode(tx.Payload); err == nil {
			ops = decoded
		}
		return nil
	})
	if err != nil {
		return nil, nil, err
	}
	for i := range ops {
		op := &ops[i]
		o := exchange.Operation{Code: op.Code, Flags: op.Flags, Table: op.Table, Fields: op.Values()}
		if o.Key, err = keyOf(op); err != nil {
			return nil, nil, err
		}
		decodedOps = append(decodedOps, o)
	}
	return ops, decodedOps, nil
}

// keyOf returns the key of an operation's row, or nil if the operation defines a schema.
func keyOf(op *table.Op) ([]rowkey.Component, error) {
	if op.Code == table.Define {
		return nil, nil
	}
	comps, err := rowkey.Decode(op.Tuple)
	if err != nil {
		return nil, fmt.Errorf("%v on table %q: %w", op.Code, op.Table, err)
	}
	return comps, nil
}
