package merging

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/contract/rule"
	"aergo/format"
	"aergo/merge"
	"aergo/merge/hold"
	"aergo/ops/edit"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/execution"
	"aergo/table/largevalue"
	"aergo/table/migration"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// All empty cells of a file's table are null (see table.Schema.OfFile), but the edition compares their three
// stored forms. So it sees a change, or a difference, where people see none:
//
//	base: note=""    ours: note=null, for a new rule    theirs: note=ripe
//
// The merge's signer ends such a conflict in the same block, with the result that equal forms would have had.

// storedSides holds a stored row on the two sides of a merge, and at its base.
type storedSides struct {
	schema             *table.Schema
	base, ours, theirs []byte
	hasBase            bool // there is exactly one merge base
}

// settleEmptyCells ends the conflicts that the merge has opened only because of the forms of empty cells.
func (m *job) settleEmptyCells(ctx context.Context, d *merge.Draft) error {
	if m.takesOneBlock() || m.Imported != (object.Imported{}) || len(d.Excluded()) == 0 && !m.choosesSide() {
		return nil
	}
	records, err := conflicts.Open(ctx, d.State())
	if err != nil {
		return err
	}
	schemas := query.Snapshot{Ledger: edit.WithWriter(m.ledger, m.writer), Tree: d.State()}.Schemas(ctx)
	past, doubtful := d.Sides.History(), map[string]bool{}
	isEmpty := func(a cellmerge.Alternative) bool { return format.IsEmpty(a.Value) }
	for _, c := range d.Sides.ListOpenCells() { // the other conflicts are real, so their rows need not be read
		if c.Field == cellmerge.Existence || slices.ContainsFunc(c.Cell, isEmpty) {
			doubtful[c.Row] = true
		}
	}

	var effects []execution.Effect
	for _, row := range slices.Sorted(maps.Keys(doubtful)) {
		id, isRow := tableOfRow(row)
		if !isRow || m.failures[row] > 0 || past.Open(d.Sides.Target(), row) != nil || past.Open(d.Sides.Source(), row) != nil {
			continue
		}
		schema, err := schemas.Shown(id)
		if err != nil {
			return err
		}
		open := records.Row(row).Open
		if m.choosesSide() { // the side is chosen only for real conflicts
			open = d.Sides.OpenCells(row)
		}
		if open == nil || !schema.HasCells() {
			continue
		}
		v := storedSides{schema: schema, ours: past.Row(d.Sides.Target(), row).Fields, theirs: past.Row(d.Sides.Source(), row).Fields}
		if len(m.plan.Bases) == 1 && past.Open(m.plan.Bases[0].ID, row) == nil {
			v.base, v.hasBase = past.Row(m.plan.Bases[0].ID, row).Fields, true
		}
		if e, ok := v.settle(row, open); ok {
			effects = append(effects, e)
		}
	}
	if err := cmp.Or(records.Err(), d.Sides.Err()); err != nil {
		return err
	}
	return m.writeSettled(ctx, d, effects, "Merge empty cells as null")
}

// settle returns the effect that ends those conflicts of a row which come from the forms of its empty cells.
func (v *storedSides) settle(row string, open map[string]cellmerge.Cell) (e execution.Effect, ok bool) {
	if open[cellmerge.Existence] != nil {
		switch {
		case v.ours == nil:
			return replaceRow(row, nil), v.differInFormOnly(v.base, v.theirs)
		case v.theirs == nil:
			return replaceRow(row, nil), v.differInFormOnly(v.base, v.ours)
		}
		return replaceRow(row, bytes.Clone(v.ours)), v.differInFormOnly(v.ours, v.theirs)
	}

	e = execution.Effect{Key: []byte(row), Ensure: true}
	for _, field := range slices.Sorted(maps.Keys(open)) {
		if result, ok := v.settleCell(field, open[field]); ok {
			roweffect.AddField(&e, field, bytes.Clone(result))
		}
	}
	return e, e.Fields != nil
}

