package merging

import (
	"context"
	"maps"
	"slices"

	"aergo/branch/conflicts"
	"aergo/format/formats"
	"aergo/ops/filetext"
	"aergo/ops/importer"
	"aergo/repo/state"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/execution"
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

// dropsMembers reports whether the target (0) or the source (1) has dropped a column of a document.
func (f *fileMerge) dropsMembers(side int) bool { return len(f.listDrops(side)) > 0 }

// listDrops returns the fields of these columns.
func (f *fileMerge) listDrops(side int) (ids []string) {
	if formats.IsSeparated(f.file.Format) {
		return nil
	}
	past, row, heads := f.sides.History(), schemaRow(f.file.Table), [...]cellmerge.Block{f.sides.Target(), f.sides.Source()}
	base, now := past.Row(f.plan.Bases[0].ID, row).Fields, past.Row(heads[side], row).Fields
	for _, field := range fieldNames(now) {
		if part, id, _ := table.SplitPartField(field); part == table.DroppedPart && differIn(base, now, field) {
			ids = append(ids, id)
		}
	}
	return ids
}

// listRowsOfDrops returns the changed rows from which one side has dropped a member, while the other has
// changed the row or dropped the same. The ledger joins these, but the member may have been renamed.
func (f *fileMerge) listRowsOfDrops() []string {
	drops := [...][]string{f.listDrops(0), f.listDrops(1)}
	if len(drops[0])+len(drops[1]) == 0 {
		return nil
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(f.lines)), func(row string) bool {
		isShared := f.lines[row][0] != nil && f.lines[row][1] != nil
		return !slices.ContainsFunc(fieldNames(f.sides.History().Row(f.plan.Bases[0].ID, row).Fields), func(field string) bool {
			byUs, byThem := slices.Contains(drops[0], field), slices.Contains(drops[1], field)
			return byUs && byThem || isShared && (byUs || byThem)
		})
	})
}

// listIncomingDrops returns the source's transactions that take members from a row by dropping their columns.
// They wait with the row's other changes, which may put these values under new names.
func (f *fileMerge) listIncomingDrops(row string) (txs []cellmerge.Tx) {
	if !f.dropsMembers(1) {
		return nil
	}
	past := f.sides.History()
	fields := fieldNames(past.Row(f.sides.Target(), row).Fields)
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
// no such member left, since the disputed values then stand under other names.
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
		if _, isLive := schema.Column(c.Name); isUsed && !isLive {
			return nil, errUncorrectable
		}
		if disputed[c.Field()] == nil {
			continue
		}
		if isUsed || isOld || !f.texts[0].IsByLine {
			return nil, errUncorrectable
		}
		roweffect.AddField(&e, table.DroppedPart.Field(c.Field()), value.AppendBool(nil, true))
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
