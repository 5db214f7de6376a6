package importer

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/format"
	"aergo/internal/hint"
	"aergo/ops/edit"
	"aergo/ops/importer/change"
	"aergo/ops/query"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// A column of cells like 01/02/2024 stays text until the user says whether the day or the month comes first.
// If the file is already imported, that choice applies to the table's whole column.

// ConvertDates converts the file's columns to dates if they are text only because the order of day and month,
// which req.Dates now gives, was unknown. It adds the result to out. It is a separate operation that follows
// the import.
func ConvertDates(ctx context.Context, api API, req Request, out *Result) error {
	t, err := Open(ctx, api, req.Table, "")
	if errors.Is(err, query.ErrNoTable) || errors.Is(err, ErrKey) { // a dry run has not created the table
		return nil
	} else if err != nil {
		return err
	}
	columns, err := t.ambiguousDateColumns(ctx, req.Dates, out.Columns)
	if err != nil || len(columns) == 0 {
		return err
	}
	rows := out.Changed + out.Unchanged
	changed := rows
	if !req.DryRun {
		done, err := api.ChangeSchema(ctx, edit.SchemaChange{Table: req.Table, Columns: columns, DateOrder: req.Dates})
		if err != nil {
			return hint.With(fmt.Errorf("imported the file's rows, but could not convert its dates from text: %w", err),
				"the dates are stored as text for now; fix the cause above, then run aergo schema TABLE COLUMN=date")
		}
		changed = max(out.Changed, min(rows, done.Transactions-1)) // one transaction changes the schema
		out.Notes, out.Branch, out.Pending = append(out.Notes, done.Read...), done.Branch, done.Pending
		out.Transactions += done.Transactions
	}

	for _, c := range columns {
		out.Columns[format.ColumnIndex(out.Columns, c.Name)].Type = c.Type
		if !req.DryRun {
			out.Grown = append(out.Grown, edit.WidenedColumn{Table: req.Table, Column: c.Name, From: value.TypeText, To: c.Type})
		}
	}
	out.Changed, out.Unchanged = changed, rows-changed
	return nil
}

// ambiguousDateColumns returns the file's text columns that become date columns once the order of day and
// month is known, with their new types.
func (t *Table) ambiguousDateColumns(ctx context.Context, order string, inFile []format.Column) (out []table.Column, err error) {
	for _, k := range inFile {
		c, _ := t.Schema.Column(k.Name)
		if !c.Found || c.Type != value.TypeText {
			continue
		}
		// Try a sample first, so that a column of ordinary texts does not cost a scan of the whole table.
		var types [3]value.Type
		for i, try := range []ReadSettings{{LastRow: sampleRows}, {LastRow: sampleRows, Order: order}, {Order: order}} {
			if types[i], err = t.inferType(ctx, c.Name, try); err != nil {
				return nil, err
			}
			if types[i].IsDate() != (try.Order != "") {
				break
			}
		}
		c.Type = types[2]
		if c.Type.IsDate() {
			out = append(out, c)
		}
	}
	return out, nil
}

// inferType returns the type that a column would get if its cells were imported as a new file. It returns
// value.TypeAny if that import would be rejected.
func (t *Table) inferType(ctx context.Context, column string, r ReadSettings) (value.Type, error) {
	opt, err := r.options(nil)
	if err != nil {
		return value.TypeAny, err
	}
	part := slices.Index(t.Schema.Key, column)
	opt.Key = []string{column}
	if part < 0 { // do not read the column as a key, which allows no exceptions
		opt.Key, opt.Heads = nil, func(byte, []string) bool { return true }
	}
	sheet, err := format.NewSheet(opt)
	if err != nil {
		return value.TypeAny, err
	}

	line := 0
	add := func(text string) error {
		line++
		if more, err := sheet.Add(line, []format.SheetCell{{Text: text, IsEmpty: text == ""}}); !more || err != nil {
			return errStop
		}
		return nil
	}
	if err = add(column); err == nil {
		err = t.from.Rows(ctx, t.Name, t.rev, func(row query.Row) error {
			if comps, _ := key.Decode(row.Tuple); part >= 0 && part < len(comps) {
				return add(comps[part].String())
			}
			return add(change.PlainText(cellIn(row.Data, column)))
		})
	}
	if err != nil && !errors.Is(err, errStop) {
		return value.TypeAny, err
	}
	if rows, refused := sheet.Table(); refused == nil {
		return rows.Columns()[0].Type, nil
	}
	return value.TypeAny, nil
}