func (v *storedSides) settleCell(field string, open cellmerge.Cell) (result []byte, ok bool) {
	ours, theirs := roweffect.Value(v.ours, field), roweffect.Value(v.theirs, field)
	isOther := func(a cellmerge.Alternative) bool {
		return !value.Equal(a.Value, ours) && !value.Equal(a.Value, theirs)
	}
	if !v.schema.IsCell(field) || slices.ContainsFunc(open, isOther) {
		return nil, false
	}

	wasEmpty := v.hasBase && v.base != nil && format.IsEmpty(roweffect.Value(v.base, field))
	switch {
	case format.IsEmpty(ours) && format.IsEmpty(theirs):
		return value.AppendNull(nil), true
	case format.IsEmpty(ours):
		return theirs, wasEmpty
	}
	return ours, wasEmpty && format.IsEmpty(theirs)
}

// differInFormOnly reports whether two rows differ in the forms of their empty cells, and in nothing else.
func (v *storedSides) differInFormOnly(a, b []byte) bool {
	return a != nil && b != nil && !cellmerge.SameFields(a, b) && cellmerge.SameFields(v.schema.Show(a), v.schema.Show(b))
}

// checkEmptyTexts makes a change wait if the merge passes a rule only because of an empty text, which an
// earlier release has stored for an empty cell.
func (v *Review) checkEmptyTexts(ctx context.Context) error {
	merged := query.Snapshot{Ledger: v.Ledger, Tree: v.Ledger.State(v.After)}
	schemas, span := merged.Schemas(ctx), migration.SchemaSpan()
	var faults []hold.Fault
	err := merged.Tree.Range(ctx, span.From, span.To, func(k, row []byte) error {
		if !bytes.Contains(row, []byte(table.RuleField(""))) { // much faster than parsing
			return nil
		}
		_, id, _, err := key.Split(k)
		if err != nil {
			return err
		}
		schema, err := schemas.Shown(id)
		if errors.As(err, new(*table.SchemaError)) { // aergo fsck reports it
			return nil
		}
		if err != nil {
			return err
		}
		if rules := rule.Of(id, schema); rules != nil && schema.HasCells() {
			found, err := v.findBrokenRules(ctx, id, schema, rules)
			faults = append(faults, found...)
			return err
		}
		return nil
	})
	if err != nil {
		return err
	}
	return blameFaults(faults...)
}

// findBrokenRules returns a fault for each row in which an empty text is new to a side that has the rules.
func (v *Review) findBrokenRules(ctx context.Context, id string, schema *table.Schema, rules *rule.Set) (faults []hold.Fault, _ error) {
	own, err := readSchema(ctx, v.Ledger.State(v.Before), id)
	if err != nil {
		return nil, err
	}
	if own == nil { // the whole table arrives as it is
		return nil, nil
	}
	sides := []branch.Block{v.Before}
	isSame := func(a, b value.Field) bool { return bytes.Equal(a.Enc, b.Enc) }
	if !slices.EqualFunc(own.Rules, schema.Rules, isSame) {
		sides = append(sides, v.merge.plan.Source)
	}

	prefix, rows := key.TablePrefix(id), migration.RowSpan(id)
	for i, side := range sides {
		err := state.DiffWithin(ctx, v.Ledger.State(side), v.Ledger.State(v.After), rows, func(k, was, is []byte) error {
			shown, isNew := clearNewTexts(schema, was, is)
			if !isNew || rules.Admits(k[len(prefix):], shown) {
				return nil
			}
			cause := [...]string{string(k), schemaRow(id)}[i]
			faults = append(faults, hold.Fault{Rows: []string{cause}, Reason: object.ReasonRule, Words: id + ": an empty cell breaks a rule"})
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return faults, nil
}

// clearNewTexts returns a stored row with null for the empty texts in its cells that it did not have before.
func clearNewTexts(schema *table.Schema, was, is []byte) (row []byte, hasAny bool) {
	fields := table.FieldList(is)
	for i, f := range fields {
		if value.IsEmptyText(f.Enc) && schema.IsCell(f.Name) && !value.IsEmptyText(roweffect.Value(was, f.Name)) {
			fields[i].Enc, hasAny = value.AppendNull(nil), true
		}
	}
	if !hasAny {
		return is, false
	}
	return largevalue.AppendInputRow(nil, fields), true
}
