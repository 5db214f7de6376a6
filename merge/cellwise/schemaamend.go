package cellwise

import (
	"cmp"
	"maps"
	"slices"

	"aergo/internal/lists"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/execution"
	"aergo/table/operation"
	"aergo/table/value"
)

// mergeSchemasByCell configures p.merge to merge schemas cell by cell. It does nothing before edition 3.
func (p *planner) mergeSchemasByCell() {
	if !p.rules.SchemaCells {
		return
	}
	p.ourSchemas = map[string]cellmerge.Row{}
	p.merge.IsIndivisible = func(row, field string) bool { return isSchemaKey(row) && !table.IsSchemaSet(field) }
	if p.allowsMisfits() {
		p.merge.Amend = p.amendRow
	}
}

func isSchemaKey(row string) bool { return key.Kind(row[0]) == key.KindSchema }

// allowsMisfits reports whether values are merged even if their columns are dropped or have changed type. A
// replay refuses such values, because a user has explicitly asked for it.
func (p *planner) allowsMisfits() bool { return p.rules.SchemaCells && !p.IsReplay }

// mayNeedMisfits reports whether a transaction on rows outside p.contested might write a value that does not
// fit the merged schema. The trial run of the merge ([trial]) then finds the transaction and adds its rows to
// p.contested, so that the merge computes the transaction's changes instead of running it.
func (p *planner) mayNeedMisfits() bool {
	for row := range p.contested {
		if isSchemaKey(row) {
			return p.allowsMisfits()
		}
	}
	return false
}

// amendRow implements cellmerge.Merge.Amend. It adjusts a merged row for the schema changes and schema
// conflicts that reviewSchemas has found.
func (p *planner) amendRow(row string, merged *cellmerge.RowResult) {
	kind, name, _, err := key.Split([]byte(row))
	if p.fail(err) {
		return
	}
	r := cmp.Or(p.reviews[name], &tableReview{})
	if kind == key.KindRow && merged.Open[cellmerge.Existence].HasRivals() {
		p.fillDefaultsOfRivals(merged, r) // the existence cell already holds the rivals
		return
	}
	if kind == key.KindRow {
		p.ignoreDefaults(row, merged, r)
		p.followTable(name, merged)
		p.openStaleReferences(r.references[row], merged)
		p.fillDefaults(merged, r)
		return
	}
	if merged.Fields == nil {
		return
	}

	p.keepShown(merged)
	for _, o := range r.objections {
		o.raise(merged, r)
	}
	for _, c := range r.clashes {
		c.raise(merged, r)
	}
	for _, c := range r.tableClashes {
		p.raiseTableClash(c, merged, r)
	}
	p.followReferencedTables(name, merged)
}

// keepShown makes each conflicting cell of a schema show the target's value, if a transaction of the target
// supports that value. Such a transaction may be only an [objection], which does not write the cell, so
// cellmerge would otherwise treat the target as uninvolved.
func (p *planner) keepShown(merged *cellmerge.RowResult) {
	for _, field := range slices.Sorted(maps.Keys(merged.Open)) {
		shown := merged.Ours.Cell(field).Shown()
		isOurs := func(a cellmerge.Alternative) bool {
			return value.Equal(a.Value, shown) && a.By != (cellmerge.Tx{}) && p.Has(p.ours.ID, a.By)
		}
		if cell := merged.Open[field]; slices.ContainsFunc(cell, isOurs) && !slices.Contains(merged.Forced, field) {
			merged.SetCell(field, cell.Showing(shown))
		}
	}
}

