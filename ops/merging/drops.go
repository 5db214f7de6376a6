package merging

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/merge/hold"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/migration"
	"aergo/table/value"
)

// The edition gets some drops wrong when they meet an earlier conflict, because it looks only at the rows and
// schemas that the sides show. Its rules are frozen, so the causes have to wait.

// checkDrops refuses a merge whose result loses a value with a column, has rows in a dropped table, or refers
// to rows that a drop has deleted.
func (v *Review) checkDrops(ctx context.Context) error {
	m, l := v.merge, v.Ledger
	sides := [...]branch.Block{m.plan.Target, m.plan.Source}
	for i, side := range sides {
		d := dropChecker{own: l.State(side), other: l.State(sides[1-i]), merged: l.State(v.After), mode: m.Mode}
		d.ledger, d.ownVerdicts, d.otherVerdicts = l, l.Verdicts(side), l.Verdicts(sides[1-i])
		d.bases = lists.Map(m.plan.Bases, l.State)
		for _, c := range m.corrections {
			d.migrated = append(d.migrated, c.drops...)
		}
		if err := d.check(ctx); err != nil {
			return err
		}
	}
	return nil
}

// A dropChecker compares the result of a merge with one of its sides.
type dropChecker struct {
	own, other, merged state.Tree
	bases              []state.Tree
	mode               object.Mode
	migrated           []tableField // see correction.drops

	ledger                     *branch.Ledger
	ownVerdicts, otherVerdicts branch.VerdictTree
}

// A mergedTable is the schema of a table on that side, on the other side, after the merge, and in its bases.
type mergedTable struct {
	id              string
	old, other, now openSchema
	bases           []openSchema
}

// lagsBehind reports whether that side lacks a column, or its drop although a base has that. It does while
// such a change waits there, or after it was discarded.
func (t mergedTable) lagsBehind(field string) bool {
	_, isDefined := t.old.Column(field)
	return !isDefined || slices.ContainsFunc(t.bases, func(base openSchema) bool { return base.hasLost(field) })
}

// An openSchema is a schema with its open cells.
type openSchema struct {
	table.StoredSchema
	open map[string]cellmerge.Cell
}

func readOpenSchema(ctx context.Context, tree state.Tree, k []byte) (openSchema, error) {
	row, err := conflicts.Row(ctx, tree, string(k))
	return openSchema{table.ReadStoredSchema(row.Fields), row.Open}, err
}

// hasLost reports whether a column is dropped, and no conflict can bring it back.
func (s openSchema) hasLost(field string) bool {
	c, _ := s.Column(field)
	return c.Dropped && s.open[table.DroppedPart.Field(field)] == nil
}

