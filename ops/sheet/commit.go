package sheet

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"aergo/internal/hint"
	"aergo/ops/draft"
	"aergo/ops/edit"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/table/inputerr"
	"aergo/table/keytext"
	"aergo/table/value"
)

// CommitResult describes the commit of a draft.
type CommitResult struct {
	Block object.Hash `json:"block"`
	Rows  int         `json:"rows"`
	// Excluded counts the transactions that lost to a concurrent change made outside the sheets. They wait
	// for a decision as excluded transactions.
	Excluded int `json:"excluded,omitempty"`
	// Columns lists, as TABLE.COLUMN, the columns that were removed after the draft edited them. These edits
	// are not committed.
	Columns []string `json:"removed_columns,omitempty"`
	// Proposal is the number of the proposal that was opened for the commit, or 0 if none was opened. If
	// there is a proposal, the commit's block is on the proposal's branch. See Session.Proposes.
	Proposal uint64 `json:"proposal,omitempty"`
}

// Commit signs the user's draft, submits it to a branch, and waits for its block. The repository's own
// identity signs, with the user as the author. The error wraps edit.ErrConflict while a row of the draft has
// a problem or a clash that the user must review.
func (d *Session) Commit(ctx context.Context, to API, message string) (CommitResult, error) {
	if len(message) > object.MaxMessageBytes {
		return CommitResult{}, hint.With(
			fmt.Errorf("message of %d bytes: %w: at most %d", len(message), plumbing.ErrTooLarge, object.MaxMessageBytes),
			"shorten the message given with -m")
	}
	// Serialize commits on the branch, so that each sees the result of the previous commit. An edit that
	// conflicts with that commit then stays in the draft instead of entering the history.
	done, err := d.cache.lock(ctx, d.branchID)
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

		// Keep the draft locked until the proposal exists. A concurrent edit would otherwise keep the
		// submitted rows in the draft.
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
			err = d.updateDraft(ctx, func(*draft.Draft) error { return nil }) // loading the draft drops the committed rows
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

// removedColumns returns the columns in which the draft f has edited cells, but that no longer exist in their
// tables. The tables must already be open in d.grids.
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

// submit signs a draft, records the batch's hash in the draft, and submits the batch to a branch.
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
		if s.Branch, err = d.branchFor(ctx, to, message); err != nil {
			return status, 0, err
		}
		f.SentTo = s.Branch
	}
	if err := d.saveDraft(f); err != nil {
		return status, 0, err
	}

	status, err = to.Submit(ctx, s)
	return status, rows, err
}

// sign signs the changes of a draft as a batch. The batch is based on the same head that the cells are
// compared with.
func (d *Session) sign(ctx context.Context, f *draft.Draft, message string) (_ mempool.Submission, rows int, err error) {
	if err := d.refresh(ctx); err != nil {
		return mempool.Submission{}, 0, err
	}
	changes, err := d.orderedChanges(ctx, f, nil)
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
	if at, ok := errors.AsType[*mempool.LineError](err); ok && at.Line <= len(changes) {
		err = changes[at.Line-1].wrapError(at.Err)
	}
	if errors.Is(err, edit.ErrRefused) {
		err = d.findBadCells(ctx, changes, err)
	}
	return s, len(changes), err
}

func (c *Change) wrapError(err error) error {
	return fmt.Errorf("row %s of %s: %w", inputerr.Abbreviate(c.Name), c.Table, err)
}

// orderedChanges returns the changes of a draft in the order in which they must be applied. It fails if a
// change has a problem or a conflict that its author must review first. It marks the rows of missing tables
// as Unsent, so that they stay in the draft. keyless are the tables that are about to lose their keys.
func (d *Session) orderedChanges(ctx context.Context, f *draft.Draft, keyless []string) ([]*Change, error) {
	changes, err := d.diffDraft(ctx, f)
	if err != nil {
		return nil, err
	}
	for _, r := range f.Rows {
		r.Unsent = d.grids[r.Table] == nil
	}

	changes = slices.DeleteFunc(changes, func(c *Change) bool { return c.Problem == NoTable || c.Kind == Added && len(c.Cells) == 0 })
	if at := slices.IndexFunc(f.Rows, func(r *draft.Row) bool { return r.Unsent }); at >= 0 && len(changes) == 0 {
		return nil, userErrorf("aergo drafts shows your edits", "table %s was deleted", f.Rows[at].Table)
	}
	if len(changes) == 0 {
		return nil, userError{plumbing.ErrNothing, d.Who.Name + " has no uncommitted edits", "aergo drafts lists all drafts"}
	}

	added := map[[2]string]*Change{}
	for i, c := range changes {
		if c.RemovesKey && !slices.Contains(keyless, c.Table) { // the caller has not removed the key
			c.Problem = KeyTaken
		}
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

		// A row must be deleted before a new row takes its key.
		if c.newKey != nil {
			added[[2]string{c.Table, string(c.newKey)}] = c
		} else if other := added[[2]string{c.Table, string(c.tuple)}]; c.Kind == Deleted && other != nil {
			changes[slices.Index(changes, other)], changes[i] = c, other
		}
	}
	return changes, d.checkLocal(ctx, changes)
}

