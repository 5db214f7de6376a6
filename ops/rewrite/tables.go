package rewrite

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/contract/vm"
	"aergo/internal/hint"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/saved"
	"aergo/table/value"
)

// TableCommitRequest asks for a commit of the uncommitted changes to some tables.
type TableCommitRequest struct {
	edit.CommitRequest
	Tables []string
	Amends bool // replace the newest commit, as Amend does
	Force  bool // see Amend
}

// CommitTables commits the pending transactions of some tables and of their working files, and leaves the
// others pending. It fails with ErrShared if the two groups cannot be separated.
func (v Service) CommitTables(ctx context.Context, req TableCommitRequest) (out edit.CommitResult, err error) {
	err = v.repo.Update(ctx, "commit", func(c *plumbing.Change) error {
		c.Force, c.Repeatable = req.Force, !req.Amends // by then the last commit may be a client's
		on, err := edit.ReadCurrent(ctx, c)
		if err != nil {
			return err
		}
		all, err := c.Ledger.PendingState(ctx, plumbing.PendingOrNew(on.Pool, on.Head), on.Head)
		if err != nil {
			return err
		}
		chosen, rest, err := splitPending(ctx, c, on, all, req.Tables)
		if err != nil {
			return err
		}

		part := edit.Current{Branch: on.Branch, Head: on.Head, Pending: chosen} // without the pool, which stays
		if chosen.Count() == 0 {
			part.Pending = nil
		}
		if req.Amends {
			out, err = amend(ctx, c, part, req.CommitRequest)
		} else {
			out, err = commitPart(ctx, c, part, req)
		}
		if err != nil {
			return err
		}
		head, err := branch.Chain{Objects: c.Writer}.Block(ctx, out.Block)
		if err != nil {
			return err
		}
		return setPending(ctx, c, on, rest, head)
	})
	return out, err
}

func commitPart(ctx context.Context, c *plumbing.Change, part edit.Current, req TableCommitRequest) (edit.CommitResult, error) {
	if part.Pending == nil || edit.CancelsOut(ctx, edit.WithWriter(c.Ledger, c.Writer), part, req.CommitRequest) {
		names := strings.Join(req.Tables, ", ")
		return edit.CommitResult{}, fmt.Errorf("commit: %w: there are no uncommitted changes to %s", plumbing.ErrNothing, names)
	}
	return edit.Seal(ctx, c, part, req.CommitRequest)
}

// splitPending separates the pending transactions of the named tables from the rest. all is the state after
// both groups.
func splitPending(
	ctx context.Context, c *plumbing.Change, on edit.Current, all state.Tree, names []string,
) (chosen, rest *branch.PendingBatch, err error) {
	s, err := newTableSet(ctx, c.Ledger, names, c.Ledger.State(on.Head), all)
	if err != nil {
		return nil, nil, err
	}
	p := plumbing.PendingOrNew(on.Pool, on.Head)
	var isChosen []bool
	chosen, err = edit.FilterPending(ctx, c.Ledger, c.Writer, p, func(_ uint64, tx *object.Transaction, in *object.Chunk) (bool, error) {
		is, err := s.hasTransaction(tx, in)
		isChosen = append(isChosen, is)
		return is, err
	})
	if err != nil {
		return nil, nil, err
	}
	rest, err = edit.FilterPending(ctx, c.Ledger, c.Writer, p,
		func(n uint64, _ *object.Transaction, _ *object.Chunk) (bool, error) { return !isChosen[n], nil })
	if err != nil || chosen.Count() == 0 || rest.Count() == 0 {
		return chosen, rest, err
	}

	// A rule or a call may read other tables, so check that the new order has the same result.
	both, err := concatPending(c.Writer, chosen, rest)
	if err != nil {
		return nil, nil, err
	}
	got, err := edit.WithWriter(c.Ledger, c.Writer).PendingState(ctx, both, on.Head)
	if errors.Is(err, branch.ErrStale) || err == nil && got.Root() != all.Root() {
		err = inseparableError("the changes to " + strings.Join(names, ", ") + " depend on other uncommitted changes")
	}
	return chosen, rest, err
}

func inseparableError(why string) error {
	return hint.With(fmt.Errorf("commit: %w: %s", ErrShared, why), "name the other tables too, or commit everything: aergo commit -m MESSAGE")
}

