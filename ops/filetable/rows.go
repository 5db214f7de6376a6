package filetable

import (
	"context"
	"errors"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// rowEdit sets fields of a row, or removes it.
type rowEdit struct {
	path   string
	fields []value.Field // by the names of their columns; nil removes the row
}

// rowEdits are edits of many rows of a table.
type rowEdits struct {
	table  string
	schema *table.Schema // used if the table does not exist yet
	rows   []rowEdit     // at most one edit per row
	// check, if not nil, is called under the repository's lock before anything changes. An error aborts the
	// edit.
	check func() error
}

// editRows adds pending transactions to the checked out branch, one for each row that an edit changes. Either
// all are added or none.
func editRows(ctx context.Context, r *plumbing.Repository, operation string, req rowEdits) (edit.PendingSummary, error) {
	var out edit.PendingSummary
	slices.SortFunc(req.rows, func(a, b rowEdit) int { return strings.Compare(a.path, b.path) })
	err := r.Update(ctx, operation, func(c *plumbing.Change) error {
		if req.check != nil {
			if err := req.check(); err != nil {
				return err
			}
		}
		all, err := req.transactions(ctx, r, "")
		if err != nil {
			return err
		}
		return edit.UpdatePending(ctx, r, c, &out, func(l *branch.Ledger, p *branch.PendingBatch, head branch.Block) error {
			return edit.AddTransactions(ctx, c, edit.Base{Ledger: l, Head: head, Pending: p}, all, &out)
		})
	})
	if at, ok := errors.AsType[*edit.ApplyError](err); ok {
		err = at.Err
	}
	return out, err
}

// transactions returns one transaction for each edit at a revision, preceded by the definition of a new
// table. It fails if a path would name both a file and a folder.
func (req *rowEdits) transactions(ctx context.Context, r *plumbing.Repository, at string) (all [][]table.Spec, _ error) {
	s, err := query.StateAt(ctx, r, at)
	if err != nil {
		return nil, err
	}
	if req.table, err = s.TableID(ctx, req.table); err != nil {
		return nil, err
	}
	schema, err := query.SchemaIn(ctx, s, req.table)
	if err != nil {
		return nil, err
	}

	if schema == nil && req.schema != nil {
		all = append(all, []table.Spec{{Code: table.Define, Table: req.table, Fields: req.schema.Fields()}})
	}
	for _, row := range req.rows {
		spec := table.Spec{Code: table.Put, Table: req.table, Key: []rowkey.Component{rowkey.Text(row.path)}, Fields: row.fields}
		if row.fields == nil {
			spec.Code = table.Del
		}
		all = append(all, []table.Spec{spec})
	}
	return all, req.checkPathConflicts(s.Tree.Cursor(ctx))
}
