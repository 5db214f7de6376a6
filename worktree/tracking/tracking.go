// Package tracking reads what a repository holds about its working files, and so all clones share: which
// table each shows, and its form, frame, layout and saved versions.
package tracking

import (
	"context"
	"errors"
	"maps"
	"slices"

	"aergo/ops/importer"
	"aergo/repo"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/keytext"
	"aergo/table/value"
	"aergo/worktree/filename"
	"aergo/worktree/record"
)

// Files are the tracked files, under the names that they have in one clone. Its methods answer as of the last
// call of Read.
type Files struct {
	// Rows are those of repo.TrackedFilesTable, by path.
	Rows map[string][]byte
	// HasAny is set once Read has seen a row, perhaps that of a plain file.
	HasAny bool

	api    repo.API
	record *record.Record
}

// New returns the tracked files of a clone.
func New(api repo.API, r *record.Record) *Files { return &Files{api: api, record: r} }

// Of returns the tracked files of a repository, as a clone without working files sees them.
func Of(api repo.API) *Files { return New(api, &record.Record{}) }

// Read returns the table of each working file, by path.
func (t *Files) Read(ctx context.Context) (map[string]string, error) {
	return t.readAt(ctx, "")
}

func (t *Files) readAt(ctx context.Context, rev string) (map[string]string, error) {
	tracked := map[string]string{}
	t.Rows = map[string][]byte{}
	err := t.api.Rows(ctx, repo.TrackedFilesTable, rev, func(row repo.Row) error {
		t.HasAny = true
		shows, _ := table.Lookup(row.Data, repo.TrackedTableField)
		path, err := key.Decode(row.Tuple)
		if name, ok := value.AsText(shows); ok && err == nil && len(path) == 1 {
			tracked[path[0].String()], t.Rows[path[0].String()] = string(name), slices.Clone(row.Data)
		}
		return err
	})
	err = importer.IgnoreAbsentTable(err)
	for name, w := range t.record.Files {
		if filename.IsExternal(name) {
			tracked[name] = w.Table
		}
	}
	if err == nil {
		t.useLocalNames(tracked)
	}
	t.keepPrivate(tracked)
	for name, w := range t.record.Files {
		if filename.IsOtherTable(name) && tracked[filename.Path(name)] != "" {
			tracked[name] = w.Table
		}
	}
	return tracked, err
}

// keepPrivate keeps private workbooks in tracked on a branch that lacks them, since forgetting such a file
// would forget that it is private. One that has a new name there is left to follow that.
func (t *Files) keepPrivate(tracked map[string]string) {
	for name, w := range t.record.Files {
		if !w.IsPrivate || filename.IsOtherTable(name) || tracked[name] == w.Table {
			continue
		}
		isRenamed := slices.ContainsFunc(slices.Collect(maps.Keys(tracked)), func(other string) bool {
			return tracked[other] == w.Table && t.record.Files[other] == nil && filename.Format(other) == filename.Format(name)
		})
		if !isRenamed || tracked[name] != "" {
			tracked[name] = w.Table
		}
	}
}

// useLocalNames updates tracked, which maps file names to tables, for the files that were renamed in this
// clone. It replaces each old name with the new name, as long as the repository still has the old name.
func (t *Files) useLocalNames(tracked map[string]string) {
	for name, w := range t.record.Files {
		old := w.RenamedFrom
		if old == "" {
			continue
		}
		if tracked[name] != "" || tracked[old] != w.Table {
			w.RenamedFrom = ""
			t.record.MarkChanged()
			continue
		}
		tracked[name], t.Rows[name] = w.Table, t.Rows[old]
		delete(tracked, old)
		delete(t.Rows, old)
	}
}

// ReadAll is like Read, but includes the plain files.
func (t *Files) ReadAll(ctx context.Context) (map[string]string, error) {
	tracked, err := t.Read(ctx)
	if err != nil || !t.HasAny {
		return tracked, err
	}
	all, err := PlainAt(ctx, t.api, "")
	if err != nil {
		return nil, err
	}
	maps.Copy(all, tracked)
	return all, nil
}

// Reread updates t.trackingRows for one file, whose row staging may have changed. Reading all rows
// for each of many files would take quadratic time.
func (t *Files) Reread(ctx context.Context, name string) error {
	if w := t.record.Files[name]; w != nil && w.RenamedFrom == "" && filename.HasTrackingRow(name) {
		row, err := t.api.Get(ctx, repo.TrackedFilesTable, keytext.Format([]key.Component{key.Text(name)}), "")
		if err == nil && len(row.Key) == 1 && row.Key[0].String() == name { // Get also finds other spellings
			t.Rows[name] = row.Data
			return nil
		}
	}
	_, err := t.Read(ctx) // the row may be under another name, or absent
	return err
}

// HasNoTable reports whether all tables of a file have been dropped.
func (t *Files) HasNoTable(ctx context.Context, name string) bool {
	return !slices.ContainsFunc(t.record.TablesOf(t.record.WithOtherTables(name)), func(tableName string) bool {
		schema, err := t.api.Schema(ctx, tableName, "")
		return !errors.Is(err, repo.ErrNoTable) && (schema == nil || len(schema.Key) > 0)
	})
}
