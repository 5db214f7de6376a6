package merging

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/merge"
	"aergo/merge/cellwise"
	"aergo/merge/hold"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table"
	"aergo/table/migration"
	"aergo/table/operation"
)

// A migration that release 0.5 has run cannot be repeated for the other side's rows. So it must never be in
// effect beside a row that its author has not seen, or beside an unseen edit of the column that it converts.
// The incoming one of the two waits. A pick or a replay is refused.

// checkUnrecorded blames the incoming changes that meet such a migration, or are one.
func (v *Review) checkUnrecorded(ctx context.Context) error {
	faults, err := v.findUnrecorded(ctx)
	if err != nil && !plumbing.IsLacking(err) {
		return err
	}
	if len(faults) == 0 {
		return nil
	}
	refusal := fmt.Errorf("%w: %s", edit.ErrConflict, faults[0].Words)
	if v.merge == nil {
		return hint.With(refusal, "nothing was changed; make the change again on this branch, as with aergo sql")
	}
	return hold.Blame(fmt.Errorf("merge: %w", refusal), faults...)
}

func (v *Review) findUnrecorded(ctx context.Context) (faults []hold.Fault, _ error) {
	seen, ok, err := v.findSeen(ctx)
	if err != nil || !ok {
		return nil, err
	}
	tables, err := v.listOldTables(ctx, seen)
	if err != nil {
		return nil, err
	}
	if len(tables) == 0 {
		return nil, nil
	}
	past, err := cellwise.TryForward(ctx, v.Ledger, v.Before, v.After)
	if err != nil {
		return nil, err
	}
	read := func(in, notIn branch.Block) []*cellwise.Change {
		changes := slices.DeleteFunc(past.ReadOnlyIn(in.ID, notIn.ID, nil), func(c *cellwise.Change) bool {
			return c.ByMerge || past.Status(c.Tx).IsAbsent
		})
		slices.SortFunc(changes, func(a, b *cellwise.Change) int { return a.Position.Compare(b.Position) })
		return changes
	}
	incoming, unseen := read(v.After, v.Before), read(v.Before, seen)
	for _, id := range tables {
		t := oldTable{past: past, id: id, after: v.After.ID}
		if m := t.findMigration(incoming); m != nil && len(t.findMissed(m, unseen)) > 0 {
			faults = append(faults, t.blameMigration(m, incoming))
		} else if m := t.findMigration(unseen); m != nil {
			faults = append(faults, t.findMissed(m, incoming)...)
		}
	}
	return faults, past.Err()
}

// findSeen returns the block that has what the authors of the new transactions knew. ok is false if there are
// no such transactions.
func (v *Review) findSeen(ctx context.Context) (seen branch.Block, ok bool, _ error) {
	if v.merge != nil {
		return v.merge.plan.Source, true, nil
	}
	var batches []object.Hash
	if v.Made != nil {
		batches = append(batches, v.Made.Entries[0].Batch)
	} else {
		past, err := cellwise.TryForward(ctx, v.Ledger, v.Before, v.After)
		if err != nil {
			return seen, false, err
		}
		for _, tx := range past.LackedBy(v.Before.ID, v.After.ID) {
			batches = append(batches, tx.Batch)
		}
	}
	var oldest object.Mark
	for _, id := range slices.Compact(batches) {
		batch, err := v.Ledger.Batch(ctx, id)
		if err != nil {
			return seen, false, err
		}
		if !ok || batch.Mark.Height < oldest.Height {
			oldest, ok = batch.Mark, true
		}
	}
	if !ok {
		return seen, false, nil
	}
	seen, err := v.Ledger.Block(ctx, oldest.Block)
	return seen, true, err
}

// listOldTables returns the tables of Postgres that both sides have changed, if 0.5 may have made one of the
// sides. It spares most merges the search of their transactions.
func (v *Review) listOldTables(ctx context.Context, seen branch.Block) (ids []string, _ error) {
	l := v.Ledger
	bases, err := v.findBases(ctx, seen)
	if err != nil {
		return nil, err
	}
	if len(bases) == 0 {
		return nil, nil
	}
	edition, err := branch.EditionOf(bases[0])
	if err != nil || editions.Of(edition).NotedFills {
		return nil, err
	}

	base, before := l.State(bases[0]), l.State(v.Before)
	err = migration.EachSchema(ctx, before, func(id string, k, _ []byte) error {
		now, _, err := l.State(v.After).Get(ctx, k)
		if err != nil || !migration.IsDeclared(table.ReadStoredSchema(now)) {
			return err
		}
		for _, step := range [...][2]state.Tree{{base, before}, {before, l.State(v.After)}} {
			if differs, err := tableDiffers(ctx, id, step[0], step[1]); err != nil || !differs {
				return err
			}
		}
		ids = append(ids, id)
		return nil
	})
	return ids, err
}

