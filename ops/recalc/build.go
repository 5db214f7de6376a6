package recalc

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"aergo/format"
	"aergo/format/form"
	"aergo/format/formats"
	"aergo/format/workbook"
	"aergo/internal/lists"
	"aergo/ops/filetext"
	"aergo/ops/importer"
	"aergo/ops/query"
)

// build fills the form with the tables and applies its details, as package worktree does for a new clone.
func (b *book) build(ctx context.Context) (*filetext.Draft, error) {
	if b.tables[0] == nil {
		return nil, errors.New("its first table is gone")
	}
	name := filetext.Name{Format: b.format}
	d, err := filetext.FillBook(name, b.form, b.manifest, func(i int, _ string, f form.Form) (*filetext.Part, error) {
		if b.tables[i] == nil {
			return nil, nil
		}
		return b.fill(ctx, b.tables[i], f)
	})
	if err != nil {
		return nil, err
	}
	return d, b.reorder(d)
}

// fill returns the workbook of f with the rows of a table.
func (b *book) fill(ctx context.Context, t *bookTable, f form.Form) (*filetext.Part, error) {
	rows := lists.Map(t.rows, func(row bookRow) query.Row { return query.Row{Table: t.name, Tuple: row.Tuple, Data: row.data} })
	shown := importer.TableOf(t.name, t.schema, rows)
	f.Order = t.order
	data, view, err := filetext.Fill(ctx, shown, b.format, f)
	if err != nil {
		return nil, err
	}

	part := &filetext.Part{View: view, Shown: shown}
	part.File, err = view.ReadOwn(shown, data)

	// Rows that are prepared with formulas may follow the table. Without their results they look like rows.
	if at, ok := errors.AsType[*format.Error](err); ok && errors.Is(err, workbook.ErrNoResult) {
		last, err := formats.LastLine(b.format, f.Sheet, data)
		if err != nil {
			return nil, err
		}
		view.Reading.Below = last - at.Line + 1
		part.File, err = view.ReadOwn(shown, data)
		return part, err
	}
	return part, err
}

// reorder sorts the rows that the form has in another order than the layout, since a running total reads the
// row above.
func (b *book) reorder(d *filetext.Draft) error {
	for i, t := range b.present() {
		file := d.Parts[i].File
		var tuples [][]byte
		for tuple := range file.Rows.Keys {
			tuples = append(tuples, bytes.Clone(tuple))
		}
		order := t.order(tuples)
		if file.HidesKey() || slices.Equal(order, file.Rows.InputOrder()) {
			continue
		}
		data, err := formats.Reorder(b.format, file.Data, file.Rows, order, file.Options)
		if err != nil {
			return err
		}
		if err := d.Reread(data); err != nil {
			return err
		}
	}
	return nil
}

// order is the workbook.Order of the table.
func (t *bookTable) order(tuples [][]byte) []int {
	indexes, positions := make([]int, len(tuples)), make([]int, len(tuples))
	for i, tuple := range tuples {
		indexes[i] = i
		if at, ok := t.find(tuple); ok {
			positions[i] = t.rows[at].position
		}
	}
	slices.SortStableFunc(indexes, func(a, b int) int { return positions[a] - positions[b] })
	return indexes
}
