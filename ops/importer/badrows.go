package importer

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/format"
	"aergo/ops/edit"
	"aergo/ops/importer/change"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/inputerr"
	"aergo/table/keytext"
	"aergo/table/normalize"
	"aergo/table/value"
)

// ListBadRows extends a refusal by the rows that break rules, each with its line and its values in the file.
// prefix, such as the file's name, begins each line. Other errors are returned as they are.
func (e *Edits) ListBadRows(refusal error, prefix string) error {
	if refusal == nil {
		return nil
	}
	return e.File.listBadRows(refusal, e.Table, prefix, e.describeSums())
}

// describeSums explains, by row, the counters that others have changed too. The file's number may then obey
// a rule that the sum breaks.
func (e *Edits) describeSums() map[string]string {
	const text = "; %s was %s when you got the file and is %s now, so your edit would make it %s"
	edited, sums := e.Changes.ByKey(), map[string]string{}
	for _, c := range e.ForTable {
		for _, f := range c.Fields {
			row := edited[string(c.Tuple)]
			if row == nil {
				break
			}
			if own := change.FieldIn(row, f.Name); own != nil && !normalize.SamePlain(own.After, f.After) {
				sums[string(c.Tuple)] += fmt.Sprintf(text, f.Name,
					change.PlainText(own.Before), change.PlainText(f.Before), change.PlainText(f.After))
			}
		}
	}
	return sums
}

// listBadRows is ListBadRows for the rows of t in f. notes has a text to add for some rows, by their keys.
func (f File) listBadRows(refusal error, t *Table, prefix string, notes map[string]string) error {
	bad, ok := errors.AsType[*edit.BadRowsError](refusal)
	if !ok || f.Rows == nil {
		return refusal
	}
	if f.IsExcerpt() {
		data, err := f.Whole()
		if err != nil {
			return refusal
		}
		if f, err = f.Reread(data); err != nil {
			return refusal
		}
	}

	var found []locatedRow
	for _, row := range bad.Rows {
		_, id, tuple, _ := key.Split(row.Key)
		if t.Name == id || t.Name == row.Table {
			each := f.locate(tuple, t.Schema.NameOf(row.Field))
			each.text += ": " + strings.TrimPrefix(row.Reason, id+": ") + notes[string(tuple)]
			found = append(found, each)
		}
	}
	return fmt.Errorf("%w%s", refusal, listRows(found, prefix, bad.IsFull() && found != nil))
}

// listRows returns a line for each row, in the file's order, and with hasMore one that says so.
func listRows(rows []locatedRow, prefix string, hasMore bool) string {
	slices.SortStableFunc(rows, func(a, b locatedRow) int { return cmp.Compare(a.line, b.line) })
	var list strings.Builder
	for _, each := range slices.Compact(rows) {
		fmt.Fprintf(&list, "\n%s%s", prefix, each.text)
	}
	if hasMore {
		fmt.Fprintf(&list, "\n%s", format.MoreErrorsText)
	}
	return list.String()
}

type locatedRow struct {
	line int // 0 if the file lacks the row
	text string
}

// shownValues is the number of cells that describe a row when no single column is at fault.
const shownValues = 8

// locate describes a row by its line and its value in a column, as in `line 7: price -3`.
func (f File) locate(tuple []byte, column string) locatedRow {
	comps, _ := key.Decode(tuple) // the ledger has accepted the key
	values := []string{"key " + inputerr.Abbreviate(keytext.Format(comps))}
	r := f.rowAt(f.Rows.Find(tuple))
	if r == nil {
		return locatedRow{text: values[0]}
	}
	fields := table.FieldList(r.data)
	if enc, ok := table.Lookup(r.data, column); ok {
		fields, values = []value.Field{{Name: column, Enc: enc}}, nil
	}
	for _, field := range fields[:min(len(fields), shownValues)] {
		values = append(values, field.Name+" "+inputerr.Abbreviate(string(value.AppendJSON(nil, field.Enc))))
	}
	return locatedRow{f.Rows.Line(r.at), f.Rows.DescribeLine(r.at) + ": " + strings.Join(values, ", ")}
}
