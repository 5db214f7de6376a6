package importer

import (
	"maps"
	"slices"
	"strings"

	"aergo/format"
	"aergo/internal/lists"
	"aergo/ops/importer/change"
	"aergo/table/hiddenkey"
	"aergo/table/keyguess"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// MergeChanges is like change.Merge, for changes that start from e.Copy. If one side has moved rows to other
// guessed keys, or typed over a row under any key, and the other has changed one of them, all these rows are
// disputed and stay as they are.
func (e *Edits) MergeChanges(mine, theirs change.List, add change.Counters) change.MergeResult {
	isShifted := e.findShiftedRows(mine, theirs)
	if len(isShifted) == 0 {
		return change.Merge(mine, theirs, add)
	}
	m := change.Merge(mine, slices.DeleteFunc(slices.Clone(theirs), func(c format.Change) bool { return isShifted[string(c.Tuple)] }), add)
	m.ForTable = theirs.Inverse().Then(mine).Then(m.ForFile)
	shifted := slices.DeleteFunc(slices.Clone(m.ForTable), func(c format.Change) bool { return !isShifted[string(c.Tuple)] })
	keptRow := func(c format.Change) change.Cell { return change.RowOf(c.Tuple, c.Removed, "kept") }
	m.Disputed = append(m.Disputed, shifted.CellsWith(keptRow)...)
	return m
}

// findShiftedRows returns the keys of each shift that meets a change of another row under one of its keys.
func (e *Edits) findShiftedRows(mine, theirs change.List) map[string]bool {
	if hiddenkey.Is(e.Table.Schema.Key) || len(mine) == 0 || len(theirs) == 0 || e.Copy.Rows == nil {
		return nil
	}
	columns, isShifted := e.surveyColumns(), map[string]bool{}
	edits := [...][]keyguess.Edit{e.listEdits(mine), e.listEdits(theirs)}
	inFile, isDoubtful := map[string][]byte{}, map[string]bool{}
	for _, x := range edits[0] {
		inFile[x.Key] = x.New
	}
	for _, x := range edits[1] {
		row, isEdited := inFile[x.Key]
		isDoubtful[x.Key] = isEdited && !columns.AreAlike(row, x.New)
	}
	isPlain := findPlainDisputes(mine, theirs)
	if !keyguess.IsGuess(e.Table.Schema) { // a stated key is an identity, unless its row was typed over
		typedOver := slices.Concat(columns.FindTypedOver(edits[0]), columns.FindTypedOver(edits[1]))
		isTypedOver := lists.Set(typedOver, func(shift keyguess.Shift) string { return shift[0] })
		maps.DeleteFunc(isDoubtful, func(k string, _ bool) bool { return !isTypedOver[k] })
	}
	for _, shift := range slices.Concat(columns.FindShifts(edits[0]), columns.FindShifts(edits[1])) {
		if len(shift) == 1 && isPlain[shift[0]] {
			continue
		}
		if slices.ContainsFunc(shift, func(k string) bool { return isDoubtful[k] }) {
			for _, k := range shift {
				isShifted[k] = true
			}
		}
	}
	return isShifted
}

func (e *Edits) surveyColumns() keyguess.Columns {
	var sample [][]byte
	for i := range min(e.Copy.Rows.Len(), keyguess.SampleRows) {
		sample = append(sample, e.Copy.rowAt(i, true).data)
	}
	return keyguess.Survey(sample)
}

// encodeRow returns nil for an excessive row, which is reported when it is stored.
func encodeRow(fields []value.Field) []byte {
	slices.SortFunc(fields, func(a, b value.Field) int { return strings.Compare(a.Name, b.Name) })
	row, _ := rowcodec.Append(nil, fields)
	return row
}

// findPlainDisputes returns the rows in which one side has changed only texts that the other has changed too.
// If such a row was typed over, its disputed cells show the whole conflict.
func findPlainDisputes(mine, theirs change.List) map[string]bool {
	inFile, isPlain := mine.ByKey(), map[string]bool{}
	isWithin := func(part, whole *format.Change) bool {
		return !slices.ContainsFunc(part.Fields, func(f format.FieldChange) bool {
			_, isText := value.AsText(f.After)
			return !isText || change.FieldIn(whole, f.Name) == nil
		})
	}
	for i := range theirs {
		if c := inFile[string(theirs[i].Tuple)]; c != nil {
			isPlain[string(c.Tuple)] = isWithin(c, &theirs[i]) || isWithin(&theirs[i], c)
		}
	}
	return isPlain
}

// listEdits returns the whole rows before and after changes, under the names that e.Copy has for its columns.
func (e *Edits) listEdits(changes change.List) (edits []keyguess.Edit) {
	inFile := e.Copy.Names.Reversed()
	for _, c := range changes {
		x := keyguess.Edit{Key: string(c.Tuple), Tuple: c.Tuple}
		if old := e.Copy.rowAt(e.Copy.Rows.Find(c.Tuple)); old != nil {
			x.Old = old.data
		}
		fields := slices.DeleteFunc(rowcodec.List(x.Old), func(f value.Field) bool { return change.FieldIn(&c, e.Copy.Names[f.Name]) != nil })
		for _, f := range c.Fields {
			if f.After != nil && inFile[f.Name] != "" {
				fields = append(fields, value.Field{Name: inFile[f.Name], Enc: f.After})
			}
		}
		if !c.Removed {
			x.New = encodeRow(fields)
		}
		edits = append(edits, x)
	}
	return edits
}
