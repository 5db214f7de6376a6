package tables

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"

	"aergo/cmd/aergo/cli"
	"aergo/format"
	"aergo/format/formats"
	"aergo/format/sqlite"
	"aergo/repo"
)

// updateDatabase writes the named tables into the database at path, and returns the number of rows of each.
func (a Commands) updateDatabase(
	ctx context.Context, r repo.API, db *sqlite.Format, path string, names []string, o exportOptions,
) ([]uint64, error) {
	update := func(path string) ([]sqlite.UpdateResult, error) {
		var tables []format.Output
		for _, o.table = range names {
			_, t := a.outputOf(ctx, r, o)
			// Read the columns now, so that errors in a table surface before the database is locked.
			columns, err := t.Columns()
			if err != nil {
				return nil, err
			}
			t.Columns = func() ([]format.Column, error) { return columns, nil }
			tables = append(tables, t)
		}
		return db.Update(ctx, path, tables...)
	}
	var all []sqlite.UpdateResult
	var err error
	o.schemaColumnsOnly = cli.Replaceable(path)
	if !o.schemaColumnsOnly {
		err = writeViaTempFile(path, func(scratch string) (err error) {
			all, err = update(scratch)
			return err
		})
	} else if all, err = update(path); errors.Is(err, format.ErrNoColumn) {
		o.schemaColumnsOnly = false
		all, err = update(path)
	}
	if err != nil {
		return nil, err
	}
	var counts []uint64
	for i, done := range all {
		counts = append(counts, done.Rows)
		name := cmp.Or(o.sheet, names[i])
		if !done.Created {
			a.UI.Note("table %s: %s added, %s changed, %s removed",
				name, cli.Count(done.Added, "row", ""), cli.Number(done.Changed), cli.Number(done.Removed))
		}
		for _, note := range done.Notes {
			a.UI.Note("table %s: %s", name, note)
		}
	}
	return counts, nil
}

// writeViaTempFile lets fn make a temporary file, and copies it into a pipe or a device.
func writeViaTempFile(path string, fn func(scratch string) error) error {
	folder, err := os.MkdirTemp("", "aergo-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(folder) }()
	scratch := filepath.Join(folder, "export")
	if err := fn(scratch); err != nil {
		return err
	}
	f, err := os.Open(scratch)
	if err != nil {
		return err
	}
	defer f.Close()
	return cli.WriteFile(path, func(w io.Writer) error {
		_, err := io.Copy(w, f)
		return err
	})
}

// openCommitted opens a file for import. For a database that is in use, or whose program has crashed, it
// opens a temporary copy of the committed data.
func (a Commands) openCommitted(ctx context.Context, name, formatName string) (io.ReadCloser, error) {
	db := formats.DatabaseByName(cmp.Or(formatName, "sqlite")) // any file may be a database, whatever its name
	if db == nil || name == "-" {
		return a.Input(name)
	}
	path, err := a.Path(name)
	if err != nil {
		return nil, err
	}
	copied, err := db.Snapshot(ctx, path)
	if err != nil {
		return nil, err
	}
	if copied == "" {
		return a.Input(name)
	}
	f, err := os.Open(copied)
	if err != nil {
		return nil, errors.Join(err, os.Remove(copied))
	}
	return snapshot{f}, nil
}

// snapshot is a temporary file that is removed when it is closed.
type snapshot struct{ *os.File }

func (s snapshot) Close() error { return errors.Join(s.File.Close(), os.Remove(s.Name())) }