// raise records a conflict in a cell of the merged schema row. o is one side's change that clashes with the
// other side's value in that cell. The conflict is recorded only if the merged cell has that value.
func (o *objection) raise(merged *cellmerge.RowResult, r *tableReview) {
	var sides [2]cellmerge.Alternative
	sides[o.side].By, sides[1-o.side].By = o.by, o.against
	cell := merged.MergedCell(o.field())
	if o.part == "" {
		sides[1-o.side].Value = r.schemas[1-o.side][table.DroppedField]
		if cell.Has(sides[1-o.side].Value) {
			merged.Dispute(o.field(), sides)
		}
		return
	}

	base, isDefined := table.ReadStoredSchema(merged.Fields).Definition(o.id)
	for side := range sides {
		c, _ := r.schemas[side].Column(o.id)
		sides[side].Value = o.part.Value(base, c)
	}
	if !isDefined || o.part != table.DroppedPart && merged.Open[table.ColumnField(o.id)] != nil {
		return // the definition as a whole is in dispute
	}
	accepts := func(a cellmerge.Alternative) bool {
		c := o.part.Apply(base, a.Value)
		return c.Accepts(o.misfit)
	}
	if cell.Has(sides[1-o.side].Value) && (o.misfit == nil || !slices.ContainsFunc(cell, accepts)) {
		merged.Dispute(o.field(), sides)
	}
}

// raise records a conflict in the name of each of the two columns, if the merged schema row gives both the
// same name. Each side's alternative is the name that the column has on that side, or a substitute if the
// side does not have the column.
func (c nameClash) raise(merged *cellmerge.RowResult, r *tableReview) {
	schema := table.ReadStoredSchema(merged.Fields)
	for _, id := range c.ids {
		base, isDefined := schema.Definition(id)
		hasName := func(a cellmerge.Alternative) bool { return table.NamePart.Apply(base, a.Value).Name == c.name }
		isDropped := func(a cellmerge.Alternative) bool { return table.DroppedPart.Apply(base, a.Value).Dropped }
		if !isDefined || !slices.ContainsFunc(merged.MergedCell(table.NamePart.Field(id)), hasName) ||
			slices.ContainsFunc(merged.MergedCell(table.DroppedPart.Field(id)), isDropped) {
			return
		}
	}

	for _, id := range c.ids {
		base, _ := schema.Definition(id)
		var sides [2]cellmerge.Alternative
		for side := range sides {
			column, _ := r.schemas[side].Column(id)
			if column.Name == c.name && id != c.ids[side] {
				column.Name = table.SubstituteName(c.name)
			}
			sides[side] = cellmerge.Alternative{Value: table.NamePart.Value(base, column), By: c.by[side]}
		}
		merged.Dispute(table.NamePart.Field(id), sides)
	}
}

// mergedSchema returns the merged schema row of a table, if that row is among the rows that are merged cell
// by cell (p.contested). Otherwise it returns the target's schema row, whose open cells the merge does not
// change.
func (p *planner) mergedSchema(name string) cellmerge.Row {
	k, err := key.Schema(name)
	if p.fail(err) {
		return cellmerge.Row{}
	}
	if p.contested[string(k)] {
		return p.merge.Row(string(k)).Row
	}

	row, isKnown := p.ourSchemas[name]
	if !isKnown {
		row = p.Row(p.ours.ID, string(k))
		p.ourSchemas[name] = row
	}
	return row
}

// tableDispute is an open conflict about whether a table is dropped.
type tableDispute struct {
	cell cellmerge.Cell
	// dropper is a transaction on the side of the conflict that drops the table, and keeper is a transaction
	// on the side that keeps the table.
	dropper, keeper cellmerge.Tx
	// isDropped holds, by side, whether the side showed the table as dropped before the merge.
	isDropped [2]bool
}

// findTableDispute returns the conflict about whether a table is dropped, or nil if there is none after the
// merge.
func (p *planner) findTableDispute(name string) *tableDispute {
	cell := p.mergedSchema(name).Open[table.DroppedField]
	if cell == nil {
		return nil
	}

	d := &tableDispute{cell: cell}
	for _, a := range cell.Showing(nil) { // sorted independently of the merge's direction
		if a.Value == nil {
			d.keeper = cmp.Or(d.keeper, a.By)
		} else {
			d.dropper = cmp.Or(d.dropper, a.By)
		}
	}
	for side := range d.isDropped {
		_, d.isDropped[side] = table.Lookup(p.schemaRow(p.side(side), name), table.DroppedField)
	}
	return d
}