// checkLocal refuses changes that overlap the command line's pending transactions, which could not be
// committed afterwards.
func (d *Session) checkLocal(ctx context.Context, changes []*Change) error {
	pending, ok, err := d.localState(ctx)
	if !ok {
		return err
	}

	for _, c := range changes {
		id := d.grids[c.Table].ID()
		row, _, err := pending.Get(ctx, rowkey.RowFromEncoded(id, c.tuple))
		if err != nil {
			return err
		}
		overlaps := !bytes.Equal(row, c.stored)
		if c.changesKey() {
			_, isTaken, err := pending.Get(ctx, rowkey.RowFromEncoded(id, c.newKey))
			if err != nil {
				return err
			}
			overlaps = overlaps || isTaken
		} else if c.Kind == Changed && row != nil {
			overlaps = slices.ContainsFunc(c.Cells, func(x CellChange) bool {
				was, _ := table.Lookup(c.stored, x.column.field)
				now, _ := table.Lookup(row, x.column.field)
				return !sameValue(was, now) && !x.column.Counter
			})
		}
		if overlaps {
			message := fmt.Sprintf("row %s of %s also has uncommitted changes on the command line", inputerr.Abbreviate(c.Name), c.Table)
			return userError{edit.ErrConflict, message, "run aergo commit first"}
		}
	}
	return nil
}

// transactionsOf returns a transaction for each change.
func (d *Session) transactionsOf(ctx context.Context, changes []*Change) (all [][]table.Spec, _ error) {
	nextKey := map[string]func() string{} // key generators for keyless tables
	for _, c := range changes {
		key, err := rowkey.Decode(c.tuple)
		if g := d.grids[c.Table]; g.keyless && c.Kind == Added {
			if nextKey[c.Table] == nil {
				nextKey[c.Table] = hiddenkey.KeysAfter(g.lastKey(ctx))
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

		code := map[Kind]table.Code{Added: table.Insert, Changed: table.Put, Deleted: table.Del}[c.Kind]
		tx := []table.Spec{{Code: code, Table: c.Table, Key: key, Fields: fields}}
		if c.changesKey() {
			if tx, err = d.grids[c.Table].moveRow(ctx, c, tx[0]); err != nil {
				return nil, err
			}
		}
		all = append(all, tx)
	}
	return all, nil
}

// encodeLines encodes changes as the JSON lines that aergo apply reads: a line for each change, and then
// the changes of layouts.
func (d *Session) encodeLines(ctx context.Context, changes []*Change) (out []byte, _ error) {
	all, err := d.transactionsOf(ctx, changes)
	if err != nil {
		return nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(d.grids)) {
		transactions, err := d.grids[name].keepPlaces(ctx, changes)
		if err != nil {
			return nil, err
		}
		all = append(all, transactions...)
	}
	for _, tx := range all {
		out = appendLine(out, tx)
	}
	return out, nil
}

// appendLine appends a transaction of puts, insertions and deletions as a JSON line.
func appendLine(out []byte, tx []table.Spec) []byte {
	out = append(out, `{"tx":[`...)
	for _, s := range tx {
		out = fmt.Appendf(out, `{"op":%q,"table":%s,"key":`, s.Code, value.AppendJSON(nil, value.AppendText(nil, s.Table)))
		out = keytext.AppendJSON(out, s.Key)
		if s.Code != table.Del {
			out = value.AppendExactJSONObject(append(out, `,"fields":`...), s.Fields)
		}
		out = append(out, "},"...)
	}
	return append(out[:len(out)-1], "]}\n"...)
}

// lastKey returns the key of the last row of a keyless table, or "" if the table is empty.
func (g *grid) lastKey(ctx context.Context) string {
	c := g.Rows(ctx)
	if !c.SeekBack(nil, nil) {
		return ""
	}
	return firstComponent(c.Tuple())
}
