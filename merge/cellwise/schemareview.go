package cellwise

import (
	"bytes"
	"cmp"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/ancestry"
	"aergo/internal/lists"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/migration"
	"aergo/table/value"
)

// From edition 3 on, each attribute of a column is a cell (table/parts.go), so two changes of the same
// attribute conflict like any two writes. This file finds the conflicts between different cells, and
// schemaamend.go turns them into open cells. docs/spec/merge-rules.md specifies both.
//
// Work on a column or table that the other side has dropped is an objection to the drop. It counts as a write
// of the value "not dropped", by the transaction that did the work:
//
//	ours:   t1: define dropped.phone=true
//	theirs: t2: put ada phone=555
//	merged: dropped.phone shows true (t1) and lists absent (t2); ada has phone=555, which the drop hides
//
// The invariant is that a drop is never in force beside work that its author has not seen, unless its cell is
// open. A merge needs to look only at work that one side has and the other lacks: if a side has both the drop
// and the work, its cell is open already or was decided, and cellmerge carries that along. The same holds for
// a new type and the values that do not fit it.

// tableReview holds the merge's findings about a table whose schema differs between the sides. Arrays are
// indexed by side: 0 for ours, 1 for theirs.
type tableReview struct {
	name, key string
	schemas   [2]table.StoredSchema
	// defaults holds, for each side, the defaults of the columns that only that side has.
	defaults   [2][]value.Field
	objections []*objection
	clashes    []nameClash
	// tableClashes lists the names that the two sides of the merge use for different tables. Each such clash
	// may cause a conflict about this table's name.
	tableClashes []*tableClash
	// references holds the foreign key values in the table's rows whose referenced row may have been replaced
	// by a different row with the same key. It is indexed by referring row.
	references map[string][]*reference
	// dependents lists the rows whose merge depends on the table's existence or name. The field merged holds
	// the merged schema row of the table, as it was when these rows were last merged.
	dependents []string
	merged     *cellmerge.RowResult
}

// objection is a change by one side that conflicts with the other side's value in a cell of the schema, such
// as an edit of a column that the other side has dropped.
type objection struct {
	side int
	// part and id identify the conflicting cell of the schema, by an attribute and a column's ID. Both are
	// empty if the conflict is about the table's existence.
	part table.Part
	id   string
	// by is the transaction whose change conflicts with the other side's value, and against is the
	// transaction that wrote that value. by is zero until such a change has been found.
	by, against cellmerge.Tx
	misfit      []byte // a value that the other side's type does not accept

	rows, fields []string // table rows and schema fields that may hold conflicting work
}

func (o *objection) field() string { return cmp.Or(o.part.Field(o.id), table.DroppedField) }

// nameClash is a name that the two sides have given to different columns.
type nameClash struct {
	name string
	ids  [2]string
	by   [2]cellmerge.Tx
}

func (p *planner) side(number int) *blockView { return [2]*blockView{p.ours, p.theirs}[number] }

// reviewSchemas compares the two sides' schemas, and fills p.reviews with an entry for each table whose
// schemas differ. Rows that have to be adjusted for the schema changes are marked to be merged cell by cell.
// It also finds the other conflicts that no single cell shows; see tablenames.go and references.go.
func (p *planner) reviewSchemas() {
	p.reviews = map[string]*tableReview{}
	var reviews []*tableReview
	p.fail(state.DiffWithin(p.ctx, p.ours.state, p.theirs.state, migration.SchemaSpan(), func(k, ours, theirs []byte) error {
		_, name, _, err := key.Split(k)
		r := &tableReview{name: name, key: string(k)}
		r.schemas = [2]table.StoredSchema{table.ReadStoredSchema(bytes.Clone(ours)), table.ReadStoredSchema(bytes.Clone(theirs))}
		p.reviews[name] = r
		reviews = append(reviews, r)
		return err
	}))

	wanted := map[string]bool{}
	for _, r := range reviews {
		wanted[r.key] = true
		mayBeNew := func(side int, fields ...string) bool { return p.mayBeNew(r, side, fields...) }
		for side := range 2 {
			r.listPossibleObjections(p.ledger.Runtime, side, mayBeNew)
			if p.rules.NotedFills {
				r.defaults[side] = migration.NewFills(r.schemas[side], r.schemas[1-side])
			} else {
				r.defaults[side] = newDefaults(r.schemas[side], r.schemas[1-side])
			}
		}
		for side := range 2 {
			p.examineRows(r, side, wanted)
		}
	}

	claims := p.listNameClaims(reviews, wanted)
	references := p.listReferences(wanted)

	p.setWantedRows(wanted)
	for _, r := range reviews {
		for _, o := range r.objections {
			p.findObjector(r, o)
		}
	}
	for _, r := range reviews {
		p.objectForParents(r)
	}
	for _, r := range reviews {
		r.objections = slices.DeleteFunc(r.objections, func(o *objection) bool { return o.by == cellmerge.Tx{} })
		p.findNameClashes(r)
		p.contestReviewed(r)
	}
	p.findTableClashes(claims)
	p.findStaleReferences(references)
}