// followTable makes the existence of a row depend on the existence of its table, while there is a conflict
// about whether the table is dropped. Unlike dropping a column, dropping a table also deletes its rows. So
// these deletions become conflicts too, and so does the existence of rows that the dropping side has never
// had. Each side therefore keeps showing the rows that it showed before, and no row is lost.
func (p *planner) followTable(name string, merged *cellmerge.RowResult) {
	d := p.findTableDispute(name)
	if d == nil {
		return
	}

	cell := merged.MergedCell(cellmerge.Existence)
	isOtherDeletion := func(a cellmerge.Alternative) bool { return a.Value == nil && !d.cell.IsPartOfDrop(a.By) }
	if slices.ContainsFunc(cell, isOtherDeletion) {
		return
	}
	for side, row := range [2]cellmerge.Row{merged.Ours, merged.Theirs} {
		switch {
		case !d.isDropped[side] && row.Shown() != nil && !cell.Has(cellmerge.Present()):
			cell = cell.With(cellmerge.Alternative{Value: cellmerge.Present(), By: d.keeper})
		case d.isDropped[side] && row.Shown() == nil && !cell.Has(nil):
			cell = cell.With(cellmerge.Alternative{By: d.dropper})
		}
	}

	if cell.IsOpen() {
		d.bind(merged, cellmerge.Existence, cell, cellmerge.Present())
	}
}

// bind records a conflict in a cell that depends on a table whose drop is in conflict. The cell's value is
// the argument kept if the table exists, and absent if the table is dropped. Each side of the merge gets the
// value that matches whether it has dropped the table, so that choosing a side decides the table and the cell
// alike.
func (d *tableDispute) bind(merged *cellmerge.RowResult, field string, cell cellmerge.Cell, kept []byte) {
	valueIf := map[bool][]byte{false: kept, true: nil}
	merged.SetCell(field, cell)
	merged.Dispute(field, [2]cellmerge.Alternative{{Value: valueIf[d.isDropped[0]]}, {Value: valueIf[d.isDropped[1]]}})
	merged.SetCell(field, cell.Showing(valueIf[d.cell.Shown() != nil]))
}

// followReferencedTables records a conflict in each rule of a schema row that refers to a table whose drop is
// in dispute. Such a rule is in force only if that table exists.
func (p *planner) followReferencedTables(name string, merged *cellmerge.RowResult) {
	fields := slices.Concat(slices.Collect(maps.Keys(table.ReadStoredSchema(merged.Fields))), slices.Collect(maps.Keys(merged.Open)))
	slices.Sort(fields)
	for _, field := range slices.Compact(fields) {
		cell := merged.MergedCell(field)
		at := slices.IndexFunc(cell, func(a cellmerge.Alternative) bool { return table.ReferencedTable(field, a.Value) != "" })
		if at < 0 {
			continue
		}
		rule := cell[at].Value
		to := table.ReferencedTable(field, rule)
		if to == name {
			continue
		}

		d := p.findTableDispute(to)
		if d != nil {
			d.bind(merged, field, cell.With(cellmerge.Alternative{By: d.dropper}), rule)
		}
	}
}

// refreshDependents invalidates the merged rows that depend on the existence or name of a table, if the
// table's schema row has been merged again because one of its transactions has to wait.
func (p *planner) refreshDependents() {
	for _, name := range slices.Sorted(maps.Keys(p.reviews)) {
		r := p.reviews[name]
		if len(r.dependents) == 0 {
			continue
		}
		if merged := p.merge.Row(r.key); merged != r.merged {
			r.merged = merged
			p.merge.Invalidate(r.dependents)
		}
	}
}

// fillDefaults gives a row the defaults of the columns that were added by a side that does not have the row.
func (p *planner) fillDefaults(merged *cellmerge.RowResult, r *tableReview) {
	for side, row := range [2]cellmerge.Row{merged.Ours, merged.Theirs} {
		if row.Fields == nil {
			fillFields(merged, p.addedDefaults(r, side))
		}
	}
}