func (v *Review) findBases(ctx context.Context, seen branch.Block) ([]branch.Block, error) {
	if v.merge != nil {
		return v.merge.plan.Bases, nil
	}
	return merge.Base(ctx, v.Ledger.Chain, v.Before, seen)
}

// tableDiffers reports whether a table has another schema or other rows in two states.
func tableDiffers(ctx context.Context, id string, a, b state.Tree) (bool, error) {
	schemas, err := readRows(ctx, schemaRow(id), a, b)
	if err != nil {
		return false, err
	}
	if !slices.Equal(schemas[0], schemas[1]) {
		return true, nil
	}
	return migration.RowsDiffer(ctx, id, a, b)
}

// oldTable is a table that may have an unrecorded migration.
type oldTable struct {
	past  *cellwise.Outcome
	id    string
	after object.Hash
}

// unrecorded lists the columns that a side's migrations have filled or converted without a note.
type unrecorded struct {
	batches   []object.Hash
	columns   []string
	converted []string
}

func (t oldTable) schemaAt(block object.Hash) table.StoredSchema {
	return table.ReadStoredSchema(t.past.History().Row(block, schemaRow(t.id)).Fields)
}

// findMigration returns what some ordered changes have left unrecorded, or nil.
func (t oldTable) findMigration(changes []*cellwise.Change) *unrecorded {
	var m unrecorded
	for i, c := range changes {
		if len(c.Ops) != 1 || c.Ops[0].Code != operation.Define || c.Ops[0].Table != t.id || c.Body.IsTied() {
			continue
		}
		d := migration.Definition{Op: &c.Ops[0], Before: t.schemaAt(t.past.History().Before(c.Tx)), Now: t.schemaAt(t.after)}
		if i+1 < len(changes) && changes[i+1].Batch == c.Batch && !changes[i+1].Body.IsTied() {
			if ops := changes[i+1].Ops; len(ops) > 0 && ops[0].Code == operation.Put && ops[0].Table == t.id {
				d.Rewrites = cmp.Or(ops[0].Names()...)
			}
		}
		if id, isFill := d.FindUnrecorded(); id != "" {
			m.batches, m.columns = append(m.batches, c.Batch), append(m.columns, id)
			if !isFill {
				m.converted = append(m.converted, id)
			}
		}
	}
	if m.columns == nil {
		return nil
	}
	return &m
}

func (t oldTable) describe(m *unrecorded) string {
	now := t.schemaAt(t.after)
	column, _ := now.Column(m.columns[0])
	return fmt.Sprintf("aergo 0.5 has migrated column %s of %s without recording how, and the other side's rows would miss that",
		column.Name, cmp.Or(now.Name(), t.id))
}

// findMissed returns a fault for each of the other side's changes that m would have migrated. There are none
// if that side has migrated the columns itself.
func (t oldTable) findMissed(m *unrecorded, changes []*cellwise.Change) (faults []hold.Fault) {
	words, lacking := t.describe(m), slices.Clone(m.columns)
	for _, c := range changes {
		for i := range c.Ops {
			op := &c.Ops[i]
			if op.Table != t.id {
				continue
			}
			if op.Code == operation.Define {
				lacking = slices.DeleteFunc(lacking, func(id string) bool {
					return op.Writes(table.TypePart.Field(id)) || op.Writes(table.ColumnField(id))
				})
				continue
			}
			isMissed := op.MakesRow() || slices.ContainsFunc(m.converted, op.Writes)
			if isMissed && t.past.History().Row(t.after, string(op.Key)).Fields != nil {
				faults = append(faults, hold.Fault{Txs: []branch.TxID{c.Tx}, Rows: []string{string(op.Key)}, Words: words})
			}
		}
	}
	if len(lacking) == 0 {
		return nil
	}
	return faults
}

// blameMigration names the commits of an incoming migration, whose transactions do not say where it ends, and
// the later changes of its table.
func (t oldTable) blameMigration(m *unrecorded, incoming []*cellwise.Change) hold.Fault {
	f := hold.Fault{Rows: []string{schemaRow(t.id)}, Field: table.TypePart.Field(m.columns[0]), Words: t.describe(m)}
	for _, c := range incoming {
		isLater := f.Txs != nil && slices.ContainsFunc(c.Ops, func(op operation.Op) bool { return op.Table == t.id })
		if isLater || slices.Contains(m.batches, c.Batch) {
			f.Txs = append(f.Txs, c.Tx)
		}
	}
	return f
}
