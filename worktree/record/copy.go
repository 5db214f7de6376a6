package record

import (
	"context"
	"errors"
	"maps"
	"reflect"
	"slices"

	"aergo/format/docversion"
	"aergo/format/formats"
	"aergo/format/keyless"
	"aergo/format/workbook"
	"aergo/ops/importer"
	"aergo/table"
	"aergo/worktree/contents"
	"aergo/worktree/filename"
)

// PutCopy stores data, which was just read from or written to a working file, as the copy against which
// later edits are detected. If the file has been saved since it was read, it counts as edited.
func (r *Record) PutCopy(name string, w *File, data []byte) error {
	then := *w
	err := r.recordStamp(name, &then)
	if err == nil {
		then.Copy, err = r.contents.Put(data)
	}
	if err == nil {
		*w = then
	}
	r.cache.Drop(name)
	return err
}

// Add starts the record of a file, with data as its copy.
func (r *Record) Add(name string, w *File, data []byte) error {
	err := r.PutCopy(name, w, data)
	if err == nil {
		r.Files[name] = w
	}
	return err
}

// WriteWithCopy writes the bytes in the argument file to a working file. It stores base as aergo's copy of
// that file, against which later edits are detected. The copy is stored first, because a file without a copy
// would count as edited.
func (r *Record) WriteWithCopy(name string, w *File, base, file []byte) error {
	r.cache.Drop(name)
	old, versions := *w, r.renewedVersions(name, w, base, file)
	var id string
	err := r.disk.WriteAfter(name, file, func() (err error) {
		id, err = r.contents.Put(base)
		return err
	})
	if err != nil {
		return err
	}
	w.Copy = id
	w.Sighting = Sighting{}
	if string(base) == string(file) {
		err = r.recordStamp(name, w)
	}
	r.followWrite(name, &old, w, versions)
	return err
}

// followWrite is called after a workbook has been written to update one of its tables, which is tracked under
// name. The recorded state of that table has changed from old to w. followWrite updates the recorded states
// of the workbook's other tables to match.
func (r *Record) followWrite(name string, old, w *File, versions [][2]string) {
	for _, other := range r.WithOtherTables(filename.Path(name)) {
		s := r.Files[other]
		if other == name || s == nil {
			continue
		}
		r.cache.Drop(other)
		s.Past = nil
		for _, v := range versions {
			s.AddAlias(v[0], v[1])
		}
		if s.Copy != old.Copy {
			continue
		}
		if s.Layout.Copy == s.Copy {
			s.Layout.Copy = w.Copy
		}
		s.Copy, s.Sighting = w.Copy, w.Sighting
	}
}

// renewedVersions returns how a write changes the version stamps that are embedded in a workbook. Each of the
// two pairs holds the stamp before the write and the stamp after it. The first pair is for aergo's stored
// copy, and the second for the workbook file itself. renewedVersions returns nil if the workbook has only one
// table.
func (r *Record) renewedVersions(name string, w *File, base, file []byte) [][2]string {
	if len(r.OtherTables(filename.Path(name))) == 0 {
		return nil
	}
	copied, _ := r.contents.Load(w.Copy) // on error, the ancestor is found from the rows instead
	saved, _ := r.disk.Read(name)
	return [][2]string{{docversion.Read(copied), docversion.Read(base)}, {docversion.Read(saved), docversion.Read(file)}}
}

// ReadCopy parses the copy of a file, whose table is shown.
func (r *Record) ReadCopy(ctx context.Context, w *File, shown *importer.Table) (importer.File, error) {
	if err := r.LoadRowKeys(w); err != nil {
		return importer.File{}, err
	}
	if parsed, ok := r.takeParsed(w, shown); ok {
		return parsed, nil
	}
	data, err := r.contents.Load(w.Copy)
	if err != nil {
		return importer.File{}, err
	}
	copied, err := w.ReadCopy(ctx, shown, data)
	if err == nil {
		r.contents.PutIndex(w.Copy, copied)
	}
	return copied, err
}

// LoadRowKeys loads the keys of the rows of a file's stored copy into w.Reading.
//
// A file without key columns has its row keys stored beside the copy. Each time the file is read, its rows
// are matched with the copy's rows and inherit their keys.
func (r *Record) LoadRowKeys(w *File) error {
	if w.Rows == "" {
		return nil
	}
	if w.Rows == r.storedRows {
		w.Reading.Known = r.storedKeys
		return nil
	}
	data, err := r.contents.Load(w.Rows)
	if err == nil {
		w.Reading.Known, err = keyless.Parse(data)
	}
	return err
}

