package merging

import (
	"bytes"
	"slices"
	"strings"

	"aergo/format"
	"aergo/merge/lineage"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/hiddenkey"
	"aergo/table/normalize"
	"aergo/table/rowcodec"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// This file merges a row that keymoves.go takes out of both sides.

// mergeRow adds the merged row, if there is one, to f.aside, and its conflicts to f.open. It returns false
// if the values do not tell the result, and leaves that row to the rules.
func (f *rowFollower) mergeRow(r *rowVersions) bool {
	var work lineage.Work
	for _, key := range r.keys() {
		work = append(work, f.work[key]...)
	}
	base := f.readWholeRow(f.shared, f.old, r.key)
	var sides [2]cellmerge.Row
	for i, head := range f.heads {
		sides[i] = f.readWholeRow(head, f.schemas[i], r.at[i])
		isInDispute := func(key string) bool { return f.past.History().Open(head.ID, key)[cellmerge.Existence] != nil }
		if slices.ContainsFunc(r.keys(), isInDispute) {
			return false
		}
		sides[i].Fields = f.withUnchangedCells(sides[i].Fields, base.Fields, f.schemas[i])
	}

	var merged cellmerge.Row
	var ok bool
	if r.at[0] == "" || r.at[1] == "" {
		merged, ok = f.mergeDeletion(r, base.Fields, sides, work)
	} else {
		merged, ok = f.mergeValues(base.Fields, sides, work)
	}
	if !ok || merged.Fields == nil {
		return ok
	}
	return f.keep(base.Fields, merged)
}

// keep has whole rows return after the merge. It keeps none, and returns false, if one has no new key.
func (f *rowFollower) keep(base []byte, rows ...cellmerge.Row) bool {
	var specs []table.Spec
	var open []*openRow
	for _, row := range rows {
		tuple, fields := f.splitKey(row)
		if tuple == nil || row.HasRivals() {
			return false
		}
		specs = append(specs, f.newSpec(table.Insert, tuple, fields))
		if len(row.Open) > 0 {
			open = append(open, &openRow{Row: row, of: f.keyChange, newKey: tuple, wholeBase: base})
		}
	}
	f.aside, f.open = append(f.aside, specs...), append(f.open, open...)
	return true
}

// keepNewRows is like keep, for the state keys of each side's new rows with one value for the old key. A row
// that both have added counts once.
func (f *rowFollower) keepNewRows(keys [2][]string) bool {
	var rows []cellmerge.Row
	for side := range keys {
		earlier := len(rows)
		for _, at := range keys[side] {
			row := f.readWholeRow(f.heads[side], f.schemas[side], at)
			isTwin := func(other cellmerge.Row) bool { return other.Open == nil && haveSameValues(other.Fields, row.Fields) }
			switch twin := slices.IndexFunc(rows[:earlier], isTwin); {
			case twin < 0:
				rows = append(rows, row)
			case f.isRekeyed(side):
				rows[twin] = row
			}
		}
	}
	return f.keep(nil, rows...)
}

// haveSameValues reports whether two whole rows agree, apart from their hidden keys.
func haveSameValues(a, b []byte) bool {
	return !slices.ContainsFunc(listEditedFields(a, b), func(name string) bool { return name != hiddenkey.Column })
}

// withUnchangedCells returns a side's row with the merge base's values in the cells that it only seems to
// have changed: those of dropped columns, and those that are empty in another way.
func (f *rowFollower) withUnchangedCells(row, base []byte, schema *table.Schema) []byte {
	if row == nil {
		return nil
	}
	var fields []value.Field
	for _, name := range roweffect.FieldNames(row, base) {
		enc, _ := table.Lookup(row, name)
		old, _ := table.Lookup(base, name)
		if isDropped(schema, name) || enc == nil && normalize.SamePlain(nil, old) {
			enc = old
		}
		if enc != nil {
			fields = append(fields, value.Field{Name: name, Enc: enc})
		}
	}
	return f.encode(fields)
}

// mergeDeletion merges a row that at least one side has deleted.
func (f *rowFollower) mergeDeletion(r *rowVersions, base []byte, sides [2]cellmerge.Row, work lineage.Work) (_ cellmerge.Row, ok bool) {
	keeper := slices.IndexFunc(sides[:], func(side cellmerge.Row) bool { return side.Fields != nil })
	if keeper < 0 {
		return cellmerge.Row{}, true
	}
	kept := sides[keeper]
	switch {
	case kept.Open != nil:
		return cellmerge.Row{}, false
	case haveSameValues(base, kept.Fields):
		return cellmerge.Row{}, true
	case !r.isDisplaced || slices.ContainsFunc(work, isAtomic):
		return cellmerge.Row{}, false
	case f.Mode == object.ModeOurs:
		return sides[0], true
	case f.Mode == object.ModeTheirs:
		return sides[1], true
	}
	existence := slices.Concat(sides[0].Cell(cellmerge.Existence), sides[1].Cell(cellmerge.Existence))
	return cellmerge.Row{Fields: kept.Fields, Open: map[string]cellmerge.Cell{cellmerge.Existence: existence}}, true
}

func isAtomic(o lineage.Operation) bool { return o.IsAtomic }

// mergeValues merges a row that both sides have. A cell that both have changed is a conflict or, in a
// counter, a sum. It leaves other additions, and the parts of transfers, to the rules.
func (f *rowFollower) mergeValues(base []byte, sides [2]cellmerge.Row, work lineage.Work) (_ cellmerge.Row, ok bool) {
	agreed := map[string][]byte{}
	names := slices.Concat(roweffect.FieldNames(sides[0].Fields), roweffect.FieldNames(sides[1].Fields), roweffect.FieldNames(base))
	for _, name := range names {
		old, _ := table.Lookup(base, name)
		ours, theirs := sides[0].Cell(name), sides[1].Cell(name)
		if value.Equal(ours.Shown(), old) || value.Equal(theirs.Shown(), old) {
			continue
		}
		adds := func(o lineage.Operation) bool { return o.Op.Code.IsDelta() && o.Op.ValueOf(name) != nil }
		sets := func(o lineage.Operation) bool { return !o.Op.Code.IsDelta() && o.Op.ValueOf(name) != nil && !o.ByMerge }
		column, _ := f.ours.For(name)
		switch {
		case name == hiddenkey.Column && old == nil: // each side has generated one
			agreed[name] = theirs.Shown()
		case column.Counter:
			agreed[name] = addChanges(old, ours.Shown(), theirs.Shown())
			if agreed[name] == nil || ours.IsOpen() || theirs.IsOpen() || slices.ContainsFunc(work, sets) {
				return cellmerge.Row{}, false
			}
		case slices.ContainsFunc(work, adds) || slices.ContainsFunc(work, isAtomic):
			return cellmerge.Row{}, false
		}
	}

	for i := range sides {
		fields := table.FieldList(sides[i].Fields)
		for at, field := range fields {
			if enc, ok := agreed[field.Name]; ok {
				fields[at].Enc = enc
			}
		}
		sides[i].Fields = f.encode(fields)
	}
	fields, open, _ := joinRows(base, sides, f.Mode)
	return cellmerge.Row{Fields: f.encode(fields), Open: open}, true
}

// addChanges returns a number with the changes of both sides, or nil if the values are no numbers.
func addChanges(old, ours, theirs []byte) []byte {
	return value.Plus(value.Plus(value.Negated(old), ours), theirs)
}

// splitKey returns the new key of a whole row, and its other fields. The key is nil if the row has no value
// for it, or a conflict there.
func (f *rowFollower) splitKey(row cellmerge.Row) (tuple []byte, fields []value.Field) {
	schema := f.ours
	if !slices.Equal(keyFields(schema), f.next) {
		schema = f.theirs
	}
	for _, field := range f.next {
		column, _ := schema.For(field)
		enc, _ := table.Lookup(row.Fields, field)
		part, ok := format.KeyOf(column.Type, enc)
		if !ok && hiddenkey.Is(schema.Key) {
			part, ok = rowkey.Text(f.newHiddenKey()), true
		}
		if !ok || row.Open[field] != nil {
			return nil, nil
		}
		tuple = rowkey.Append(tuple, part)
	}
	isKey := func(field value.Field) bool { return slices.Contains(f.next, field.Name) }
	return tuple, slices.DeleteFunc(table.FieldList(bytes.Clone(row.Fields)), isKey)
}

func (f *rowFollower) encode(fields []value.Field) []byte {
	slices.SortFunc(fields, func(a, b value.Field) int { return strings.Compare(a.Name, b.Name) })
	row, err := rowcodec.Append(nil, fields)
	f.past.Fail(err)
	return row
}
