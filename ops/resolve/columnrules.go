package resolve

import (
	"context"
	"slices"

	"aergo/branch"
	"aergo/contract/resolver"
	"aergo/internal/hint"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/operation"
	"aergo/table/value"
)

// A merge ends the conflicts in a column that has a rule (see resolver.ColumnRule). This file does so for
// those that are older than the rule, and for the cells that a waiting transaction sets beside its conflict.

// ruleReader reads what planByRule needs. It is valid until the next block is made.
type ruleReader struct {
	schemas *query.Schemas
	txs     *txReader
	rows    *branch.Overlay
}

// planByRule chooses, in each cell of a row, what the rule of its column says. It applies a waiting
// transaction if nothing but such cells is in its way.
func (s *rowResolver) planByRule(ctx context.Context, row *selectedRow, read *ruleReader) error {
	if s.cells[0].Row == "" || s.cells[0].Field == "" {
		return unfitError(row, "it is about no single column", hintChoices)
	}
	spec, err := newPut([]byte(s.cells[0].Row))
	if err != nil {
		return err
	}
	schema, err := read.schemas.Of(spec.Table)
	if err != nil {
		return err
	}

	why, advice := "", hintChoices
	for i, o := range s.cells {
		cell, rule := &s.described[i], resolver.RuleOf(schema, o.Field)
		if rule == "" {
			why = "column " + cell.Field + " has no committed rule"
			if explain.IsTime(cell.Field, o.Shown.Value) { // the greater of two amounts would change a total
				advice = "run aergo schema " + hint.Quote(cell.Table) + " --on-conflict " + hint.Quote(cell.Field+"=max") +
					" unless you have, and commit"
			}
			continue
		}

		writes := []resolver.Write{writeOf(o.Shown, cell.Ours.By)}
		for j, x := range o.Others {
			if !x.Waits {
				writes = append(writes, writeOf(x, cell.Others[j].By))
				continue
			}
			fits, err := read.clashesOnlyByRules(ctx, append([]exchange.TxID{x.Tx}, x.Dependents...))
			if err != nil {
				return err
			}
			if fits && cell.Others[j].Reason.Conflict() {
				s.toApply[x.Tx] = true
			}
			why = "the change that waits for it needs a choice of its own"
		}
		if v, ok := rule.Settle(nil, writes...); !ok {
			why = string(rule) + " cannot compare its values"
			advice = "choose a side; if the column has numbers or times as texts, aergo schema --help says how to change its type"
		} else if len(writes) > 1 {
			s.choices = append(s.choices, choice{o, explain.Option{Value: v}})
		}
	}
	if len(s.choices)+len(s.toApply) == 0 {
		return unfitError(row, why, advice)
	}
	return nil
}

func writeOf(x explain.Option, by *exchange.Writer) resolver.Write {
	if by == nil {
		return resolver.Write{Value: x.Value}
	}
	return resolver.Write{Value: x.Value, TimeMillis: uint64(by.Time.UnixMilli())}
}

// clashesOnlyByRules reports whether a group finds the rows as its authors saw them, apart from cells that a
// rule can weigh by their values. A replay overwrites the others too.
func (r *ruleReader) clashesOnlyByRules(ctx context.Context, group []exchange.TxID) (bool, error) {
	isOwn := map[[2]string]bool{} // the cells that the group has set, and with an empty field its new rows
	for _, tx := range group {
		w, err := r.txs.read(ctx, tx)
		if err != nil {
			return false, err
		}
		if w.ops == nil {
			return false, nil
		}
		for i := range w.ops {
			op, key := &w.ops[i], string(w.ops[i].Key)
			row, exists, err := r.rows.Row(op.Key)
			if err != nil {
				return false, err
			}
			schema, _ := r.schemas.Of(op.Table) // a table without one has no rules
			for _, at := range explain.Disagreements(op, row, false) {
				if !isOwn[[2]string{key}] && (at.Field == "" || !isOwn[[2]string{key, at.Field}] && !isWeighable(schema, op, at.Field, row)) {
					return false, nil
				}
			}
			isOwn[[2]string{key}] = !exists
			for _, f := range op.Fields {
				isOwn[[2]string{key, f.Name}] = true
			}
		}
	}
	return true, nil
}

func isWeighable(schema *table.Schema, op *table.Op, field string, row []byte) bool {
	return op.Code == table.Put && resolver.RuleOf(schema, field) != resolver.Newest && slices.ContainsFunc(op.Fields, func(f table.Arg) bool {
		_, ok := weighAgainst(schema, f, row)
		return ok && f.Name == field
	})
}

// weighAgainst returns the value that a ruled cell gets if a person applies a write which has not seen the
// present one. Their choice is the newest write.
func weighAgainst(schema *table.Schema, f table.Arg, row []byte) (_ []byte, ok bool) {
	rule := resolver.RuleOf(schema, f.Name)
	present, _ := table.Lookup(row, f.Name)
	if rule == "" || row == nil || operation.SeenMatches(f.Seen, present) {
		return nil, false
	}
	v, ok := rule.Settle(nil, resolver.Write{Value: present}, resolver.Write{Value: f.Value, TimeMillis: 1})
	if v == nil {
		v = value.AppendAbsent(nil)
	}
	return v, ok
}

// settleReplayed gives the ruled cells that some replayed transactions have overwritten the values that their
// rules say. before is the block before the replay.
func (d *decisionBuilder) settleReplayed(ctx context.Context, before branch.Block, items []object.Selection) error {
	names, reader := d.schemas(ctx), d.newTxReader()
	old, now := branch.NewOverlay(ctx, d.ledger.Runtime, d.ledger.State(before)), d.view(ctx)
	var specs []table.Spec
	for _, item := range items {
		for index := item.First; index < item.First+item.Count; index++ {
			w, err := reader.read(ctx, exchange.TxID{Batch: item.Batch, Index: index})
			if err != nil {
				return err
			}
			for i := range w.ops {
				schema, _ := names.Of(w.ops[i].Table) // a table without one has no rules
				fields, err := findOverruled(schema, &w.ops[i], old, now)
				if err != nil {
					return err
				}
				if fields != nil {
					specs = append(specs, table.Spec{Code: table.Put, Table: w.ops[i].Table, Key: w.described[i].Key, Fields: fields})
				}
			}
		}
	}
	return d.commitSpecs(ctx, specs)
}

// findOverruled returns the right values of the ruled cells that have the value of op now, but should not.
func findOverruled(schema *table.Schema, op *table.Op, old, now *branch.Overlay) (fields []value.Field, _ error) {
	for _, f := range op.Fields {
		if op.Code != table.Put || !op.SawRow || resolver.RuleOf(schema, f.Name) == "" {
			continue
		}
		row, _, err := old.Row(op.Key)
		if err != nil {
			return nil, err
		}
		shown, exists, err := now.Field(op.Key, f.Name)
		if err != nil {
			return nil, err
		}
		if v, ok := weighAgainst(schema, f, row); ok && exists && value.Same(shown, f.Value) && !value.Same(v, shown) {
			fields = append(fields, value.Field{Name: f.Name, Enc: v})
		}
	}
	return fields, nil
}
