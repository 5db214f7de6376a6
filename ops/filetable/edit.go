package filetable

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"aergo/internal/lists"
	"aergo/ops/blobstore"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/table"
)

// PutRequest holds the options of PutFiles.
type PutRequest struct {
	Table string // empty for DefaultTable
	// Mirror, if not nil, names a folder of the table, or the whole table if it is "". Files in that folder
	// that are not among the files being put are removed.
	Mirror *string
	// Readers makes the files private. It lists names, @TEAM and contract:NAME/TOPIC with commas, or is
	// "anyone". If it is empty, each file gets the readers of the file that it replaces, or of the private
	// file that it was renamed or copied from.
	Readers string
}

// ChangeResult describes the result of a change to files.
type ChangeResult struct {
	edit.PendingSummary
	Files     uint64 // number of files written
	SizeBytes uint64 // their total size
	Removed   uint64
	Private   uint64 // how many of the files are private
	Readers   string // readers of the private files, if all have the same
}

// count adds a written file to the totals.
func (c *ChangeResult) count(f *File) {
	c.Files++
	c.SizeBytes += f.SizeBytes
	if f.Readers == "" {
		return
	}

	c.Private++
	if c.Private == 1 {
		c.Readers = f.Readers
	} else if c.Readers != f.Readers {
		c.Readers = ""
	}
}

// PutFiles stores the files of a stream written by a Packer, and adds a pending transaction for each that is
// new or differs. Contents are stored first, so repeating an interrupted call resumes it.
func (v Verbs) PutFiles(ctx context.Context, in io.Reader, req PutRequest) (ChangeResult, error) {
	return PutFetching(ctx, v, in, req, nil)
}

// PutFetching is like [Verbs.PutFiles]. It calls fetchRoot for the topmost object of a replaced file that was
// not downloaded.
func PutFetching(
	ctx context.Context, v Verbs, in io.Reader, req PutRequest, fetchRoot func(object.Hash) ([]byte, error),
) (ChangeResult, error) {
	var out ChangeResult
	name, columns, err := tableAt(ctx, v.in, req.Table, "")
	if err != nil {
		return out, err
	}
	w, err := newContentWriter(ctx, v.in, name, "", req.Readers)
	if err != nil {
		return out, err
	}
	defer w.Close()
	w.fetchRoot = fetchRoot
	// HEAD has the files whose removal is not committed yet.
	inherited := &inheritance{writer: w, table: name, mirror: req.Mirror, seenAt: []string{"", "HEAD"}}
	w.inheritance = inherited

	edits := rowEdits{table: name, schema: newSchema(), check: func() error { return w.finish(ctx, name) }}
	received := map[string]bool{}
	err = unpack(in, func(h Header, from io.Reader) error {
		if err := CheckPath(h.Path); err != nil {
			return err
		}
		if received[h.Path] {
			return fmt.Errorf("%w: %s is given twice", ErrPath, h.Path)
		}
		received[h.Path] = true
		f := &File{Path: h.Path, Type: h.Type, Executable: h.Executable}
		readBytes := out.SizeBytes
		err := w.store(ctx, f, io.TeeReader(from, partWriter(func(part []byte) error {
			readBytes += uint64(len(part))
			v.in.Opts.Progress(plumbing.Progress{Phase: "storing files", Done: readBytes >> 20})
			return nil
		})))
		if err != nil {
			return fmt.Errorf("%s: %w", h.Path, err)
		}
		out.count(f)
		row, err := columns.editFor(f)
		edits.rows = append(edits.rows, row)
		return err
	})
	if err == nil {
		err = w.Flush()
	}
	if err != nil {
		return out, err
	}
	if req.Mirror != nil {
		var removed []File
		err := eachFile(ctx, v.in, ListRequest{Table: name, Path: *req.Mirror}, nil, func(f File) error {
			if !received[f.Path] {
				removed = append(removed, f)
				edits.rows = append(edits.rows, rowEdit{tuple: tupleOf(f.Path)})
			}
			return nil
		})
		if err := plumbing.Ignore(err, ErrNoFile); err != nil { // the folder may be new
			return out, err
		}
		if err := inherited.checkRemoved(ctx, removed); err != nil {
			return out, err
		}
		out.Removed = uint64(len(removed))
	}
	out.PendingSummary, err = editRows(ctx, v.in, "file put", edits)
	return out, err
}

// StoreFile stores one file's content, and returns the reference for a column of type file.
func (v Verbs) StoreFile(ctx context.Context, in io.Reader) (object.FileRef, error) {
	w, err := blobstore.NewWriter(ctx, v.in)
	if err != nil {
		return object.FileRef{}, err
	}
	defer w.Close()
	ref, err := w.Store(in)
	if err != nil {
		return ref, err
	}
	blobstore.Hold(v.in, ref)
	return ref, w.Flush()
}

// Selection names files of a table.
type Selection struct {
	Table string   // empty for DefaultTable
	Paths []string // files, whole folders, or patterns
}

