package explain

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"aergo/branch"
	"aergo/contract/vm"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo/editions"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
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

// Conflict explains in full why a transaction is excluded. Ours, in its cells, includes the effects of
// earlier transactions in the same block.
type Conflict struct {
	exchange.Exclusion // as the deciding block states it
	Height             uint64
	Decided            time.Time
	Author             object.Identity // author of the transaction
	Written            time.Time       // time that the author states
	Message            string
	Operations         []exchange.Operation // empty if the transaction cannot be decoded
	// Cells are the cells in conflict. The first one is named by the block, and its rule has decided. Each of
	// the others would have excluded the transaction, too.
	Cells []Cell
	// IsListed says that the branch has seen the transaction, and that these cells list its values or used
	// to.
	IsListed bool
}

// maxConflictGroup bounds the conflicts that are searched together.
const maxConflictGroup = 1 << 14

// Conflicts calls fn with the conflict of every transaction that is excluded at a revision, the latest
// decision first. An inherited exclusion has the conflict of the block that decided first.
func Conflicts(ctx context.Context, r *plumbing.Repository, rev string, fn func(Conflict) error) error {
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
			list, err = conflictsBeyond(ctx, r.Loaded(), group, now)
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
	err = Excluded(ctx, r, rev, func(x exchange.Exclusion) error {
		if n := len(group); n > 0 && group[n-1].Transaction == x.Transaction {
			return nil // another cell of the same conflict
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
// cheaper than Conflicts: each conflict has at most one cell, with Ours and its writer alone. After a dry run
// it compares with the head of the target.
func InTheWay(ctx context.Context, r *plumbing.Repository, m exchange.MergeResult, limit int) ([]Conflict, error) {
	l, err := r.Ledger(ctx)
	if err != nil {
		return nil, err
	}
	names := fieldNamerAt(ctx, r, string(m.Target))
	list, err := conflictsOf(ctx, l, m.Block, m.Excluded[:min(max(limit, 0), len(m.Excluded))], false)
	for i := range list {
		names.renameConflict(&list[i])
	}
	return list, err
}

// conflictsOf returns the conflicts of transactions that a block has excluded, or that would be excluded
// after it. deep asks for all cells, and for all three versions of each. Listed values are read from the
// first of some blocks that has them, or else from that block.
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
	var disputed map[exchange.TxID][]branch.Dispute
	if compares && deep {
		if disputed, err = DisputedAt(ctx, l, b); err != nil {
			return nil, err
		}
	}
	read := NewOperationReader(l)
	open := make([]*conflictBuilder, len(list))
	for i, x := range list {
		d := &conflictBuilder{seen: map[string]*heldRow{}, held: map[string]*heldRow{}}
		d.Exclusion, d.Block = x, block
		if own, partial := exclusionIn(body, x.Transaction); own != nil {
			d.Exclusion = exchange.ExclusionOf(x.Transaction.Batch, *own)
			d.Block, d.found, d.Partial, d.Exclusion.Decided = block, own.Found, partial, x.Decided
			d.compared, d.disputes = compares && isCompared(own.Reason), disputed[x.Transaction]
			if editions.Of(edition).RetriesWaiting && own.Reason.Conflict() {
				d.compared, d.waits = false, true // it waits: all that is in its way counts
			}
			d.isOwn = true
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
		group := slices.DeleteFunc(slices.Clone(open), func(d *conflictBuilder) bool { return d.IsListed || d.isOwn != within })
		if len(group) == 0 {
			continue
		}
		s := &cellSearch{ledger: l, block: b, body: body, deep: deep, within: within, cellMerge: compares && editions.Of(edition).CellMerge}
		if err := s.addCells(ctx, group); err != nil {
			return nil, err
		}
	}
	return conflictsIn(open), nil
}

// conflictsBeyond returns the conflicts of transactions that were excluded beyond the depth of a shallow
// clone. They have the cells that list their values now, and no block.
func conflictsBeyond(ctx context.Context, l *branch.Ledger, list []exchange.Exclusion, now *lazyRecords) ([]Conflict, error) {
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
	out := make([]Conflict, len(builders))
	for i, d := range builders {
		out[i] = d.Conflict
	}
	return out
}

// conflictBuilder is a conflict under construction, with the data from which its cells are made.
type conflictBuilder struct {
	Conflict
	batch branch.Batch
	ops   []table.Op
	first map[string]int // number of the first operation on each row, by state key
	found []byte         // hash of the conflicting content that the block states
	// compared says that the block is a merge that has compared cells of both sides, instead of executing the
	// transaction. disputes are the cells that it has left open.
	compared bool
	isOwn    bool // the block has excluded it; otherwise it would be excluded after it
	waits    bool // by the cell merge rules, whose reason is final
	disputes []branch.Dispute
	held     map[string]*heldRow // rows of the branch before the transaction, by state key
	seen     map[string]*heldRow // rows that the author saw before the transaction, by state key
}

// load reads and decodes the transaction.
func (b *conflictBuilder) load(ctx context.Context, read *OperationReader) (err error) {
	if b.batch, err = read.chunks.Chain.Batch(ctx, b.Transaction.Batch); err != nil {
		return err
	}
	b.Author, b.Written, b.Message = b.batch.Author, exchange.TimeOf(b.batch.TimeMillis), b.batch.Message
	if b.ops, b.Operations, err = read.Read(ctx, b.batch, b.Transaction.Index); err != nil {
		return err
	}
	b.first = make(map[string]int, len(b.ops))
	for i := len(b.ops) - 1; i >= 0; i-- {
		b.first[string(b.ops[i].Key)] = i
	}
	return nil
}

// OperationReader reads the operations of transactions. It is fast if they are read in the order of their
// batch.
type OperationReader struct {
	chunks branch.ChunkReader
	last   *object.Chunk
	dict   *table.Dict
}

// NewOperationReader returns a reader of the batches in a ledger.
func NewOperationReader(l *branch.Ledger) *OperationReader {
	return &OperationReader{chunks: branch.ChunkReader{Chain: l.Chain}}
}

// Read returns the operations of a transaction, as executed and in words. There are none if the transaction
// is malformed, which excludes it on every branch.
func (r *OperationReader) Read(
	ctx context.Context, batch branch.Batch, index uint64,
) (ops []table.Op, words []exchange.Operation, err error) {
	err = r.chunks.Transactions(ctx, batch, index, 1, func(_ uint64, tx *object.Transaction, chunk *object.Chunk) error {
		if chunk != r.last {
			r.last, r.dict = chunk, table.NewDict(chunk.Names)
		}
		if tx.Kind == object.TransactionCall {
			if c, err := vm.ReadCall(tx, r.dict); err == nil {
				words = []exchange.Operation{{Call: &table.Call{Contract: c.Contract, Function: c.Function, Args: c.Args, Steps: tx.CostLimit}}}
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
		o := exchange.Operation{Code: op.Code, Flags: op.Flags, Table: op.Table}
		if o.Key, err = keyOf(op); err != nil {
			return nil, nil, err
		}
		for _, arg := range op.Fields {
			o.Fields = append(o.Fields, value.Field{Name: arg.Name, Enc: arg.Value})
		}
		words = append(words, o)
	}
	return ops, words, nil
}

// keyOf returns the key of an operation's row; none for a schema.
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
