// Package draft builds a working file from the repository alone, as a new clone gets it: from its form and
// its tables' rows (build.go, book.go), or by patching a saved version (saved.go). It never reads the user's
// edits. A [Draft] has the new bytes and the states that go with them, and changes nothing until it is put.
package draft

import (
	"context"
	"fmt"

	"aergo/format/form"
	"aergo/ops/filetext"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/repo"
	"aergo/worktree/contents"
	"aergo/worktree/filename"
	"aergo/worktree/journal"
	"aergo/worktree/record"
	"aergo/worktree/tracking"
)

// A Builder builds the files of one clone.
type Builder struct {
	api      *journal.Journal
	contents *contents.Store
	record   *record.Record
	tracking *tracking.Files
}

// New returns a Builder.
func New(api *journal.Journal, store *contents.Store, r *record.Record, files *tracking.Files) *Builder {
	return &Builder{api, store, r, files}
}

// A File is a working file as a new clone gets it.
type File struct {
	Data  []byte
	Rows  uint64
	Notes []string
	Book  *Draft // nil unless it is a workbook with the shared form
}

// NewState returns the table tableName, and a new [record.File] that ties the working file name to the
// table's present state. The record.File has no stored copy of the file yet.
func (b *Builder) NewState(ctx context.Context, name, tableName string) (*importer.Table, *record.File, error) {
	at, err := b.api.Now(ctx)
	if err != nil {
		return nil, nil, err
	}
	shown, err := b.api.Open(ctx, tableName)
	if err != nil {
		return nil, nil, err
	}
	view := importer.View{Columns: change.NamesIn(shown.Schema), Reading: importer.ReadSettings{Format: filename.Format(name)}}
	return shown, &record.File{Table: tableName, Shows: at, View: view}, nil
}

// FirstFile builds a file from its table, and records in w how to read it. If the table does not fit the
// shared form, the file gets none, and a note says so.
func (b *Builder) FirstFile(ctx context.Context, name string, w *record.File, shown *importer.Table) (out File, err error) {
	w.Form.Shared = b.tracking.FormDigest(name)
	if w.Form.Shared != b.tracking.FormDigest("") && form.Has(w.Reading.Format) {
		file, d, err := b.FillShared(ctx, name, w, shown)
		if err == nil {
			if d != nil {
				out.Notes = d.DescribeOthers()
			}
			return File{file.Data, uint64(file.Rows.Len()), out.Notes, d}, nil
		}
		w.Reading = importer.ReadSettings{Format: w.Reading.Format}
		out.Notes = []string{fmt.Sprintf("written without the shared formatting: %v", err)}
		if filename.IsWorkbook(name) {
			w.Form.Shared = "" // so that the shared details are not patched into it
		}
	}
	out.Data, out.Rows, err = b.BareFile(ctx, w, shown)
	return out, err
}

// BareFile returns a table as a file without a form, and records the keys of its rows in w.
func (b *Builder) BareFile(ctx context.Context, w *record.File, shown *importer.Table) (data []byte, rows uint64, err error) {
	if data, rows, err = shown.Show(ctx, w.Reading.Format, form.Form{}); err != nil {
		return nil, 0, err
	}
	return data, rows, b.record.StoreTableKeys(ctx, w, shown, data)
}

// FillShared builds a working file from its table and its shared form, and records in w how to read it. For a
// workbook it also returns the [Draft].
func (b *Builder) FillShared(ctx context.Context, name string, w *record.File, shown *importer.Table) (importer.File, *Draft, error) {
	if filename.IsWorkbook(name) {
		d, err := b.BuildBook(ctx, name, w)
		if err != nil {
			return importer.File{}, nil, err
		}
		return d.Tables[0].File, d, nil
	}
	f, err := b.tracking.Form(ctx, name)
	if err != nil {
		return importer.File{}, nil, err
	}
	part, err := filetext.FillPart(ctx, shown, w.Reading.Format, f)
	if err != nil {
		return importer.File{}, nil, err
	}
	if err := b.setView(w, part); err != nil {
		return importer.File{}, nil, err
	}
	file, err := filetext.WithComments(ctx, b.api, b.tracking.Rows[name], part.File)
	return file, nil, err
}

// MatchesTable reports whether a file has exactly the columns and rows of a table.
func (b *Builder) MatchesTable(ctx context.Context, w *record.File, shown *importer.Table, data []byte) bool {
	if b.record.StoreTableKeys(ctx, w, shown, data) != nil {
		return false
	}
	file, err := w.Read(shown, w.Reading.Stored(), data)
	if err != nil || len(file.Rows.Columns()) != len(shown.Schema.Columns) || len(file.UnknownTo(shown.Schema)) > 0 {
		return false
	}
	differ, err := shown.Beyond(ctx, file, importer.TableChanges{})
	return err == nil && len(differ) == 0
}

// Rebuild returns a text file as a new clone writes it if it has no saved version. Given some keys, it has
// only their rows.
func (b *Builder) Rebuild(ctx context.Context, name, tableName string, l *importer.Layout, tuples ...[]byte) ([]byte, error) {
	shown, err := b.api.Open(ctx, tableName)
	if err != nil {
		return nil, err
	}
	rows := make([]repo.Row, len(tuples))
	for i, tuple := range tuples {
		if rows[i], err = b.api.Get(ctx, tableName, change.KeyText(tuple), ""); err != nil {
			return nil, err
		}
		rows[i].Tuple = tuple
	}
	if len(rows) > 0 {
		shown = shown.WithRows(rows)
	}
	text, err := filetext.File{Name: b.tracking.NameOf(name, shown.Name), Row: b.tracking.Rows[name]}.Rebuild(ctx, b.api, shown, l)
	return text.Data, err
}

// Record is called once the workbook that d describes has been written. It stores the [record.File] of
// each of the workbook's tables in the clone's record of working files.
func (b *Builder) Record(d *Draft) error {
	main := d.Tables[0]
	old := b.record.Files[main.Name]
	b.record.Forget(main.Name)
	for _, table := range d.Tables {
		if err := b.record.PutCopy(table.Name, table.State, d.Data()); err != nil {
			return err
		}
		b.record.Files[table.Name] = table.State
	}
	if old != nil { // update in place, because callers hold this pointer
		*old, b.record.Files[main.Name] = *main.State, old
	}
	return nil
}

// Put writes the workbook d over the working file, and updates the recorded state of each of its tables.
// The workbook's version stamp changes from oldVersion to version.
func (b *Builder) Put(d *Draft, oldVersion, version string) error {
	main := d.Tables[0]
	id, err := b.contents.Put(d.Data())
	if err != nil {
		return err
	}
	next := &record.Intent{Then: main.State, File: id, Others: map[string]*record.File{}}
	for _, table := range d.Tables {
		table.State.Copy, table.State.Sighting = id, record.Sighting{}
		table.State.AddAlias(oldVersion, version)
		next.Others[table.Name] = table.State
	}
	delete(next.Others, main.Name)

	if err := b.record.WriteLogged(main.Name, d.Data(), next); err != nil {
		return err
	}
	return b.Record(d)
}
