package sheet

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"aergo/format/keyless"
	"aergo/internal/hint"
	"aergo/ops/draft"
	"aergo/ops/edit"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/inputerr"
	"aergo/table/keytext"
	"aergo/table/value"
)

// CommitResult describes the commit of a draft.
type CommitResult struct {
	Block object.Hash `json:"block"`
	Rows  int         `json:"rows"`
	// Excluded counts the transactions that lost against a change which came in the same moment, by another
	// way than a sheet. They wait among what is excluded.
	Excluded int `json:"excluded,omitempty"`
	// Columns are those that somebody has removed since cells were typed into them, as TABLE.COLUMN. Those
	// cells are left out.
	Columns []string `json:"removed_columns,omitempty"`
	// Proposal is the number of the one that was opened, whose branch has the block. See Session.Proposes.
	Proposal uint64 `json:"proposal,omitempty"`
}

// Commit signs the user's draft, submits it to a branch, and waits for its block. The repository's own
// identity signs, with the user as the author. The error wraps edit.ErrConflict while a row is blocked.
func (d *Session) Commit(ctx context.Context, to API, message string) (CommitResult, error) {
	if len(message) > object.MaxMessageBytes {
		return CommitResult{}, hint.With(
			fmt.Errorf("message of %d bytes: %w: at most %d", len(message), plumbing.ErrTooLarge, object.MaxMessageBytes),
			"shorten the message given with -m")
	}
	// One after the other, each sees what the last has done. A clash then stays in the draft, out of the
	// history.
	done, err := d.cache.lock(ctx, d.id)
	if err != nil {
		return CommitResult{}, err
	}
	defer done()

	var out CommitResult
	var status mempool.SubmitResult
	err = d.updateDraft(ctx, func(f *draft.Draft) (err error) {
		status, out.Rows, err = d.submit(ctx, to, f, message)
		out.Columns = d.removedColumns(f)
		if err != nil || f.SentTo == "" {
			return err
		}

		// The draft stays locked until the proposal exists, since an edit meanwhile would keep its rows.
		if status, err = awaitBlock(ctx, to, status); err == nil {
			out.Proposal, err = d.propose(ctx, to, status.Branch, message)
		}
		if err == nil {
			f.DropSent()
			f.Sent, f.SentTo = object.Hash{}, ""
		}
		return err
	})
	if err == nil && out.Proposal == 0 {
		if status, err = awaitBlock(ctx, to, status); err == nil {
			err = d.updateDraft(ctx, func(*draft.Draft) error { return nil }) // which resolves it
		}
	}
	if err != nil {
		return out, err
	}
	out.Block, out.Excluded = status.Block, len(status.Excluded)
	return out, nil
}

// awaitBlock waits until a submitted draft is in a final block.
func awaitBlock(ctx context.Context, to API, submitted mempool.SubmitResult) (mempool.SubmitResult, error) {
	status, err := to.Submission(ctx, submitted.Branch, submitted.Batch, mempool.UntilFinal)
	switch {
	case err != nil:
	case status.Refusal != "":
		err = userErrorf("your draft is unchanged", "the commit was rejected: %s", status.Refusal)
	case status.State == mempool.SubmissionTakenBack:
		err = userErrorf("your draft is unchanged", "the branch was reset before the commit finished")
	}
	return status, err
}