// listPossibleObjections finds possible schema conflicts: each drop and each type change on the opposite side
// of the merge that may conflict with a change on the given side. It adds an [objection] for each. The given
// side's conflicting transaction is looked up later. mayBeNew reports whether a side may have changed fields.
func (r *tableReview) listPossibleObjections(runtime branch.Runtime, side int, mayBeNew func(side int, fields ...string) bool) {
	own, other := r.schemas[side], r.schemas[1-side]
	if other.IsDropped() && !own.IsDropped() && mayBeNew(1-side, table.DroppedField) {
		r.objections = append(r.objections, &objection{side: side, fields: differingFields(own, other)})
	}

	for _, id := range other.ColumnIDs() {
		ownColumn, isDeclared := own.Column(id)
		otherColumn, _ := other.Column(id)
		if ownColumn.Dropped || own.IsDropped() || !isDeclared && !takesAnyField(own) {
			continue
		}
		if otherColumn.Dropped && mayBeNew(1-side, table.DroppedPart.Field(id), table.ColumnField(id)) {
			r.objections = append(r.objections, &objection{side: side, part: table.DroppedPart, id: id, fields: r.fieldsUsing(runtime, side, id)})
		}
		if table.TypePart.Differs(ownColumn, otherColumn) && mayBeNew(1-side, table.TypePart.Field(id), table.ColumnField(id)) {
			r.objections = append(r.objections, &objection{side: side, part: table.TypePart, id: id})
		}

		// A transaction of an earlier edition changes the column's whole definition. If the other side has
		// set the same attribute in a field of its own ([table.Part]), that field would override the change.
		myBase, _ := own.Definition(id)
		theirBase, _ := other.Definition(id)
		for _, part := range []table.Part{table.NamePart, table.TypePart} {
			isOverridden := other[part.Field(id)] != nil && own[part.Field(id)] == nil
			if isDeclared && isOverridden && part.Differs(myBase, theirBase) && part.Differs(ownColumn, otherColumn) {
				r.objections = append(r.objections, &objection{side: side, part: part, id: id, fields: []string{table.ColumnField(id)}})
			}
		}
	}
}

// takesAnyField reports whether rows may have fields that the schema does not declare.
func takesAnyField(s table.StoredSchema) bool {
	return !slices.ContainsFunc(s.ColumnIDs(), func(id string) bool {
		c, _ := s.Column(id)
		return !c.Open && !c.Dropped
	})
}

// mayBeNew reports whether a side may have changed any of the given schema fields, or resolved a conflict in
// them, since the merge bases. If it has not, the merge takes the other side's values, and these fields
// cannot cause a conflict.
func (p *planner) mayBeNew(r *tableReview, side int, fields ...string) bool {
	now := p.Row(p.side(side).ID, r.key)
	for _, base := range p.common {
		was := p.Row(base.ID, r.key)
		for _, field := range fields {
			if now.Open[field] != nil || was.Open[field] != nil || !value.Same(was.Cell(field).Shown(), now.Cell(field).Shown()) {
				return true
			}
		}
	}
	return len(p.common) == 0
}

// differingFields returns the sorted names of the fields in the schema own that have a different value in the
// schema other.
func differingFields(own, other table.StoredSchema) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(own)), func(field string) bool { return value.Same(own[field], other[field]) })
}

