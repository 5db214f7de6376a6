package merging

import (
	"context"
	"maps"
	"slices"
	"strings"

	"aergo/branch/conflicts"
	"aergo/format/formats"
	"aergo/merge/cellwise"
	"aergo/ops/filetext"
	"aergo/ops/importer"
	"aergo/repo/state"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/execution"
	"aergo/table/operation"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// A document has no header: its columns are the paths of its members. So renaming a section drops columns and
// adds others, and deleting the last member of a name drops its column, without any change of a row.
//
//	base:   db.host, db.pool
//	ours:   database.host, database.pool
//	theirs: db.host, db.pool = 9, db.user
//
// The merged text has database.pool = 9 and database.user. Before the table can take its rows, it must give
// up db.pool and get database.user.
//
// Nor does someone who deletes the last member of a name forbid it. If the other side gives such a member to
// another row, the column stays, and the rows of the first side lose their values in it.

// dropsMembers reports whether the target (0) or the source (1) has dropped a column of a document.
func (f *fileMerge) dropsMembers(side int) bool { return len(f.listDrops(side)) > 0 }

// listDrops returns the fields of these columns.
func (f *fileMerge) listDrops(side int) (ids []string) {
	if formats.IsSeparated(f.file.Format) {
		return nil
	}
	past, row, heads := f.sides.History(), schemaRow(f.file.Table), [...]cellmerge.Block{f.sides.Target(), f.sides.Source()}
	base, now := past.Row(f.plan.Bases[0].ID, row).Fields, past.Row(heads[side], row).Fields
	for _, field := range roweffect.FieldNames(now) {
		if part, id, _ := table.SplitPartField(field); part == table.DroppedPart && differIn(base, now, field) {
			ids = append(ids, id)
		}
	}
	return ids
}

// listRowsOfDrops returns the changed rows from which one side has dropped a member, while the other has
// dropped the same, added one, or changed the row like the first. The ledger joins these, but the member may
// have been renamed, or its whole section deleted.
func (f *fileMerge) listRowsOfDrops() []string {
	drops := [...][]string{f.listDrops(0), f.listDrops(1)}
	if len(drops[0])+len(drops[1]) == 0 {
		return nil
	}
	past := f.sides.History()
	return slices.DeleteFunc(slices.Sorted(maps.Keys(f.lines)), func(row string) bool {
		base := roweffect.FieldNames(past.Row(f.plan.Bases[0].ID, row).Fields)
		isNew := func(field string) bool { return !slices.Contains(base, field) }
		gainsMember := func(side cellmerge.Block) bool {
			return slices.ContainsFunc(roweffect.FieldNames(past.Row(side, row).Fields), isNew)
		}
		isShared := f.lines[row][0] != nil && f.lines[row][1] != nil
		weMeet, theyMeet := isShared || gainsMember(f.sides.Target()), isShared || gainsMember(f.sides.Source())
		return !slices.ContainsFunc(base, func(field string) bool {
			byUs, byThem := slices.Contains(drops[0], field), slices.Contains(drops[1], field)
			return byUs && (byThem || theyMeet) || byThem && weMeet
		})
	})
}

// isSavedDrop reports whether a column was dropped only because a saved file had no such member any more.
func (f *fileMerge) isSavedDrop(field string) bool {
	if f.savedDrops == nil {
		f.savedDrops = f.findSavedDrops()
	}
	return f.savedDrops[field]
}

func (f *fileMerge) findSavedDrops() map[string]bool {
	isSaved, schema := map[string]bool{}, map[string]bool{schemaRow(f.file.Table): true}
	target, source := f.sides.Target(), f.sides.Source()
	changes := slices.Concat(f.sides.ReadOnlyIn(target, source, schema), f.sides.ReadOnlyIn(source, target, schema))
	for _, field := range slices.Concat(f.listDrops(0), f.listDrops(1)) {
		drops := func(op operation.Op) bool {
			return schema[string(op.Key)] && op.ValueOf(table.DroppedPart.Field(field)) != nil
		}
		isByCommand := func(c *cellwise.Change) bool { return !c.Body.IsSaved() && slices.ContainsFunc(c.Ops, drops) }
		isSaved[field] = !slices.ContainsFunc(changes, isByCommand)
	}
	return isSaved
}

// keepRemovalsOfDropped returns the part of an effect that a saved file has made by dropping columns, or the
// zero Effect.
func (f *fileMerge) keepRemovalsOfDropped(e execution.Effect) execution.Effect {
	return withoutFields(e, func(c execution.FieldEffect) bool { return c.Value != nil || !f.isSavedDrop(c.Name) })
}

func withoutFields(e execution.Effect, isOther func(execution.FieldEffect) bool) execution.Effect {
	e.Fields = slices.DeleteFunc(slices.Clone(e.Fields), isOther)
	if len(e.Fields) == 0 {
		return execution.Effect{}
	}
	return e
}

// listIncomingDrops returns the source's transactions that take members from a row by dropping their columns.
// They wait with the row's other changes, which may put these values under new names.
func (f *fileMerge) listIncomingDrops(row string) (txs []cellmerge.Tx) {
	if !f.dropsMembers(1) {
		return nil
	}
	past := f.sides.History()
	fields := roweffect.FieldNames(past.Row(f.sides.Target(), row).Fields)
	for _, op := range past.Only(f.sides.Source(), f.sides.Target(), schemaRow(f.file.Table)) {
		part, id, _ := table.SplitPartField(op.Field)
		if part == table.DroppedPart && slices.Contains(fields, id) && !slices.Contains(txs, op.Tx) {
			txs = append(txs, op.Tx)
		}
	}
	return txs
}

// listDisputedDrops returns, by the field of its column, each drop that is in conflict.
func (f *fileMerge) listDisputedDrops(ctx context.Context, merged state.Tree) (map[string]cellmerge.Cell, error) {
	open, err := conflicts.Cells(ctx, merged, schemaRow(f.file.Table))
	drops := map[string]cellmerge.Cell{}
	for field, cell := range open {
		if part, id, ok := table.SplitPartField(field); ok && part == table.DroppedPart {
			drops[id] = cell
		}
	}
	return drops, err
}

// correctColumns gives the table the columns of the merged text. A disputed drop applies if git's merge has
// no such member left, since the disputed values then stand under other names. Otherwise the column stays.
func (f *fileMerge) correctColumns(ctx context.Context, merged state.Tree) ([][]execution.Effect, error) {
	if !f.dropsMembers(0) && !f.dropsMembers(1) {
		return nil, nil
	}
	shown, err := f.openTable(ctx, merged)
	if err != nil {
		return nil, asUncorrectable(err)
	}
	members, err := f.texts[0].ListMembers(ctx, f.file.Format, shown)
	if err != nil {
		return nil, asUncorrectable(err)
	}
	disputed, err := f.listDisputedDrops(ctx, merged)
	if err != nil {
		return nil, err
	}

	past, row := f.sides.History(), schemaRow(f.file.Table)
	isOld := past.Open(f.sides.Target(), row) != nil || past.Open(f.sides.Source(), row) != nil
	e, schema := execution.Effect{Key: []byte(row)}, shown.Schema
	for _, c := range slices.Concat(schema.Columns, schema.Dropped) {
		_, isUsed := members[c.Name]
		live, isLive := shown.Schema.Column(c.Name)
		isDisputed, dropped := disputed[c.Field()] != nil, table.DroppedPart.Field(c.Field())
		switch {
		case !isDisputed && (isLive || !isUsed):
			continue
		case !isDisputed || isOld || !f.texts[0].IsByLine:
			return nil, errUncorrectable
		case !isUsed:
			roweffect.AddField(&e, dropped, value.AppendBool(nil, true))
		case f.isSavedDrop(c.Field()) && (!isLive || live.Field() == c.Field()):
			roweffect.AddField(&e, dropped, nil)
			c.Dropped = false
			schema = schema.With(c)
		default:
			return nil, errUncorrectable
		}
	}
	for _, name := range slices.Sorted(maps.Keys(members)) {
		if _, isKnown := schema.Column(name); !isKnown {
			c := table.Column{Name: name, ID: schema.NewID(name), Type: members[name], Position: schema.Next(), Found: true}
			schema = schema.With(c)
			roweffect.AddField(&e, c.Cell().Name, c.Cell().Enc)
		}
	}
	if e.Fields == nil {
		return nil, nil
	}
	slices.SortFunc(e.Fields, func(a, b execution.FieldEffect) int { return strings.Compare(a.Name, b.Name) })
	return [][]execution.Effect{{e}}, nil
}

// checkNoLostMembers fails with ErrNoText if a text has a member whose column is dropped beyond dispute.
// Comparing its rows would overlook that.
func (f *fileMerge) checkNoLostMembers(ctx context.Context, merged state.Tree, text filetext.Text, shown *importer.Table) error {
	if !f.dropsMembers(0) && !f.dropsMembers(1) {
		return nil
	}
	disputed, err := f.listDisputedDrops(ctx, merged)
	if err != nil {
		return err
	}
	members, err := text.ListMembers(ctx, f.file.Format, shown)
	for _, c := range shown.Schema.Dropped {
		_, isUsed := members[c.Name]
		if _, isLive := shown.Schema.Column(c.Name); isUsed && !isLive && disputed[c.Field()] == nil {
			return filetext.ErrNoText
		}
	}
	return err
}

// asUncorrectable returns errUncorrectable in place of an error that says that a text is not to be had.
func asUncorrectable(err error) error {
	if filetext.IgnoreNoText(err) == nil {
		return errUncorrectable
	}
	return err
}
