package worktree

import (
	"bytes"
	"cmp"
	"context"
	"path/filepath"
	"strings"

	"aergo/branch"
	"aergo/format/docversion"
	"aergo/format/form"
	"aergo/format/xlsx"
	"aergo/internal/lists"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/worktree/filename"
	"aergo/worktree/journal"
	"aergo/worktree/tracking"
)

// File is the content of a table in a file format.
type File struct {
	Name   string // without a folder
	Data   []byte
	Tables []string // all tables that the file holds
	// IsPlain is set if the file has only the table's rows, and is no working file.
	IsPlain bool
	// Copy is set if the file has only some of the rows. It is the base for an upload of the file.
	Copy *importer.Copy
	// Stamp is that of a workbook.
	Stamp docversion.Origin
}

// stamp gives a workbook its origin. part identifies a selection of rows.
func (f *File) stamp(at branch.Block, part string) (err error) {
	if filename.IsWorkbook(f.Name) {
		f.Stamp = docversion.Origin{Commit: at.ID.String(), Tables: strings.Join(f.Tables, ","), Part: part}
		f.Data, err = docversion.SetOrigin(f.Data, f.Stamp)
	}
	return err
}

// Download returns a table at a commit, in the format and layout of its working file. If formatName is
// another format, or the table has no working file, the result has no layout. The format then defaults to
// CSV.
func Download(ctx context.Context, api repo.API, tableName string, at branch.Block, formatName string) (file File, err error) {
	then := journal.At(api, at)
	name, err := tracking.FindFile(ctx, then, tableName)
	if err != nil {
		return file, err
	}
	if name == "" || formatName != "" && formatName != filename.Format(name) {
		shown, err := importer.Open(ctx, then, tableName, "")
		if err != nil {
			return file, err
		}
		if file, err = plainDownload(ctx, shown, cmp.Or(formatName, "csv")); err != nil {
			return file, err
		}
		err = file.stamp(at, "")
		return file, err
	}

	err = withScratchTree(then, func(t *Tree) error {
		if err := t.writeOnly(ctx, name); err != nil {
			return err
		}
		file = File{Name: filepath.Base(name)}
		ids := t.record.TablesOf(t.record.WithOtherTables(name))
		file.Tables = lists.Map(ids, func(id string) string { return journal.PresentName(ctx, then, id) })
		if file.Data, err = t.disk.Read(name); err != nil {
			return err
		}
		return file.stamp(at, "")
	})
	return file, err
}

func plainDownload(ctx context.Context, shown *importer.Table, formatName string) (File, error) {
	shown.IsInFileOrder = true
	data, _, err := shown.Show(ctx, formatName, form.Form{})
	return File{Name: shown.Name + "." + formatName, Data: data, Tables: []string{shown.Name}, IsPlain: true}, err
}

// SomeRows are some rows of a table.
type SomeRows struct {
	Tuples [][]byte // their encoded keys, in the order for the file
	// NumberFormat returns the code of a cell's number format, or "".
	NumberFormat func(tuple []byte, column string) string
}

// DownloadRows is like Download for some rows, without a layout. In XLSX, they keep their number formats.
func DownloadRows(ctx context.Context, api repo.API, tableName string, at branch.Block, formatName string, rows SomeRows) (File, error) {
	formatName = cmp.Or(formatName, "csv")
	shown, err := openRows(ctx, journal.At(api, at), tableName, rows.Tuples)
	if err != nil {
		return File{}, err
	}
	file, err := plainDownload(ctx, shown, formatName)
	if err == nil && formatName == "xlsx" {
		file.Data, err = xlsx.SetNumberFormats(file.Data, func(i int, column string) string { return rows.NumberFormat(rows.Tuples[i], column) })
	}
	if err != nil {
		return file, err
	}
	if err := file.stamp(at, object.Sum(bytes.Join(rows.Tuples, nil)).Short()); err != nil {
		return file, err
	}
	known, err := shown.Known(ctx, "")
	if err != nil {
		return file, err
	}

	c := &importer.Copy{Data: file.Data, View: importer.View{Columns: change.NamesIn(shown.Schema), Reading: ReadSettings{Format: formatName}}}
	if known != nil {
		c.Keys = known.Bytes()
	}
	file.Name, file.Copy = tableName+" (filtered)."+formatName, c
	return file, nil
}

// openRows opens a table as if it had only the rows with some keys, in their order.
func openRows(ctx context.Context, api repo.API, tableName string, tuples [][]byte) (*importer.Table, error) {
	shown, err := importer.Open(ctx, api, tableName, "")
	if err != nil {
		return nil, err
	}
	positions := make(map[string]int, len(tuples))
	for i, tuple := range tuples {
		positions[string(tuple)] = i
	}
	rows := make([]repo.Row, len(tuples))
	err = api.Rows(ctx, tableName, "", func(r repo.Row) error {
		if i, ok := positions[string(r.Tuple)]; ok {
			rows[i] = repo.Row{Table: r.Table, Tuple: tuples[i], Data: bytes.Clone(r.Data)}
		}
		return nil
	})
	return shown.WithRows(rows), err
}