// fieldsUsing returns the schema fields that define or use the column with the given ID, and that differ
// between the given side of the merge and the other side. A difference in the column's position does not
// count, since reordering a table's columns changes the position of every column.
func (r *tableReview) fieldsUsing(runtime branch.Runtime, side int, id string) []string {
	own, other := r.schemas[side], r.schemas[1-side]
	mine, _ := own.Column(id)
	theirs, isDeclared := other.Column(id)
	return slices.DeleteFunc(differingFields(own, other), func(field string) bool {
		ruleID, isRule := table.RuleID(field)
		switch {
		case isRule:
			return !slices.Contains(runtime.RuleColumns(value.Field{Name: ruleID, Enc: own[field]}), id)
		case field == table.KeyField || table.IsIndexField(field):
			isColumn := func(e []byte) bool { return value.Same(e, value.AppendText(nil, id)) }
			return !slices.ContainsFunc(slices.Collect(value.Elements(own[field])), isColumn)
		case field == table.ColumnField(id):
			return isDeclared && !table.NamePart.Differs(mine, theirs) && !table.TypePart.Differs(mine, theirs)
		}
		part, of, _ := table.SplitPartField(field)
		return of != id || part != table.NamePart && part != table.TypePart && part != table.CounterPart
	})
}

// newDefaults returns the default values of the columns that exist in the schema own, and have never existed
// in the other schema.
func newDefaults(own, other table.StoredSchema) (defaults []value.Field) {
	for _, field := range differingFields(own, other) {
		d, isDefault := table.DefaultValue(field, own[field])
		c, isDeclared := own.Column(d.Name)
		if isDefault && isDeclared && !c.Dropped && !own.IsDropped() && other[table.ColumnField(d.Name)] == nil {
			defaults = append(defaults, d)
		}
	}
	return defaults
}

// examineRows scans the rows that one side has changed. To each [objection] of that side, it adds the rows
// whose changes may conflict with the other side's schema, and it also adds these rows to wanted. If the
// other side has added default values, it marks the new rows that lack them for merging cell by cell
// (p.contested).
func (p *planner) examineRows(r *tableReview, side int, wanted map[string]bool) {
	defaults := r.defaults[1-side]
	if len(defaults) == 0 && !slices.ContainsFunc(r.objections, func(o *objection) bool { return o.side == side }) {
		return
	}

	for rows := range slices.Chunk(p.changedRows(r.name, side), windowOperations) {
		keys := lists.Map(rows, func(row string) []byte { return []byte(row) })
		own, other := p.valuesAt(p.side(side).state, keys), p.valuesAt(p.side(1-side).state, keys)
		for i := 0; i < len(rows) && p.err == nil; i++ {
			row := rows[i]
			if own[i] != nil && len(defaults) > 0 && (other[i] == nil || p.contested[row]) { // the other side's row may be a rival
				p.contested[row], p.contested[r.key] = true, true
			}
			for _, o := range r.objections {
				if o.side == side && o.isWork(r, own[i], other[i]) {
					o.rows, wanted[row] = append(o.rows, row), true
				}
			}
		}
	}
}

// isWork reports whether a row holds data that a schema change by the other side of the merge would lose. The
// argument own is the row on the side that did not make the change, and other is the same row on the side
// that did.
func (o *objection) isWork(r *tableReview, own, other []byte) bool {
	if o.part == "" {
		return own != nil
	}
	v, has := table.Lookup(own, o.id)
	known, _ := table.Lookup(other, o.id)
	if !has || value.KindOf(v) == value.KindNull || value.Equal(v, known) {
		return false
	}
	c, _ := r.schemas[1-o.side].Column(o.id)
	return o.part == table.DroppedPart || o.fields == nil && !c.Accepts(v)
}

// changedRows returns the sorted rows of a table that a side may have changed without the other side's
// knowledge: rows that differ from a merge base, and rows of transactions that wait on the other side.
func (p *planner) changedRows(name string, side int) []string {
	own, other := p.side(side), p.side(1-side)
	var rows []string
	for _, base := range p.common {
		rows = append(rows, p.differingRows(name, p.view(base.ID), own)...)
	}
	if len(p.common) == 0 {
		rows = p.differingRows(name, other, own)
	}

	for _, tx := range sortedTxs(p.allStatuses(other)) {
		if !p.status(other, tx).Waits() || !p.Has(own.ID, tx) {
			continue
		}
		ops, _ := p.operations(tx)
		for _, op := range ops {
			if op.Table == name && key.Kind(op.Key[0]) == key.KindRow {
				rows = append(rows, string(op.Key))
			}
		}
	}
	slices.Sort(rows)
	return slices.Compact(rows)
}