// RemoveFiles adds pending transactions that remove files. It fails with ErrNoFile if a path matches none.
func (v Verbs) RemoveFiles(ctx context.Context, req Selection) (ChangeResult, error) {
	var out ChangeResult
	name, _, err := tableAt(ctx, v.in, req.Table, "")
	if err != nil {
		return out, err
	}
	edits := rowEdits{table: name}
	gone := map[string]bool{}
	for _, p := range req.Paths {
		err := eachNamed(ctx, v.in, ListRequest{Table: name, Path: p}, func(f File) error {
			if !gone[f.Path] {
				gone[f.Path] = true
				edits.rows = append(edits.rows, rowEdit{tuple: tupleOf(f.Path)})
			}
			return nil
		})
		if err != nil {
			return out, err
		}
	}
	out.Removed = uint64(len(edits.rows))
	out.PendingSummary, err = editRows(ctx, v.in, "file rm", edits)
	return out, err
}

// CopyRequest names the source and destination of CopyFiles.
type CopyRequest struct {
	Table string // empty for DefaultTable
	From  string // a file or a whole folder
	To    string // the new path; if it is a folder or ends in a slash, a file is copied into it
	At    string // the revision to copy from; empty for the pending state
	// Readers lists the readers of the copies, as in a PutRequest. If it is empty, the copies keep the
	// readers of the originals.
	Readers string
}

// CopyFiles adds pending transactions that copy files. The copies share their content with the originals,
// unless they get other readers.
func (v Verbs) CopyFiles(ctx context.Context, req CopyRequest) (ChangeResult, error) {
	var out ChangeResult
	name, columns, err := tableAt(ctx, v.in, req.Table, "")
	if err != nil {
		return out, err
	}
	from, to := strings.TrimSuffix(req.From, "/"), strings.TrimSuffix(req.To, "/")
	if err := CheckPath(to); err != nil {
		return out, err
	}
	into := to != req.To
	if !into {
		err := eachFile(ctx, v.in, ListRequest{Table: name, Path: to}, nil, func(f File) error {
			into = f.Path != to
			return errStop
		})
		if err := plumbing.Ignore(plumbing.Ignore(err, errStop), ErrNoFile); err != nil {
			return out, err
		}
	}
	var copies []File
	err = eachFile(ctx, v.in, ListRequest{Table: name, Path: from, At: req.At}, nil, func(f File) error {
		if into && f.Path == from {
			f.Path = path.Join(to, path.Base(from))
		} else {
			f.Path = to + strings.TrimPrefix(f.Path, from)
		}
		copies = append(copies, f)
		return CheckPath(f.Path)
	})
	edits := rowEdits{table: name, check: func() error {
		isUnsent := lists.Set(blobstore.ReadUnsent(v.in), func(u blobstore.Unsent) object.FileRef { return u.File })
		return recordUnsent(ctx, v.in, name, columns.storedContent, slices.DeleteFunc(copies, func(f File) bool { return !isUnsent[f.Ref()] }))
	}}
	if err == nil && req.Readers != "" {
		edits.check, err = v.storeForReaders(ctx, name, copies, req.Readers)
	}
	if err != nil {
		return out, err
	}

	for i := range copies {
		out.count(&copies[i])
		row, err := columns.editFor(&copies[i])
		if err != nil {
			return out, err
		}
		edits.rows = append(edits.rows, row)
	}
	out.PendingSummary, err = editRows(ctx, v.in, "file cp", edits)
	return out, err
}

// storeForReaders stores the contents of files again, for the readers in readerList, and updates the elements
// of files. It returns the finish method of the contentWriter that has stored them.
func (v Verbs) storeForReaders(ctx context.Context, tableName string, files []File, readerList string) (check func() error, err error) {
	w, err := newContentWriter(ctx, v.in, tableName, "", readerList)
	if err != nil {
		return nil, err
	}
	defer w.Close()

	for i := range files {
		f := &files[i]
		if err := w.withContent(ctx, f.Ref(), func(from io.Reader) error { return w.store(ctx, f, from) }); err != nil {
			return nil, fmt.Errorf("%s: %w", f.Path, err)
		}
	}
	return func() error { return w.finish(ctx, tableName) }, w.Flush()
}

// tableAt returns the name of a table, and the columns that it has at a revision or would be created with.
func tableAt(ctx context.Context, r *plumbing.Repository, name, at string) (string, fileColumns, error) {
	name = cmp.Or(name, DefaultTable)
	schema, err := query.Of(r).Schema(ctx, name, at)
	if err != nil {
		return name, fileColumns{}, err
	}
	if schema == nil { // a table without a schema may have rows of any kind
		err := query.Of(r).Rows(ctx, name, at, func(query.Row) error { return errStop })
		if errors.Is(err, errStop) {
			schema = &table.Schema{}
		} else if err := plumbing.Ignore(err, query.ErrNoTable); err != nil {
			return name, fileColumns{}, err
		}
	}
	columns, err := findColumns(name, schema)
	return name, columns, err
}