// lostColumns returns the columns for which hasLost is true. Some may lack a definition, if that waits or was
// discarded.
func (s openSchema) lostColumns() []string {
	ids := s.ColumnIDs()
	for field := range s.StoredSchema {
		part, id, ok := table.SplitPartField(field)
		if ok && part == table.DroppedPart {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return slices.DeleteFunc(slices.Compact(ids), func(id string) bool { return !s.hasLost(id) })
}

// isSettled reports whether a column and its table exist, and no conflict can drop them.
func (s openSchema) isSettled(field string) bool {
	c, exists := s.Column(field)
	return exists && !c.Dropped && !s.IsDropped() && s.open[table.DroppedPart.Field(field)] == nil && s.open[table.DroppedField] == nil
}

// refuse returns the error for a wrong drop. field is the part of the schema that is at stake, and rows are
// the other rows whose changes may be the cause.
func (t mergedTable) refuse(reason, field string, rows ...string) error {
	words := fmt.Sprintf("a drop meets an earlier conflict: table %s %s", cmp.Or(t.old.Name(), t.id), reason)
	fault := hold.Fault{Rows: append([]string{schemaRow(t.id)}, rows...), Fields: []string{field, table.DroppedField}, Words: words}
	fault.Field = field
	return blameFaults(fault)
}

// check checks the tables whose schemas differ between the sides. If this side has conflicts, it also checks
// the dropped columns of the others: both sides may show a drop that only this one still disputes.
func (d dropChecker) check(ctx context.Context) error {
	schemas := migration.SchemaSpan()
	hasConflicts, err := conflicts.AnyOpen(ctx, d.own)
	if err != nil {
		return err
	}
	err = state.DiffWithin(ctx, d.own, d.other, schemas, func(k, _, _ []byte) error {
		t, err := d.readTable(ctx, k)
		if err != nil {
			return err
		}
		return cmp.Or(d.checkRows(ctx, t), d.checkColumns(ctx, t), d.checkReferences(ctx, t))
	})
	if err != nil || !hasConflicts {
		return err
	}
	return d.own.Range(ctx, schemas.From, schemas.To, func(k, row []byte) error {
		shown := openSchema{StoredSchema: table.ReadStoredSchema(row)}
		if len(shown.lostColumns()) == 0 {
			return nil
		}
		t, err := d.readTable(ctx, k)
		if err != nil {
			return err
		}
		return d.checkColumns(ctx, t)
	})
}

func (d dropChecker) readTable(ctx context.Context, k []byte) (mergedTable, error) {
	trees := append([]state.Tree{d.own, d.other, d.merged}, d.bases...)
	all, err := lists.TryMap(trees, func(tree state.Tree) (openSchema, error) { return readOpenSchema(ctx, tree, k) })
	if err != nil {
		return mergedTable{}, err
	}
	_, id, _, _ := rowkey.Split(k)
	return mergedTable{id: id, old: all[0], other: all[1], now: all[2], bases: all[3:]}, nil
}

func (d dropChecker) checkRows(ctx context.Context, t mergedTable) error {
	if !t.now.IsDropped() || t.old.IsDropped() {
		return nil
	}
	prefix := rowkey.TablePrefix(t.id)
	rows, errMerged := d.merged.CountRange(ctx, prefix, rowkey.PrefixEnd(prefix))
	had, errOther := d.other.CountRange(ctx, prefix, rowkey.PrefixEnd(prefix)) // an earlier release may have left some
	if err := cmp.Or(errMerged, errOther); err != nil || rows <= had {
		return err
	}
	return t.refuse("would be dropped, and still have rows", table.DroppedField)
}

func (d dropChecker) checkColumns(ctx context.Context, t mergedTable) error {
	for _, field := range t.now.lostColumns() {
		if t.old.hasLost(field) || d.mayDiscard(t, field) {
			continue
		}
		was, isDefined := t.old.Column(field)
		if isDefined && !t.other.hasLost(field) { // the drop of its table waits, and so does what has kept the column
			return t.refuse("would lose column "+was.Name+", which neither side has given up", table.DroppedPart.Field(field))
		}
		hasValue, err := d.hasUnseenValue(ctx, t.id, field, t.old.open[table.DroppedPart.Field(field)] != nil)
		if err == nil && !hasValue {
			hasValue, err = d.hasUnseenWrite(ctx, t, field)
		}
		if err != nil {
			return err
		}
		if hasValue {
			return t.refuse("would lose column "+was.Name+", with a value that the other side has not seen", table.DroppedPart.Field(field))
		}
	}
	return nil
}

// mayDiscard reports whether the user's choice of a side accounts for the loss of a column. Taking the other
// side also applies drops that wait, but keeping the local side cannot cost a column that both sides have.
func (d dropChecker) mayDiscard(t mergedTable, field string) bool {
	isKeptByBoth := t.old.isSettled(field) && t.other.isSettled(field)
	return d.mode == object.ModeTheirs || d.mode == object.ModeOurs && !isKeptByBoth
}

// checkReferences finds a rule that is in conflict with the drop of the table that it refers to. Such a rule
// and the dropped rows are decided together, unless the table has been created again.
func (d dropChecker) checkReferences(ctx context.Context, t mergedTable) error {
	for _, field := range slices.Sorted(maps.Keys(t.now.open)) {
		parent := table.ReferencedTable(field, t.now.open[field].Shown())
		k, err := rowkey.Schema(parent)
		if parent == "" || err != nil {
			continue
		}
		isDisputed, hasDroppedRows := false, false
		isOfDrop := func(a cellmerge.Alternative) bool {
			isSameBatch := func(b cellmerge.Alternative) bool { return b.By.Batch == a.By.Batch }
			return a.Value == nil && slices.ContainsFunc(t.now.open[field].Listed(), isSameBatch)
		}
		err = conflicts.EachCell(ctx, d.merged, func(row, name string, cell cellmerge.Cell) {
			isDisputed = isDisputed || row == string(k) && name == table.DroppedField
			if name == cellmerge.Existence && strings.HasPrefix(row, string(rowkey.TablePrefix(parent))) {
				hasDroppedRows = hasDroppedRows || slices.ContainsFunc(cell, isOfDrop)
			}
		})
		if err != nil {
			return err
		}
		if hasDroppedRows && !isDisputed {
			return t.refuse("would refer to deleted rows of "+parent, field, string(k))
		}
	}
	return nil
}

// hasUnseenValue reports whether a field has a value that the other side does not know, in a hidden row or in
// a column whose drop is disputed.
func (d dropChecker) hasUnseenValue(ctx context.Context, tableID, field string, isDisputed bool) (bool, error) {
	rows, err := conflicts.OpenRows(ctx, d.own)
	if err != nil {
		return false, err
	}
	prefix := rowkey.TablePrefix(tableID)
	if isDisputed {
		err := state.DiffWithin(ctx, d.other, d.own, migration.RowSpan(tableID), func(k, _, _ []byte) error {
			rows = append(rows, string(k))
			return nil
		})
		if err != nil {
			return false, err
		}
	}

	for _, k := range rows {
		if !strings.HasPrefix(k, string(prefix)) {
			continue
		}
		trees := append([]state.Tree{d.own, d.merged, d.other}, d.bases...)
		versions, err := lists.TryMap(trees, func(tree state.Tree) (cellmerge.Row, error) { return conflicts.Row(ctx, tree, k) })
		if err != nil {
			return false, err
		}
		own, merged, v := versions[0], versions[1], versions[0].Cell(field).Shown()
		has := func(r cellmerge.Row) bool { return r.Cell(field).Has(v) }
		isOverlooked := isDisputed || own.IsHidden()
		if isOverlooked && v != nil && value.KindOf(v) != value.KindNull && has(merged) && !slices.ContainsFunc(versions[2:], has) {
			return true, nil
		}
	}
	return false, nil
}

// hasUnseenWrite reports whether a field has a value from a transaction that the other side has not applied.
// The edition looks for these only if both they and the drop are newer than the bases, and a change that has
// waited is older. A migration that has run again has seen the values of the side that lacks it.
func (d dropChecker) hasUnseenWrite(ctx context.Context, t mergedTable, field string) (bool, error) {
	txs, err := d.listUnseen(ctx, t.lagsBehind(field) && !slices.Contains(d.migrated, tableField{t.id, field}))
	if err != nil {
		return false, err
	}
	reader := explain.NewOperationReader(d.ledger)
	for _, tx := range txs {
		ops, _, err := reader.Read(ctx, exchange.TxID(tx))
		if err != nil {
			return false, err
		}
		for _, op := range ops {
			v := op.ValueOf(field)
			if op.Table != t.id || op.Code == table.Define || value.Absent(v) || value.KindOf(v) == value.KindNull {
				continue
			}
			row, err := conflicts.Row(ctx, d.merged, string(op.Key))
			if err != nil {
				return false, err
			}
			if row.Cell(field).Has(v) || op.Code.IsDelta() && row.Cell(field).Shown() != nil {
				return true, nil
			}
		}
	}
	return false, nil
}

// listUnseen returns the transactions that wait on the other side and not after the merge. If withNew is set,
// it adds those that only this side knows.
func (d dropChecker) listUnseen(ctx context.Context, withNew bool) ([]cellmerge.Tx, error) {
	before, errOther := conflicts.Statuses(ctx, d.other)
	after, errMerged := conflicts.Statuses(ctx, d.merged)
	if err := cmp.Or(errOther, errMerged); err != nil {
		return nil, err
	}
	txs := slices.SortedFunc(maps.Keys(before), cellmerge.Tx.Compare)
	txs = slices.DeleteFunc(txs, func(tx cellmerge.Tx) bool { return !before[tx].Waits() || after[tx].IsAbsent })
	if !withNew {
		return txs, nil
	}

	err := branch.EachMissing(ctx, d.otherVerdicts, d.ownVerdicts, func(e branch.BatchVerdicts) error {
		for _, run := range e.Runs {
			for i := range run.Count {
				tx := cellmerge.Tx{Batch: e.Batch, Index: run.First + i}
				if run.Verdict != object.VerdictDropped && !after[tx].IsAbsent {
					txs = append(txs, tx)
				}
			}
		}
		return nil
	})
	return txs, err
}

// checkReplayedDrops fails if a waiting drop has left rows in its table, which its author has not seen.
func (v *Review) checkReplayedDrops(ctx context.Context) error {
	after := v.Ledger.State(v.After)
	schemas := migration.SchemaSpan()
	return state.DiffWithin(ctx, v.Ledger.State(v.Before), after, schemas, func(k, old, now []byte) error {
		was := table.ReadStoredSchema(old)
		if was.IsDropped() || !table.ReadStoredSchema(now).IsDropped() {
			return nil
		}
		_, id, _, _ := rowkey.Split(k)
		prefix := rowkey.TablePrefix(id)
		rows, err := after.CountRange(ctx, prefix, rowkey.PrefixEnd(prefix))
		if err != nil {
			return err
		}
		if rows == 0 {
			return nil
		}
		return hint.With(fmt.Errorf("%w: table %s would be dropped, and still have rows", edit.ErrRefused, cmp.Or(was.Name(), id)),
			"discard the drop with aergo resolve CHANGE --keep-local, and drop the table again")
	})
}
