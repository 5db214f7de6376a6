package merging

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/merge"
	"aergo/merge/cellwise"
	"aergo/merge/hold"
	"aergo/ops/edit"
	"aergo/ops/migrating"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/migration"
	"aergo/table/operation"
)

// migrateRows converts the other side's rows. If a row cannot be migrated, the incoming side waits.
func (m *job) migrateRows(ctx context.Context, d *merge.Draft) error {
	l := edit.WithWriter(m.ledger, m.writer)
	if len(m.plan.Bases) == 0 {
		return nil
	}
	site, base, merged := m.site(), m.plan.Bases[0], d.State()
	sides := [...]branch.Block{m.plan.Target, m.plan.Source}
	for old := range sides {
		effects, err := site.Complete(ctx, migrating.Merge{
			Base: l.State(base), Old: l.State(sides[old]), Other: l.State(sides[1-old]), Merged: merged, HoldsTable: m.holdsTable,
			FindShared: func(id string) (state.Tree, error) {
				shared := findShared(d.Sides, base.ID, sides[old].ID, func(op operation.Op) bool { return op.Table == id })
				return l.State(d.Sides.Header(shared)), d.Sides.Err()
			},
		})
		if bad, ok := errors.AsType[*migrating.RowError](err); ok {
			if bad.Conversion.To.KeyPart > 0 && old == 1 { // no state shows whether a deletion under an old key waits
				fault := hold.Fault{Rows: []string{bad.Schema}, Field: table.KeyField, Scope: hold.WholeTable, Words: bad.Error()}
				return hold.Blame(fmt.Errorf("merge: %w: %w", edit.ErrConflict, bad), fault)
			}
			return blameMigration(bad.Row, bad.Conversion, bad.Error(), old == 0)
		}
		if err != nil {
			return err
		}
		if len(effects) == 0 {
			continue
		}
		if m.takesOneBlock() {
			return blameMigration(string(effects[len(effects)/2].Key), nil, "the other side has rows to convert", old == 0)
		}
		refused, err := d.Write(ctx, merge.OneByOne(effects), "Migrate the rows of the other side")
		if err != nil {
			return err
		}
		if refused != nil {
			return blameMigration(string(refused.Key), nil, "a converted row would be refused: "+refused.Reason.String(), old == 0)
		}
	}
	return nil
}

// findShared returns the block before the first of a merge base's changes that waits at head, and has a
// wanted operation. It returns the base if there is none, or if that change was picked from another history.
func findShared(sides *cellwise.Outcome, base, head object.Hash, isWanted func(operation.Op) bool) object.Hash {
	var first *cellwise.Change
	isFound := map[object.Hash]bool{} // by batch
	for _, tx := range slices.SortedFunc(slices.Values(sides.LackedBy(head, base)), branch.TxID.Compare) {
		if isFound[tx.Batch] || !sides.StatusAt(head, tx).Waits() {
			continue
		}
		c := sides.Read(tx)
		isFound[tx.Batch] = c != nil && slices.ContainsFunc(c.Ops, isWanted)
		if isFound[tx.Batch] && (first == nil || c.Position.Compare(first.Position) < 0) {
			first = c
		}
	}
	if first == nil {
		return base
	}
	before := sides.History().Before(first.Tx)
	if !slices.Contains(sides.History().Bases(before, base), before) {
		return base
	}
	return before
}

// blameMigration blames a row, or the migration of its table if that is incoming. c may be nil.
func blameMigration(row string, c *migration.Conversion, words string, isIncoming bool) error {
	fault := hold.Fault{Rows: []string{row}, Words: words}
	if _, id, _, err := key.Split([]byte(row)); err == nil && isIncoming {
		fault.Rows[0] = schemaRow(id)
		if c != nil {
			fault.Fields, fault.Field = []string{c.Field}, table.TypePart.Field(c.To.ID)
		}
	}
	return blameFaults(fault)
}

// checkMigrations refuses a merge that leaves a cell of an incoming migration in conflict, and applies the
// rest.
func (v *Review) checkMigrations(ctx context.Context) error {
	source := v.merge.plan.Source
	partial, err := v.findPartial(ctx)
	if err != nil {
		return err
	}
	if len(partial) == 0 {
		return nil
	}
	isPartial := map[branch.TxID]bool{}
	for tx := range partial {
		isPartial[tx] = true
	}
	found, err := hold.FindIndivisible(ctx, v.Ledger, v.Before, source, isPartial)
	if err != nil {
		return err
	}
	var faults []hold.Fault
	for _, tx := range found {
		at := partial[tx]
		words := "a migration applies whole, and the other side has changed one of its rows"
		if key.Kind(at[0][0]) == key.KindSchema {
			words = "a migration applies whole, and its change of " + table.DescribeSchemaField(at[1]) + " conflicts with the other side's work"
		}
		faults = append(faults, hold.Fault{Txs: []branch.TxID{tx}, Rows: []string{at[0]}, Field: at[1], Words: words})
	}
	return blameFaults(faults...)
}

// findPartial returns the transactions that are in effect although one of their values is not shown, each
// with that row and field. It returns none unless the sides' schemas differ.
func (v *Review) findPartial(ctx context.Context) (map[branch.TxID][2]string, error) {
	if v.merge.Mode == object.ModeTheirs {
		return nil, nil
	}
	records, err := conflicts.Open(ctx, v.Ledger.State(v.After))
	if err != nil {
		return nil, err
	}
	partial, differs := map[branch.TxID][2]string{}, false
	schemas := migration.SchemaSpan()
	err = state.DiffWithin(ctx, v.Ledger.State(v.Before), v.Ledger.State(v.merge.plan.Source), schemas, func(k, _, _ []byte) error {
		differs = true
		open := records.Row(string(k)).Open
		for _, field := range slices.Sorted(maps.Keys(open)) {
			for _, a := range open[field].Listed() {
				partial[a.By] = cmp.Or(partial[a.By], [2]string{string(k), field})
			}
		}
		return nil
	})
	for i := 0; i < len(v.Made.Excluded) && differs; i++ {
		if x := &v.Made.Excluded[i]; len(x.Key) > 0 {
			tx := branch.TxID{Batch: x.Batch, Index: x.Index}
			partial[tx] = cmp.Or(partial[tx], [2]string{string(x.Key), x.Field})
		}
	}
	maps.DeleteFunc(partial, func(tx branch.TxID, _ [2]string) bool { return records.Status(tx).IsAbsent })
	return partial, cmp.Or(err, records.Err())
}
