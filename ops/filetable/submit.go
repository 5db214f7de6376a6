package filetable

import (
	"cmp"
	"context"
	"io"

	"aergo/ops/blobstore"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/table"
)

// Placement describes a file to be put into a table by a submission.
type Placement struct {
	File  File
	Table string // empty for DefaultTable
	IsNew bool   // fail with table.ErrRowExists if the path already has a file
}

// Store stores the content read from the argument from, and sets the file's hash, size and readers. The
// argument at is the revision in which the file's path is looked up. readers says who may read the file, as
// [PutRequest.Readers] does.
func (p *Placement) Store(ctx context.Context, r *plumbing.Repository, at, readers string, from io.Reader) error {
	w, err := newContentWriter(ctx, r, p.Table, at, readers)
	if err != nil {
		return err
	}
	defer w.Close()
	w.inheritance = &inheritance{writer: w, table: cmp.Or(p.Table, DefaultTable), seenAt: []string{at}}

	if err := w.store(ctx, &p.File, from); err != nil {
		return err
	}
	blobstore.Hold(r, p.File.Ref())
	return w.Flush()
}

// Transactions returns the transactions that put a file into a table as of a revision, for the caller to
// submit. They create the table if necessary. The error wraps ErrPath, ErrPathConflict or edit.ErrColumns,
// among others.
func (p Placement) Transactions(ctx context.Context, r *plumbing.Repository, at string) ([][]table.Spec, error) {
	if err := CheckPath(p.File.Path); err != nil {
		return nil, err
	}
	name, columns, err := tableAt(ctx, r, p.Table, at)
	if err != nil {
		return nil, err
	}
	row, err := columns.editFor(&p.File)
	if err != nil {
		return nil, err
	}

	s, err := query.StateAt(ctx, r, at)
	if err != nil {
		return nil, err
	}
	edits := rowEdits{table: name, schema: newSchema(), rows: []rowEdit{row}}
	schema, err := edits.validate(ctx, s)
	if err != nil {
		return nil, err
	}

	all := edits.transactions(schema)
	if p.IsNew {
		all[len(all)-1][0].Code = table.Insert
	}
	return all, nil
}
