package form

import (
	"slices"

	"aergo/format"
	"aergo/format/formats"
	"aergo/format/keyless"
	"aergo/format/workbook"
	"aergo/internal/lists"
	"aergo/table"
	"aergo/table/hiddenkey"
)

// Book is one version of a workbook, read once for each of its tables. The main table comes first.
type Book []File

func (b Book) sources() []workbook.Source {
	return lists.Map(b, func(file File) workbook.Source {
		return workbook.Source{Rows: file.Rows, Options: file.WorkbookOptions()}
	})
}

// Strip returns the workbook without the values of its tables.
func (b Book) Strip() (workbook.Form, error) {
	f, err := formats.Workbook(b[0].Format)
	if err != nil {
		return workbook.Form{}, err
	}
	return f.Form(b[0].Data, b.sources()...)
}

// DropCopies returns the workbook without the copies of its tables' values, such as formulas' results.
func (b Book) DropCopies() ([]byte, error) {
	f, _ := formats.Workbook(b[0].Format) // it has been read as one
	return f.DropCopies(b[0].Data, b.sources()...)
}

// Update applies the changes in u to the workbook: changes to its outline (which sheets, rows and columns it
// has) and to individual [Details]. Everything else stays unchanged.
func (b Book) Update(u workbook.Update) (workbook.UpdateResult, error) {
	f, err := formats.Workbook(b[0].Format)
	if err != nil {
		return workbook.UpdateResult{}, err
	}
	return f.Update(b[0].Data, b.sources(), u)
}

// WithoutLinks returns the workbook without any hyperlink of a table cell that details stores separately.
// Such a link may contain a value that has to be erased from history later. A value can be erased from
// [Details], which are fields of a row, but not from a stored workbook.
func (b Book) WithoutLinks(o workbook.Outline, details Details) (Book, error) {
	links := Details{}
	for a, text := range details {
		if a.Aspect == workbook.Link && a.IsInTable() && text != "" {
			links[a] = ""
		}
	}
	if len(links) == 0 {
		return b, nil
	}
	done, err := b.Update(workbook.Update{From: o, To: o, Details: links})
	b = slices.Clone(b)
	for i := range b {
		b[i].Data = done.Data
	}
	return b, err
}

// FromBook is like FromFile, for a workbook whose tables have the given schemas. m lists all tables except
// the first. FromBook adds the sheet and position of each of them to the copy of m that it stores in the
// form.
func FromBook(b Book, schemas []*table.Schema, m workbook.Manifest) (f Form, err error) {
	stripped, err := b.Strip()
	if err != nil {
		return f, err
	}
	m.Tables = slices.Clone(m.Tables)
	for i, file := range b {
		l, err := file.sheetLayout(schemas[i])
		if err != nil {
			return f, err
		}
		if i == 0 {
			f.Layout = l
			continue
		}
		t := &m.Tables[i-1]
		t.Sheet, t.HeaderRow, t.Below, t.Fields = stripped.TableSheets[i], l.HeaderRow, l.Below, l.Fields
	}

	f.Workbook = stripped.Data
	if m.Outline != nil {
		f.Workbook, err = workbook.WithManifest(f.Workbook, m)
	}
	return f, err
}

// sheetLayout returns the location of the file's table in its workbook.
func (file File) sheetLayout(schema *table.Schema) (Layout, error) {
	opt := file.Options
	l := Layout{Sheet: opt.Sheet, HeaderRow: opt.HeaderRow, Fields: renamedFields(schema)}
	if opt.LastRow == 0 {
		return l, nil
	}
	last, err := formats.LastLine(file.Format, opt.Sheet, file.Data)
	l.Below = max(last-opt.LastRow, 0)
	return l, err
}

// Edit is like [formats.Edit]. A workbook gets its new rows at their places in order, which may be nil.
func (file File) Edit(changes []format.Change, order workbook.Order) (data []byte, notes []string, err error) {
	if kind, err := formats.Workbook(file.Format); err == nil && len(changes) > 0 {
		kind.Order, kind.TableSheets = order, file.TableSheets
		return kind.Edit(file.Data, file.Rows, changes, file.Options)
	}
	return formats.Edit(file.Format, file.Data, file.Rows, changes, file.Options)
}

// FollowSheet returns the name that the sheet of the file's table has in a later version of the workbook.
func (file File) FollowSheet(later []byte) (string, error) {
	f, err := formats.Workbook(file.Format)
	if err != nil {
		return "", err
	}
	return f.FollowSheet(file.Data, file.WorkbookOptions(), later)
}

// Manifest returns the metadata that is embedded in the form's stored workbook, or the zero Manifest if the
// form has no workbook.
func (f *Form) Manifest(formatName string) (workbook.Manifest, error) {
	kind, err := formats.Workbook(formatName)
	if err != nil || f.Workbook == nil {
		return workbook.Manifest{}, err
	}
	return kind.ReadManifest(f.Workbook)
}

// NextTable returns the form for another table of a workbook. data is the workbook with the earlier tables
// filled in.
func NextTable(data []byte, t workbook.TableSheet) Form {
	return Form{Workbook: data, Layout: Layout{Sheet: t.Sheet, HeaderRow: t.HeaderRow, Below: t.Below, Fields: t.Fields}}
}

// WorkbookOptions returns the options by which the table is found on its sheet.
func (file File) WorkbookOptions() format.Options {
	opt := file.Options
	if hiddenkey.Is(opt.Key) && file.Rows.Columns()[0].Position < 0 {
		opt, _ = keyless.Options(file.Format, file.Data, opt)
	}
	return opt
}