// StoreRowKeys stores the generated keys of the rows in copied, the version of the working file w that is
// about to become aergo's stored copy. It does so only if the file has no key column of its own.
func (r *Record) StoreRowKeys(w *File, copied importer.File) (err error) {
	w.Rows = ""
	if !copied.HidesKey() {
		return nil
	}
	w.Reading.Known = copied.Snapshot()
	w.Rows, err = r.contents.Put(w.Reading.Known.Bytes())
	r.storedRows, r.storedKeys = w.Rows, w.Reading.Known
	return err
}

// StoreTableKeys stores the row keys of a keyless file, as StoreRowKeys does, when the file's stored copy has
// the table's current rows. If the user has given the order of day and month, it also records the copy's date
// formats, so that the user need not give the order again.
func (r *Record) StoreTableKeys(ctx context.Context, w *File, shown *importer.Table, data []byte) (err error) {
	if w.Reading.Known, err = shown.Known(ctx, ""); err != nil {
		return err
	}
	if w.Reading.Order != "" {
		file, err := w.Read(shown, w.Reading.Stored(), data)
		if err != nil {
			return err
		}
		w.Reading = file.Reading
	}
	if w.Reading.Known == nil {
		return nil
	}
	copied, err := w.ReadOwn(shown, data)
	if err != nil {
		return err
	}
	return r.StoreRowKeys(w, copied)
}

// FindDamaged checks the data that aergo stores about a working file, such as its stored copies, and returns
// the names of the damaged items.
func (r *Record) FindDamaged(ctx context.Context, w *File) (damaged []string, err error) {
	used := map[string]bool{}
	w.MarkUsed(used)
	delete(used, "")
	for _, content := range slices.Sorted(maps.Keys(used)) {
		if _, err := r.contents.Read(content); errors.Is(err, contents.ErrDamaged) {
			damaged = append(damaged, content)
		} else if err != nil {
			return nil, err
		}
	}
	return damaged, ctx.Err()
}

// AcceptsFormulas reports whether the user has deleted the copies of a conflict, and so takes the formulas
// that the workbook has.
func (r *Record) AcceptsFormulas(w *File) bool {
	return len(w.Merge.Files) > 0 && !slices.ContainsFunc(w.Merge.Files, func(name string) bool { return !r.disk.IsMissing(name) })
}

// OpenFormulas returns the formulas in conflict that data, the user's version of a workbook, has unchanged.
func (r *Record) OpenFormulas(name string, data []byte) ([]workbook.Address, error) {
	w := r.Files[name]
	if len(w.Merge.Formulas) == 0 || r.AcceptsFormulas(w) {
		return nil, nil
	}
	kind, _ := formats.Workbook(filename.Format(name)) // only a workbook has formulas
	now, err := kind.Inputs(data, w.Merge.Formulas.Addresses())
	return slices.DeleteFunc(now.Addresses(), func(a workbook.Address) bool {
		return workbook.NormalizeFormula(now[a]) != workbook.NormalizeFormula(w.Merge.Formulas[a])
	}), err
}

// UneditedCopy returns the file's bytes, or nil if they differ from the copy of one of its tables.
func (r *Record) UneditedCopy(name string) ([]byte, error) {
	for _, part := range r.WithOtherTables(name) {
		if _, isEdited, err := r.ReadIfTouched(part, r.Files[part]); err != nil || isEdited {
			return nil, err
		}
	}
	return r.contents.Load(r.Files[name].Copy)
}

// parsedFile is a version as it was parsed for staging.
type parsedFile struct {
	importer.File
	copy, rows string        // as in File
	schema     *table.Schema // by which it was read
}

// maxParsed bounds the parsed versions that are kept.
const maxParsed = 8

// KeepParsed keeps the parsed copy of w for ReadCopy, if the contents are in memory. Dates and workbooks
// are read differently in a copy.
func (r *Record) KeepParsed(w *File, file importer.File, schema *table.Schema) {
	if !r.contents.IsInMemory() || file.IsExcerpt() || file.IsWorkbook() || len(w.Reading.Dates)+len(file.Reading.Dates) > 0 {
		return
	}
	if len(r.parsed) >= maxParsed {
		clear(r.parsed)
	}
	r.parsed[w.Table] = parsedFile{file, w.Copy, w.Rows, schema}
}

// takeParsed returns what parsing the copy of w would give, if KeepParsed has it.
func (r *Record) takeParsed(w *File, shown *importer.Table) (importer.File, bool) {
	s, ok := r.parsed[w.Table]
	if !ok || s.copy != w.Copy || s.rows != w.Rows || !reflect.DeepEqual(s.schema, shown.Schema) {
		return importer.File{}, false
	}
	s.Reading.Known = w.Reading.Known
	return s.File, true
}

// ForgetParsed drops what KeepParsed has kept.
func (r *Record) ForgetParsed() { clear(r.parsed) }