// removedColumns returns the columns that a draft has cells of, and their tables no longer have. Those have
// been read before.
func (d *Session) removedColumns(f *draft.Draft) []string {
	removed := map[string]bool{}
	for _, r := range f.Rows {
		g := d.grids[r.Table]
		for _, cell := range r.Cells {
			if g != nil && !slices.ContainsFunc(g.columns, func(c *Column) bool { return c.field == cell.Field }) {
				removed[r.Table+"."+cell.Field] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(removed))
}

// submit signs a draft, notes its batch in it, and hands that to a branch.
func (d *Session) submit(ctx context.Context, to API, f *draft.Draft, message string) (status mempool.SubmitResult, rows int, err error) {
	s, rows, err := d.sign(ctx, f, message)
	if err != nil {
		return status, 0, err
	}

	f.Sent = object.Sum(s.Batch)
	if d.Proposes() {
		if err := checkTitle(message); err != nil {
			return status, 0, err
		}
		if s.Branch, err = d.branchFor(ctx, to, f.Sent); err != nil {
			return status, 0, err
		}
		f.SentTo = s.Branch
	}
	if err := d.folder.Write(d.ownDraftName(), f); err != nil {
		return status, 0, err
	}

	status, err = to.Submit(ctx, s)
	return status, rows, err
}

// sign makes a batch of a draft, on the very head that its cells are compared with.
func (d *Session) sign(ctx context.Context, f *draft.Draft, message string) (_ mempool.Submission, rows int, err error) {
	if err := d.refresh(ctx); err != nil {
		return mempool.Submission{}, 0, err
	}
	changes, err := d.orderedChanges(ctx, f)
	if err != nil {
		return mempool.Submission{}, 0, err
	}
	lines, err := d.encodeLines(ctx, changes)
	if err != nil {
		return mempool.Submission{}, 0, err
	}

	on := mempool.BaseState{Mark: d.head, Head: d.head, Origin: mempool.OwnOrigin(d.r, d.ledger.Directory)}
	req := mempool.SubmitRequest{Branch: d.Branch, Message: message, Author: d.Who.Name}
	s, _, err := mempool.SignLines(ctx, d.r, d.ledger, on, bytes.NewReader(lines), req)
	if at := new(mempool.LineError); errors.As(err, &at) {
		c := changes[at.Line-1]
		err = fmt.Errorf("row %s of %s: %w", inputerr.Abbreviate(c.Name), c.Table, at.Err)
	}
	return s, len(changes), err
}

// orderedChanges returns the changes of a draft in the order of their transactions, unless one is blocked. It
// marks the rows that stay.
func (d *Session) orderedChanges(ctx context.Context, f *draft.Draft) ([]*Change, error) {
	changes, err := d.diffDraft(ctx, f)
	if err != nil {
		return nil, err
	}
	for _, r := range f.Rows {
		r.Unsent = d.grids[r.Table] == nil
	}

	changes = slices.DeleteFunc(changes, func(c *Change) bool { return c.Problem == NoTable || c.Kind == Added && len(c.Cells) == 0 })
	if at := slices.IndexFunc(f.Rows, func(r *draft.Row) bool { return r.Unsent }); at >= 0 && len(changes) == 0 {
		return nil, userErrorf("aergo drafts shows your edits", "table %s was renamed or deleted", f.Rows[at].Table)
	}
	if len(changes) == 0 {
		return nil, userError{plumbing.ErrNothing, d.Who.Name + " has no uncommitted edits", "aergo drafts lists all drafts"}
	}

	added := map[[2]string]*Change{}
	for i, c := range changes {
		if c.IsBlocked() {
			why := "someone changed the same cell after you edited it"
			if c.Problem != "" {
				why = string(c.Problem)
			}
			return nil, userError{
				edit.ErrConflict, fmt.Sprintf("row %s of %s: %s", inputerr.Abbreviate(c.Name), c.Table, why),
				"resolve the conflict in the table, with aergo web",
			}
		}

		// A row has to go before another one takes its key.
		key := [2]string{c.Table, string(c.tuple)}
		if c.Kind == Added {
			added[key] = c
		} else if other := added[key]; other != nil {
			changes[slices.Index(changes, other)], changes[i] = c, other
		}
	}
	return changes, d.checkLocal(ctx, changes)
}

// checkLocal refuses changes of what is pending on the command line, which could not be committed afterwards.
func (d *Session) checkLocal(ctx context.Context, changes []*Change) error {
	pending, ok, err := d.localState(ctx)
	if !ok {
		return err
	}

	schemas := query.Snapshot{Ledger: d.ledger, Tree: d.ledger.State(d.head)}.Schemas(ctx)
	for _, c := range changes {
		id, err := schemas.TableID(c.Table)
		if err != nil {
			return err
		}
		row, _, err := pending.Get(ctx, rowkey.RowFromEncoded(id, c.tuple))
		if err != nil {
			return err
		}
		meets := !bytes.Equal(row, c.stored)
		if c.Kind == Changed && row != nil {
			meets = slices.ContainsFunc(c.Cells, func(x CellChange) bool {
				was, _ := table.Lookup(c.stored, x.column.field)
				now, _ := table.Lookup(row, x.column.field)
				return !sameValue(was, now) && !x.column.Counter
			})
		}
		if meets {
			message := fmt.Sprintf("row %s of %s also has uncommitted changes on the command line", inputerr.Abbreviate(c.Name), c.Table)
			return userError{edit.ErrConflict, message, "run aergo commit or aergo restore first"}
		}
	}
	return nil
}

// encodeLines writes changes as aergo apply reads them, one on each line.
func (d *Session) encodeLines(ctx context.Context, changes []*Change) ([]byte, error) {
	var out []byte
	nextKey := map[string]func() string{} // of tables that show none
	for _, c := range changes {
		key, err := rowkey.Decode(c.tuple)
		if g := d.grids[c.Table]; g.keyless && c.Kind == Added {
			if nextKey[c.Table] == nil {
				nextKey[c.Table] = keyless.KeysAfter(g.lastKey(ctx))
			}
			key, err = []rowkey.Component{rowkey.Text(nextKey[c.Table]())}, nil
		}
		if err != nil {
			return nil, err
		}

		var fields []value.Field
		for _, x := range c.Cells {
			if !x.column.Key {
				fields = append(fields, value.Field{Name: x.Column, Enc: x.value})
			}
		}

		op := map[Kind]string{Added: "insert", Changed: "put", Deleted: "del"}[c.Kind]
		out = fmt.Appendf(out, `{"op":%q,"table":%s,"key":`, op, value.AppendJSON(nil, value.AppendText(nil, c.Table)))
		out = keytext.AppendJSON(out, key)
		if c.Kind != Deleted {
			out = value.AppendJSONObject(append(out, `,"fields":`...), fields)
		}
		out = append(out, "}\n"...)
	}
	return out, nil
}

// lastKey returns the key of the last row of a table that shows none; nothing if it is empty.
func (g *grid) lastKey(ctx context.Context) string {
	c := g.Rows(ctx)
	if !c.SeekBack(nil, nil) {
		return ""
	}
	key, err := rowkey.Decode(c.Tuple())
	if err != nil {
		return ""
	}
	return key[0].String()
}
