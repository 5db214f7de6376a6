package query

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/ops/exchange"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
)

// settledCells tells which exclusions of a block only record a conflict that a column's rule has ended.
type settledCells struct {
	schemas *Schemas
	ledger  *branch.Ledger
	block   branch.Block
	records *conflicts.Set // read on demand
	stated  ExclusionReader
}

// HasColumnRules reports whether any column has a rule for conflicts at b. It is false if the clone lacks
// that state.
func HasColumnRules(ctx context.Context, l *branch.Ledger, b branch.Block) bool {
	hasRule, prefix := false, []byte{byte(rowkey.KindSchema)}
	_ = l.State(b).Range(ctx, prefix, rowkey.PrefixEnd(prefix), func(_, schema []byte) error {
		hasRule = hasRule || bytes.Contains(schema, []byte(table.NoteField(table.ConflictRuleNote(""))))
		return nil
	})
	return hasRule
}

// newSettledCells returns nil if no column has a rule at b.
func newSettledCells(ctx context.Context, l *branch.Ledger, b branch.Block) *settledCells {
	if !HasColumnRules(ctx, l, b) {
		return nil
	}
	return &settledCells{
		schemas: NewSchemas(ctx, branch.NewOverlay(ctx, l.Runtime, l.State(b))), ledger: l, block: b,
		stated: NewExclusionReader(l),
	}
}

// ExclusionReader reads the exclusions that blocks state, and caches them by block.
type ExclusionReader struct {
	ledger  *branch.Ledger
	byBlock map[object.Hash]map[exchange.TxID]object.Exclusion
}

// NewExclusionReader returns a reader of the blocks in a ledger.
func NewExclusionReader(l *branch.Ledger) ExclusionReader {
	return ExclusionReader{l, map[object.Hash]map[exchange.TxID]object.Exclusion{}}
}

// In returns the exclusions of a block. Those that refer to no other block name this one.
func (r ExclusionReader) In(ctx context.Context, block object.Hash) (map[exchange.TxID]object.Exclusion, error) {
	if all, isRead := r.byBlock[block]; isRead {
		return all, nil
	}
	body, err := r.ledger.BodyOf(ctx, block)
	if err != nil {
		return nil, err
	}
	all := map[exchange.TxID]object.Exclusion{}
	for _, e := range body.Entries {
		for _, x := range e.Excluded {
			x.Block = cmp.Or(x.Block, block)
			all[exchange.TxID{Batch: e.Batch, Index: x.Index}] = x
		}
	}
	r.byBlock[block] = all
	return all, nil
}

// Original returns x, an exclusion of tx, as the block that first stated it has it.
func (r ExclusionReader) Original(ctx context.Context, tx exchange.TxID, x object.Exclusion) (object.Exclusion, error) {
	for x.Reason == object.ReasonInherited {
		all, err := r.In(ctx, x.Block)
		if err != nil {
			return x, err
		}
		x = all[tx]
	}
	return x, nil
}

// has reports whether the transaction of x is applied, and lost nothing but a value in a column with a rule.
// It is false if the clone lacks the means to tell.
func (s *settledCells) has(ctx context.Context, batch object.Hash, x object.Exclusion) bool {
	tx := cellmerge.Tx{Batch: batch, Index: x.Index}
	x, err := s.stated.Original(ctx, exchange.TxID(tx), x)
	if err != nil {
		return false
	}
	kind, name, _, err := rowkey.Split(x.Key)
	if err != nil {
		return false
	}
	if kind != rowkey.KindRow || x.Reason != object.ReasonFieldChanged {
		return false
	}
	if schema, _ := s.schemas.Of(name); schema.Note(table.ConflictRuleNote(x.Field)) == "" {
		return false
	}
	if s.records == nil {
		if s.records, err = conflicts.Open(ctx, s.ledger.State(s.block)); err != nil {
			return false
		}
	}
	for _, cell := range s.records.Row(string(x.Key)).Open {
		if slices.ContainsFunc(cell, func(a cellmerge.Alternative) bool { return a.By == tx }) {
			return false
		}
	}
	return !s.records.Status(tx).IsAbsent && s.records.Err() == nil
}