// differingRows returns the rows of a table that differ between two blocks.
func (p *planner) differingRows(name string, a, b *blockView) (rows []string) {
	p.fail(state.DiffWithin(p.ctx, a.state, b.state, migration.RowSpan(name), func(k, _, _ []byte) error {
		rows = append(rows, string(k))
		return nil
	}))
	return rows
}

// findObjector finds the transaction that stands in the way of a schema change, and stores it in o.by. That
// is a transaction that only the side o.side of the merge has, and that has written one of the fields or rows
// listed in o.
func (p *planner) findObjector(r *tableReview, o *objection) {
	own, other := p.side(o.side), p.side(1-o.side)
	o.by = p.lastWriter(o.side, r.key, o.fields...)
	for i := 0; i < len(o.rows) && o.by == (cellmerge.Tx{}); i++ {
		row := o.rows[i]
		o.by = p.lastWriter(o.side, row, o.id) // for a table, o.id is the row's existence, which every edit writes
		if o.by == (cellmerge.Tx{}) && p.differsFromBases(own, row, o.id) {
			o.by = p.Call(own.ID, other.ID, row)
		}
		if o.part == table.TypePart {
			o.misfit, _ = table.Lookup(p.shownRow(own, row), o.id)
		}
	}

	if o.part == "" {
		for _, name := range slices.Sorted(maps.Keys(p.reviews)) {
			from := p.reviews[name]
			o.by = cmp.Or(p.lastWriter(o.side, from.key, from.newReferences(o.side, r.name)...), o.by)
		}
	}
	o.against = p.lastWriter(1-o.side, r.key, o.field(), table.ColumnField(o.id))
}

// objectForParents handles a table that one side has dropped and the other side has changed. It extends that
// conflict (an [objection]) to the dropped tables that this table refers to, directly or indirectly. The
// table cannot be restored without these parent tables.
func (p *planner) objectForParents(r *tableReview) {
	for side := range 2 {
		own := r.findDropObjection(side)
		if own == nil || own.by == (cellmerge.Tx{}) {
			continue
		}
		for _, name := range r.listParents(side) {
			parent := p.reviews[name]
			o := parent.findDropObjection(side)
			if o != nil && o.by == (cellmerge.Tx{}) {
				o.by = own.by
				p.objectForParents(parent)
			}
		}
	}
}

// findDropObjection returns the given side's [objection] to dropping the table, or nil if there is none. r
// may be nil.
func (r *tableReview) findDropObjection(side int) *objection {
	if r == nil {
		return nil
	}
	return lists.First(r.objections, func(o *objection) bool { return o.side == side && o.part == "" })
}

// listParents returns the IDs of the other tables that a side's schema refers to, ascending.
func (r *tableReview) listParents(side int) (names []string) {
	for field, v := range r.schemas[side] {
		to := table.ReferencedTable(field, v)
		if to != "" && to != r.name {
			names = append(names, to)
		}
	}
	slices.Sort(names)
	return names
}

// differsFromBases reports whether a field of a row has a value at b that it has in no merge base. The empty
// field stands for the whole row.
func (p *planner) differsFromBases(b *blockView, row, field string) bool {
	valueAt := func(b *blockView) []byte {
		if field == cellmerge.Existence {
			return p.shownRow(b, row)
		}
		v, _ := table.Lookup(p.shownRow(b, row), field)
		return v
	}
	return !slices.ContainsFunc(p.common, func(base ancestry.Block) bool { return bytes.Equal(valueAt(p.view(base.ID)), valueAt(b)) })
}

