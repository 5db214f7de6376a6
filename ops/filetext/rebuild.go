package filetext

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"aergo/format"
	"aergo/format/form"
	"aergo/format/formats"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/ops/query"
	"aergo/table"
)

// Fill renders a table as a file with the form f, and says how to read it. It falls back to UTF-8 if the
// encoding lacks a character.
func Fill(ctx context.Context, shown *importer.Table, formatName string, f form.Form) (data []byte, _ *importer.View, err error) {
	for range 2 {
		if f.Template != nil && formats.MayBeDocument(formatName) {
			data, err = shown.FillTemplate(ctx, formatName, f)
		} else {
			data, _, err = shown.Show(ctx, formatName, f)
		}
		if err == nil || f.Encoding == "" {
			break
		}
		f.Encoding, f.Mark = "", true
	}
	if err != nil {
		return nil, nil, err
	}

	r := importer.ReadSettings{
		Format: formatName, Encoding: f.Encoding, Decimal: f.Decimal, Sheet: f.Sheet, HeaderRow: f.HeaderRow, Below: f.Below,
		Layouts: f.LayoutsIn(shown.Schema),
	}
	if !slices.Contains([]string{"", ",", ";", "\t", "|"}, f.Delimiter) { // these are detected, and need no record
		r.Delimiter = f.Delimiter
	}
	r.Known, err = shown.Known(ctx, "")
	return data, &importer.View{Columns: change.NamesIn(shown.Schema), Reading: r}, err
}

// WithComments returns a version of a file with the comments that amend the form in its tracking row.
func WithComments(ctx context.Context, r query.ValueReader, row []byte, file importer.File) (importer.File, error) {
	if !HasAmendments(row) || !formats.IsDocumentFormat(file.Format) {
		return file, nil
	}
	f, err := ReadForm(ctx, r, row)
	if err != nil {
		return file, err
	}
	data, err := f.Amendments.WithComments(file.File)
	if err != nil {
		return file, err
	}
	return file.Reread(data)
}

// Rebuild returns a text file as its table, its form and the layout l give it.
func (f File) Rebuild(ctx context.Context, r query.ValueReader, shown *importer.Table, l *importer.Layout) (Text, error) {
	shared, err := ReadForm(ctx, r, f.Row)
	if err != nil {
		return Text{}, err
	}
	data, view, err := Fill(ctx, shown, f.Format, shared)
	if err != nil {
		return Text{}, err
	}
	file, err := view.ReadOwn(shown, data)
	if err != nil {
		return Text{}, err
	}
	if file, err = WithComments(ctx, r, f.Row, file); err != nil {
		return Text{}, err
	}

	req := importer.ArrangeRequest{Schema: shown.Schema, Columns: SharedColumns(shared, shown.Schema)}
	if req.Frame, err = ReadFrame(ctx, r, f.Row, f.Format); err != nil {
		return Text{}, err
	}
	a, err := l.Arrange(ctx, file, req)
	view.Reading = a.Reading
	return Text{Data: a.Data, IsByLine: true, Views: []importer.View{*view}}, err
}

// SharedColumns returns the fields in the order that a new clone's file has, or nil if a file should retain
// its own order. Without this common order, columns that two people have added concurrently would stay in a
// different order in each person's file.
func SharedColumns(f form.Form, schema *table.Schema) (fields []string) {
	for _, column := range f.OrderedColumns(schema) {
		field := cmp.Or(f.Fields[column], column)
		if now, exists := schema.Column(column); exists && isReadded(now) {
			field = now.Field() // the form was made before the column had its new field
		}
		fields = append(fields, field)
	}
	for _, c := range format.SchemaColumns(schema) {
		column, _ := schema.Column(c.Name)
		switch field := column.Field(); {
		case slices.Contains(fields, field):
		case isReadded(column): // a re-added column keeps its position
			return nil
		default:
			fields = append(fields, field)
		}
	}
	return fields
}

// isReadded reports whether a column has taken the name of a dropped column.
func isReadded(c table.Column) bool { return strings.HasPrefix(c.Field(), c.Name+"~") }