// A tableSet recognizes the transactions of some tables.
type tableSet struct {
	ledger  *branch.Ledger
	view    *branch.Overlay
	ids     []string
	filters []func(*table.Op) bool
	// files has the keys of the rows that belong to the tables' working files: the rows that track them, and
	// the versions of workbooks with several tables.
	files map[string]bool

	decoder table.ChunkDecoder
}

func newTableSet(ctx context.Context, l *branch.Ledger, names []string, before, after state.Tree) (*tableSet, error) {
	s := &tableSet{ledger: l, view: branch.NewOverlay(ctx, l.Runtime, after), files: map[string]bool{}}
	schemas := query.NewSchemas(ctx, s.view)
	for _, name := range names {
		id, err := schemas.TableID(name)
		if err != nil {
			return nil, err
		}
		s.ids, s.filters = append(s.ids, id), append(s.filters, tableFilter(id))
	}

	for _, tree := range []state.Tree{before, after} {
		for _, prefix := range [][]byte{rowkey.TablePrefix(query.TrackedFilesTable), rowkey.TablePrefix(saved.Table)} {
			c := tree.Cursor(ctx)
			for ok := c.Seek(prefix); ok && bytes.HasPrefix(c.Key(), prefix); ok = c.Next() {
				s.noteFile(c.Key(), table.FieldList(c.Value()))
			}
			if err := c.Err(); err != nil {
				return nil, err
			}
		}
	}
	return s, nil
}

// noteFile adds a row to s.files if its fields name one of the tables.
func (s *tableSet) noteFile(key []byte, fields []value.Field) {
	for _, id := range s.ids {
		name := value.AppendText(nil, id)
		if slices.ContainsFunc(fields, func(f value.Field) bool {
			namesTable := f.Name == query.TrackedTableField || f.Name == query.TrackedLinesField
			return namesTable && bytes.Equal(f.Enc, name) || f.Name == saved.TablesField && value.Contains(f.Enc, name)
		}) {
			s.files[string(key)] = true
		}
	}
}

func (s *tableSet) hasOperation(op *table.Op) bool {
	if op.Table == query.TrackedFilesTable || op.Table == saved.Table {
		for _, a := range op.Fields { // the row may exist in neither state
			s.noteFile(op.Key, []value.Field{{Name: a.Name, Enc: a.Value}})
		}
	}
	return s.files[string(op.Key)] || slices.ContainsFunc(s.filters, func(matches func(*table.Op) bool) bool { return matches(op) })
}

// hasTransaction reports whether a transaction changes the tables. It fails if it changes other tables too.
func (s *tableSet) hasTransaction(tx *object.Transaction, in *object.Chunk) (bool, error) {
	if tx.Kind == object.TransactionCall {
		return s.hasCall(tx, in.Names)
	}
	ops, err := s.decoder.Decode(tx, in)
	if err != nil {
		return false, err
	}
	own, other := "", ""
	for i := range ops {
		if s.hasOperation(&ops[i]) {
			own, other = ops[i].Table, cmp.Or(other, s.findOtherSheet(&ops[i]))
		} else {
			other = ops[i].Table
		}
	}
	if own != "" && other != "" {
		if own == saved.Table {
			own = "a workbook"
		}
		return false, inseparableError("one uncommitted change concerns both " + own + " and " + other)
	}
	return own != "", nil
}

// findOtherSheet returns a table outside the set whose values op stores in a version of a workbook, or "".
func (s *tableSet) findOtherSheet(op *table.Op) string {
	for _, a := range op.Fields {
		if op.Table != saved.Table || a.Name != saved.TablesField {
			continue
		}
		for enc := range value.Elements(a.Value) {
			if name, _ := value.AsText(enc); !slices.Contains(s.ids, string(name)) {
				return string(name)
			}
		}
	}
	return ""
}

func (s *tableSet) hasCall(tx *object.Transaction, names []string) (bool, error) {
	runtime, ok := s.ledger.Runtime.(*vm.Runtime)
	if !ok {
		return false, nil // other runtimes have no calls
	}
	c, err := vm.ReadCall(tx, runtime.Prepare(names))
	if err != nil {
		return false, err
	}
	reach, err := runtime.Reach(s.view, c)
	if err != nil {
		return false, err
	}
	others := slices.DeleteFunc(slices.Clone(reach.Writes), func(id string) bool { return slices.Contains(s.ids, id) })
	isOwn := len(others) < len(reach.Writes)
	if reach.IsOpen || isOwn && len(others) > 0 {
		return false, inseparableError("an uncommitted call of " + c.Contract + "." + c.Function + " may change other tables too")
	}
	return isOwn, nil
}