// lastWriter returns the last transaction that has changed any of the given fields of a row. It considers
// only transactions that the given side has, and that the other side lacks and has not given up. It returns
// the zero Tx if there is none.
func (p *planner) lastWriter(side int, row string, fields ...string) cellmerge.Tx {
	if len(fields) == 0 {
		return cellmerge.Tx{}
	}
	own, other := p.side(side), p.side(1-side)
	var last cellmerge.CellOp
	for _, op := range p.Only(own.ID, other.ID, row) {
		if slices.Contains(fields, op.Field) && p.status(other, op.Tx).Said != cellmerge.GivenUp && op.Place.Compare(last.Place) > 0 {
			last = *op
		}
	}
	return last.Tx
}

// newReferences returns the fields of the given side's schema row that declare a foreign key to the table
// named by the argument to. It leaves out the fields that are the same in the other side's schema row.
func (r *tableReview) newReferences(side int, to string) []string {
	own := r.schemas[side]
	return slices.DeleteFunc(differingFields(own, r.schemas[1-side]), func(field string) bool {
		return r.name == to || own.IsDropped() || table.ReferencedTable(field, own[field]) != to
	})
}

// findNameClashes fills r.clashes with the names that the two sides have given to different columns.
func (p *planner) findNameClashes(r *tableReview) {
	ours, theirs := columnsByName(r.schemas[0]), columnsByName(r.schemas[1])
	for _, name := range slices.Sorted(maps.Keys(ours)) {
		if len(ours[name]) != 1 || len(theirs[name]) != 1 || ours[name][0] == theirs[name][0] {
			continue
		}
		c := nameClash{name: name, ids: [2]string{ours[name][0], theirs[name][0]}}
		for side, id := range c.ids {
			c.by[side] = p.lastWriter(side, r.key, table.NamePart.Field(id), table.ColumnField(id))
		}
		if !slices.Contains(c.by[:], cellmerge.Tx{}) {
			r.clashes = append(r.clashes, c)
		}
	}
}

// columnsByName returns the IDs of the columns that are not dropped, by name.
func columnsByName(s table.StoredSchema) map[string][]string {
	ids := map[string][]string{}
	for _, id := range s.ColumnIDs() {
		if c, _ := s.Column(id); !c.Dropped {
			ids[c.Name] = append(ids[c.Name], id)
		}
	}
	return ids
}

// contestReviewed adds the schema row of r's table to p.contested. It does so if r holds objections or
// clashes, or if the merge brings a drop of the table or a part of it, which a rule may refuse. If the two
// sides may be in conflict about dropping the table, it also adds the rows that depend on the table.
func (p *planner) contestReviewed(r *tableReview) {
	changesDrop := func(own, other table.StoredSchema) bool {
		return slices.ContainsFunc(differingFields(own, other), table.IsDropField)
	}
	isDropBrought := p.findRow(r.key) != nil && (changesDrop(r.schemas[0], r.schemas[1]) || changesDrop(r.schemas[1], r.schemas[0]))
	if len(r.objections)+len(r.clashes) > 0 || isDropBrought {
		p.contested[r.key] = true
	}

	isOpen := p.Open(p.ours.ID, r.key)[table.DroppedField] != nil || p.Open(p.theirs.ID, r.key)[table.DroppedField] != nil
	isObjected := slices.ContainsFunc(r.objections, func(o *objection) bool { return o.part == "" })
	if r.schemas[0].IsDropped() == r.schemas[1].IsDropped() || !isOpen && !isObjected && !p.isDecidedTwice(r) {
		return
	}

	r.dependents = p.differingRows(r.name, p.ours, p.theirs)
	for _, name := range slices.Sorted(maps.Keys(p.reviews)) {
		from := p.reviews[name]
		isDroppedOnce := from.schemas[0].IsDropped() != from.schemas[1].IsDropped()
		if len(from.newReferences(0, r.name))+len(from.newReferences(1, r.name)) > 0 ||
			isDroppedOnce && slices.Contains(slices.Concat(from.listParents(0), from.listParents(1)), r.name) {
			r.dependents = append(r.dependents, from.key)
		}
	}
	p.contested[r.key] = true
	for _, row := range r.dependents {
		p.contested[row] = true
	}
}

// isDecidedTwice reports whether both sides of the merge have written the schema field that says whether the
// table is dropped.
func (p *planner) isDecidedTwice(r *tableReview) bool {
	return p.lastWriter(0, r.key, table.DroppedField) != cellmerge.Tx{} && p.lastWriter(1, r.key, table.DroppedField) != cellmerge.Tx{}
}
