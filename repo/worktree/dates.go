package worktree

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/contract/table"
	"aergo/contract/table/format"
	"aergo/contract/value"
	"aergo/repo"
	"aergo/repo/state/key"
)

// A column of cells like 01/02/2024 stays text until somebody says which comes first. Who says it of a file
// that has been taken in already means the table's column, with all its rows.

// SettleDates makes dates of the columns of a file that are text in its table only since nobody had said
// req.Dates, and adds that to what the import has come to. It is an operation of its own, after the import.
func (t *Tree) SettleDates(ctx context.Context, req repo.ImportRequest, out *repo.Imported) error {
	if req.Dates == "" {
		return nil
	}
	columns, err := t.undecided(ctx, req, out.Columns)
	if err != nil || len(columns) == 0 {
		return err
	}
	rows := out.Changed + out.Unchanged
	changed := rows
	if !req.DryRun {
		done, err := t.door.ChangeSchema(ctx, repo.SchemaChange{Table: req.Table, Columns: columns, DateOrder: req.Dates})
		if err != nil {
			return fmt.Errorf("the file's rows are taken in, but its dates stay texts: %w", err)
		}
		changed = max(out.Changed, min(rows, done.Transactions-1)) // one is for the schema
		out.Notes, out.Branch, out.Pending = append(out.Notes, done.Read...), done.Branch, done.Pending
		out.Transactions += done.Transactions
	}

	for _, c := range columns {
		out.Columns[slices.IndexFunc(out.Columns, func(k format.Column) bool { return k.Name == c.Name })].Type = c.Type
		if !req.DryRun {
			out.Grown = append(out.Grown, repo.Grown{Table: req.Table, Column: c.Name, From: value.TypeText, To: c.Type})
		}
	}
	out.Changed, out.Unchanged = changed, rows-changed
	return nil
}

// undecided returns those of a file's columns that the order of day and month makes dates, with their types.
func (t *Tree) undecided(ctx context.Context, req repo.ImportRequest, inFile []format.Column) (out []table.Column, err error) {
	schema, err := t.door.Schema(ctx, req.Table, "")
	if errors.Is(err, repo.ErrNoTable) || err == nil && schema == nil { // after a dry run
		return nil, nil
	} else if err != nil {
		return nil, err
	}

	for _, k := range inFile {
		c, _ := schema.Column(k.Name)
		if !c.Found || c.Type != value.TypeText {
			continue
		}
		// The first rows spare ordinary texts a reading of the whole table.
		var types [3]value.Type
		for i, try := range []Reading{{LastRow: sampled}, {LastRow: sampled, Order: req.Dates}, {Order: req.Dates}} {
			if types[i], err = t.typeAsNew(ctx, req.Table, schema.Key, c.Name, try); err != nil {
				return nil, err
			}
			if types[i].IsDate() != (try.Order != "") {
				break
			}
		}
		if c.Type = types[2]; c.Type.IsDate() {
			out = append(out, c)
		}
	}
	return out, nil
}

// typeAsNew returns the type that a column would get if its cells were a new file, and any if that were refused.
func (t *Tree) typeAsNew(ctx context.Context, tableName string, keys []string, column string, r Reading) (value.Type, error) {
	if err := t.follow(ctx, &r); err != nil {
		return value.TypeAny, err
	}
	opt, err := r.options(nil)
	if err != nil {
		return value.TypeAny, err
	}
	part := slices.Index(keys, column)
	if opt.Key = []string{column}; part < 0 { // only a key takes no exceptions
		opt.Key, opt.Heads = nil, func(byte, []string) bool { return true }
	}
	sheet, err := format.NewSheet(opt)
	if err != nil {
		return value.TypeAny, err
	}

	line, enough := 0, errors.New("enough rows")
	add := func(text string) error {
		line++
		if more, err := sheet.Add(line, []format.SheetCell{{Text: text, IsEmpty: text == ""}}); !more || err != nil {
			return enough
		}
		return nil
	}
	if err = add(column); err == nil {
		err = t.door.Rows(ctx, tableName, "", func(row repo.Row) error {
			if comps, _ := key.Decode(row.Tuple); part >= 0 && part < len(comps) {
				return add(comps[part].String())
			}
			return add(plainText(cellIn(row.Data, column)))
		})
	}
	if err != nil && !errors.Is(err, enough) {
		return value.TypeAny, err
	}
	if rows, refused := sheet.Table(); refused == nil {
		return rows.Columns()[0].Type, nil
	}
	return value.TypeAny, nil
}

// tookDates is SettleDates for a working file whose edits have been taken in.
func (t *Tree) tookDates(ctx context.Context, p *plan, order string) error {
	w, e := p.written, &edits{}
	if err := t.readCopy(ctx, w, e); err != nil {
		return err
	}
	done := repo.Imported{Columns: e.copy.rows.Columns()}
	done.Unchanged = uint64(e.copy.rows.Len())
	if err := t.SettleDates(ctx, repo.ImportRequest{Table: p.Table, Dates: order}, &done); err != nil || done.Transactions == 0 {
		return err
	}
	done.Counters = p.Counters
	p.note(done.Prepared)
	p.Changed, p.Transactions, p.Notes = max(p.Changed, done.Changed), p.Transactions+done.Transactions, append(p.Notes, done.Notes...)

	schema, err := t.schemaAt(ctx, p.Table, "")
	if err != nil {
		return err
	}
	delete(t.found, p.Path)
	w.Reading.Order = order
	return t.learn(ctx, w, e.copy.data, schema)
}

// learn remembers what later readings need of a copy whose rows its table has: how it writes dates, since
// their order is not said again, and the keys that it does not show.
func (t *Tree) learn(ctx context.Context, w *written, data []byte, schema *table.Schema) error {
	if w.Reading.Order != "" {
		if err := t.follow(ctx, &w.Reading); err != nil {
			return err
		}
		file, err := w.read(w.Reading, data, schema)
		if err != nil {
			return err
		}
		w.Reading = file.reading
	}
	return t.identify(ctx, w, data, schema)
}
