package filetable

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/internal/lists"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// rowEdit sets fields of a row, or removes it.
type rowEdit struct {
	tuple []byte // the row's encoded key
	data  []byte // the fields to set, by the names of their columns, encoded as a row; nil removes the row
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

// fewRows is the maximum number of rows in an edit that is executed in the same way as a command that changes
// a single row. Larger edits are executed in portions, like an import, unless columns fill themselves.
const fewRows = 256

// editRows adds pending transactions to the checked out branch, one for each row that an edit changes. Either
// all are added or none.
func editRows(ctx context.Context, r *plumbing.Repository, operation string, req rowEdits) (edit.PendingSummary, error) {
	var out edit.PendingSummary
	slices.SortFunc(req.rows, func(a, b rowEdit) int { return bytes.Compare(a.tuple, b.tuple) })
	err := r.Update(ctx, operation, func(c *plumbing.Change) error {
		if req.check != nil {
			if err := req.check(); err != nil {
				return err
			}
		}
		s, err := query.StateAt(ctx, r, "")
		if err != nil {
			return err
		}
		schema, err := req.validate(ctx, s)
		if err != nil {
			return err
		}
		return edit.UpdatePending(ctx, r, c, &out, func(l *branch.Ledger, p *branch.PendingBatch, head branch.Block) error {
			computes := schema != nil && r.Opts.Constraints != nil && r.Opts.Constraints.NewFiller(ctx, r, l, s.Tree, "").Computes(schema)
			if len(req.rows) <= fewRows || computes || len(edit.DefaultsOf(req.table, schema)) > 0 {
				return edit.AddTransactions(ctx, c, edit.Base{Ledger: l, Head: head, Pending: p}, req.transactions(schema), &out)
			}
			_, w, err := c.Begin(ctx)
			if err != nil {
				return err
			}
			ingest, err := l.NewIngest(ctx, w, p, head)
			if err != nil {
				return err
			}
			defer ingest.Abort()
			e := rowEditor{ctx: ctx, repo: r, req: &req, ingest: ingest, cursor: s.Tree.Cursor(ctx), schema: schema, out: &out}
			if err := e.run(branch.NewOverlay(ctx, l.Runtime, s.Tree)); err != nil {
				return err
			}
			return edit.RefusedRows(ingest.Finish(ctx))
		})
	})
	if at, ok := errors.AsType[*edit.ApplyError](err); ok {
		err = at.Err
	}
	return out, err
}

// validate checks that the edits can be made in the snapshot s, and replaces req.table by the table's ID. It
// returns the table's schema in s, or nil if it has none.
func (req *rowEdits) validate(ctx context.Context, s query.Snapshot) (*table.Schema, error) {
	id, err := s.TableID(ctx, req.table)
	if err != nil {
		return nil, err
	}
	req.table = id
	schema, err := query.SchemaIn(ctx, s, req.table)
	if err != nil {
		return nil, err
	}
	return schema, req.checkPathConflicts(s.Tree.Cursor(ctx))
}

// transactions returns one transaction for each edit, preceded by the table's definition if schema is nil and
// req.schema is not.
func (req *rowEdits) transactions(schema *table.Schema) [][]table.Spec {
	var out [][]table.Spec
	if schema == nil && req.schema != nil {
		out = append(out, []table.Spec{{Code: table.Define, Table: req.table, Fields: req.schema.Fields()}})
	}
	for _, row := range req.rows {
		comps, err := rowkey.Decode(row.tuple)
		if err != nil {
			continue // callers only pass valid keys
		}
		spec := table.Spec{Code: table.Put, Table: req.table, Key: comps, Fields: table.FieldList(row.data)}
		if row.data == nil {
			spec.Code = table.Del
		}
		out = append(out, []table.Spec{spec})
	}
	return out
}

// rowEditor turns a large number of edits into transactions, and passes them to a [branch.Ingest], which adds
// them to the pending transactions.
type rowEditor struct {
	ctx     context.Context
	repo    *plumbing.Repository
	req     *rowEdits
	ingest  *branch.Ingest
	cursor  *state.Cursor
	schema  *table.Schema // nil if the table has no schema yet
	out     *edit.PendingSummary
	builder *table.Builder
	payload []byte
}

func (e *rowEditor) run(overlay *branch.Overlay) error {
	if e.schema == nil && e.req.schema != nil {
		e.schema = e.req.schema
		payload, err := table.NewAuthor(e.ingest.Names()).Follow(branch.Edition).AppendPayload(nil, overlay, []table.Spec{{
			Code: table.Define, Table: e.req.table, Fields: e.schema.Fields(),
		}})
		if err == nil {
			err = e.add(payload)
		}
		if err != nil {
			return err
		}
	}
	for i, row := range e.req.rows {
		if i&0xfff == 0 {
			e.repo.Opts.Progress(plumbing.Progress{Phase: "changing rows", Done: uint64(i), Total: uint64(len(e.req.rows))})
			if err := e.ctx.Err(); err != nil {
				return err
			}
		}
		if err := e.editRow(row); err != nil {
			return err
		}
	}
	return nil
}

// editRow adds the transaction for an edit, unless the edit would not change the row.
func (e *rowEditor) editRow(want rowEdit) error {
	key := rowkey.RowFromEncoded(e.req.table, want.tuple)
	var old []byte
	if e.cursor.Seek(key) && bytes.Equal(e.cursor.Key(), key) {
		old = e.cursor.Value()
	}
	if err := e.cursor.Err(); err != nil {
		return err
	}
	now, err := e.mergeFields(old, want.data)
	if err != nil {
		return err
	}
	op, differs := table.DiffRows(e.req.table, want.tuple, old, now)
	if !differs {
		e.out.Unchanged++
		return nil
	}
	if e.builder == nil {
		e.builder = table.NewBuilder(e.ingest.Names())
	}
	e.builder.Reset()
	if err := e.builder.Add(&op); err != nil {
		return err
	}
	e.payload = e.builder.AppendPayload(e.payload[:0])
	return e.add(e.payload)
}

// mergeFields returns the row old updated with the fields in data. It returns nil if data is nil, which
// removes the row.
func (e *rowEditor) mergeFields(old, data []byte) ([]byte, error) {
	if data == nil {
		return nil, nil
	}
	fields := map[string][]byte{}
	for name, v := range table.Fields(old) {
		fields[string(name)] = v
	}
	for _, f := range table.FieldList(data) {
		if c, ok := e.schema.Column(f.Name); ok {
			f.Name = c.Field()
		}
		fields[f.Name] = f.Enc
	}
	list := lists.Map(slices.Sorted(maps.Keys(fields)), func(name string) value.Field { return value.Field{Name: name, Enc: fields[name]} })
	return table.AppendRow(nil, list)
}

func (e *rowEditor) add(payload []byte) error {
	closed, err := e.ingest.Add(e.ctx, &object.Transaction{Payload: payload})
	if closed {
		e.builder = nil
	}
	return err
}