// fillDefaultsOfRivals is like fillDefaults for a key under which several rows were created independently. It
// gives each of these rows the column defaults that a side of the merge has added, unless that side has the
// transaction that created the row.
func (p *planner) fillDefaultsOfRivals(merged *cellmerge.RowResult, r *tableReview) {
	for side := range 2 {
		defaults := p.addedDefaults(r, side)
		if len(defaults) == 0 {
			continue
		}
		isNew := func(origin cellmerge.Tx) bool { return !p.Has(p.side(side).ID, origin) }
		if isNew(merged.Open[cellmerge.Existence][0].By) {
			fillFields(merged, defaults)
		}
		merged.FillListedRivals(isNew, defaults)
	}
}

// addedDefaults returns the defaults of the columns that only the given side had, and that the merge keeps.
func (p *planner) addedDefaults(r *tableReview, side int) []value.Field {
	return slices.DeleteFunc(slices.Clone(r.defaults[side]), func(d value.Field) bool {
		_, isAdded := table.Lookup(p.mergedSchema(r.name).Fields, table.ColumnField(d.Name))
		return !isAdded
	})
}

// fillFields sets each of the given fields in which the merged row has neither a value nor a conflict.
func fillFields(merged *cellmerge.RowResult, fields []value.Field) {
	for _, f := range fields {
		cell := merged.Cell(f.Name)
		if merged.Fields != nil && !cell.IsOpen() && cell.Shown() == nil {
			merged.SetCell(f.Name, cellmerge.Cell{{Value: f.Enc}})
		}
	}
}

// ignoreDefaults lets the deletion of a row win over a side that has only filled in the defaults of new
// columns. No user has edited such a row.
func (p *planner) ignoreDefaults(row string, merged *cellmerge.RowResult, r *tableReview) {
	cell := merged.Open[cellmerge.Existence]
	if cell == nil || merged.Ours.Open != nil || merged.Theirs.Open != nil {
		return
	}

	for side, own := range [2]cellmerge.Row{merged.Ours, merged.Theirs} {
		ownID, otherID := p.side(side).ID, p.side(1-side).ID
		if own.Fields == nil || len(r.defaults[side]) == 0 || p.Call(ownID, otherID, row) != (cellmerge.Tx{}) {
			continue
		}
		isEdit := func(op *cellmerge.CellOp) bool {
			isDefault := func(d value.Field) bool { return d.Name == op.Field && value.Equal(d.Enc, op.Value) }
			return op.Makes || op.Field != cellmerge.Existence && (op.Kind != cellmerge.Write || !slices.ContainsFunc(r.defaults[side], isDefault))
		}
		deletions := slices.DeleteFunc(slices.Clone(cell), func(a cellmerge.Alternative) bool { return a.Value != nil })
		if len(deletions) > 0 && !slices.ContainsFunc(p.Only(ownID, otherID, row), isEdit) {
			merged.SetCell(cellmerge.Existence, deletions)
		}
	}
}

// orderChoices sorts the effects that resolve a merge's conflicts into an order that the tables' rules allow:
// see [table.ChoiceStage].
func orderChoices(choices []execution.Effect) []execution.Effect {
	var stages [table.AddsRule + 1][]execution.Effect
	for _, e := range choices {
		if key.Kind(e.Key[0]) != key.KindSchema || len(e.Fields) == 0 {
			stages[table.ChangesRow] = append(stages[table.ChangesRow], e)
			continue
		}
		for _, f := range e.Fields {
			stage := table.StageOfChoice(f.Name, nilIfAbsent(f.Value))
			stages[stage] = append(stages[stage], execution.Effect{Key: e.Key, Ensure: true, Fields: []execution.FieldEffect{f}})
		}
	}
	return slices.Concat(stages[:]...)
}

// droppedTables returns the tables that a transaction marks as dropped. Editions before 3 never apply such a
// mark.
func droppedTables(ops []operation.Op) (names map[string]bool) {
	isMark := func(f operation.Arg) bool { return f.Name == table.DroppedField && !value.Absent(f.Value) }
	for _, op := range ops {
		if op.Code != operation.Define || !slices.ContainsFunc(op.Fields, isMark) {
			continue
		}
		lists.Put(&names, op.Table, true)
	}
	return names
}
