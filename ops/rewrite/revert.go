package rewrite

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/merge/cellwise"
	"aergo/ops/display"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/repo/words"
)

// RevertResult describes the outcome of RevertUnchanged.
type RevertResult struct {
	edit.CommitResult
	Kept []SkippedTx // transactions that were not reverted, newest first
}

// SkippedTx is a transaction that a revert has skipped.
type SkippedTx struct {
	Transaction exchange.TxID
	Why         string // a message for the user
	// Table, Key and Field identify the cell or row that has changed since the transaction wrote it. They are
	// empty if the transaction was skipped for another reason.
	Table string
	Key   []rowkey.Component
	Field string
}

// Revert commits the inverse of earlier transactions on the checked-out branch. name selects a transaction, a
// batch or a block; see explain.Select. The inverse subtracts numbers that were added, removes list elements
// that were appended, and restores fields and rows. If such a field or row has changed since, Revert fails
// with ErrConflict and changes nothing.
func (v Service) Revert(ctx context.Context, name, message string) (edit.CommitResult, error) {
	out, err := revert(ctx, v.repo, name, message, nil)
	return out.CommitResult, err
}

// RevertUnchanged is like Revert, but skips a whole transaction if one of its rows or fields has changed
// since, or if its inverse would break a rule. It skips a whole table if there is a conflict about its
// schema.
func (v Service) RevertUnchanged(ctx context.Context, name, message string) (RevertResult, error) {
	kept := keptTables{}
	for {
		out, err := revert(ctx, v.repo, name, message, kept)
		conflict, ok := errors.AsType[*cellwise.MoveError](err)
		if !ok || kept[conflict.Table] != nil {
			return out, err
		}
		kept[conflict.Table] = conflict
	}
}

// checkMigrations refuses to revert the parts of migrations that cannot be taken back.
func (u *reverter) checkMigrations(ctx context.Context, r *plumbing.Repository, applied []branch.TxTrace, name string) error {
	if err := checkNotCompletion(ctx, r, applied, name); err != nil {
		return err
	}
	if err := u.checkDataSteps(applied); err != nil {
		return adviseOnMigration(err, applied)
	}
	return nil
}

// revert skips transactions only if kept is not nil.
func revert(ctx context.Context, r *plumbing.Repository, name, message string, kept keptTables) (out RevertResult, err error) {
	var named []object.Selection // selected once, since HEAD may be a client's commit at another attempt
	err = r.Update(ctx, "revert", func(c *plumbing.Change) error { return out.prepare(ctx, c, &named, name, message, kept) })
	return out, err
}

// prepare adds one attempt at a revert to c, and describes it in out.
func (out *RevertResult) prepare(
	ctx context.Context, c *plumbing.Change, named *[]object.Selection, name, message string, kept keptTables,
) error {
	c.Repeatable = true
	b, head, err := edit.OnCommittedBranch(ctx, c)
	if err != nil {
		return err
	}
	r, l, w := c.Repo, c.Ledger, c.Writer
	if *named == nil {
		if *named, err = explain.Select(ctx, r, l, name); err != nil {
			return err
		}
	}
	items, err := edit.WithGroup(ctx, l, slices.Clone(*named))
	if err != nil {
		return err
	}
	if message == "" {
		if message, err = revertMessage(ctx, r, l, name, items); err != nil {
			return err
		}
	}
	replaced, err := findReplaced(ctx, r, l, head, items)
	if err != nil {
		return err
	}
	if len(replaced) > 0 && kept == nil {
		return replaced[0].refusal(name)
	}

	u, applied, err := newReverter(ctx, l, head, items)
	if err != nil {
		return err
	}
	if err := u.checkMigrations(ctx, r, applied, name); err != nil {
		return err
	}
	var block branch.Block
	var batch branch.Batch
	commit := func(drops map[string]*drop) (err error) {
		if err := u.begin(head, applied, kept, drops); err != nil {
			return err
		}
		if out.Kept, err = u.revertWhole(applied, w, kept != nil); err != nil {
			return err
		}
		on := edit.Current{Branch: b, Head: head, Pending: u.pending}
		block, batch, err = edit.CommitPending(ctx, c, on, edit.CommitRequest{Message: message})
		return err
	}

	// The plain inverse shows whether the revert is whole, and which definitions it removes. See [drop].
	drops, err := findDropped(ctx, l, head, applied)
	if err != nil {
		return err
	}
	if err := commit(drops); err != nil {
		return adviseOnMigration(err, applied)
	}
	if err := u.reviewSchemas(edit.WithWriter(l, w), head, block, name); err != nil {
		return adviseOnMigration(err, applied)
	}
	removes, err := addRemoved(ctx, edit.WithWriter(l, w), head, block, drops)
	if err == nil && removes {
		err = commit(drops)
	}
	if err != nil {
		return err
	}
	for _, x := range replaced {
		out.Kept = append(out.Kept, x.skipped())
	}
	out.CommitResult = edit.CommittedAs(b.Name, block, batch)
	out.CommitResult.Transactions = plumbing.CountChanges(ctx, branch.Chain{Objects: w}, batch)(0, batch.Count)
	if block, err = edit.EnforceOnHead(ctx, c, b, block, c.Repo.Sealer); err != nil {
		return err
	}
	return edit.Advance(ctx, c, b, block.ID)
}

func newSkippedTx(t *branch.TxTrace, why error) SkippedTx {
	out := SkippedTx{Transaction: exchange.TxID{Batch: t.Batch.ID, Index: t.Index}, Why: why.Error()}
	if changed, ok := errors.AsType[*ChangedError](why); ok {
		out.Why = "changed since"
		out.Table = changed.Table
		out.Key = changed.Key
		out.Field = changed.Field
	}
	return out
}

// revertMessage returns the default commit message, which names a range, or quotes the first line of the
// reverted batch's message. A merge of several batches goes by its own message.
func revertMessage(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, name string, items []object.Selection) (string, error) {
	if strings.Contains(name, "..") {
		return "Revert " + name, nil
	}
	batch, err := l.Batch(ctx, items[0].Batch)
	if err != nil {
		return "", err
	}
	commits, err := query.Of(r).CommitsOf(ctx, []object.Hash{batch.ID})
	if err != nil {
		return "", err
	}
	id, message := commits[0], batch.Message
	if slices.ContainsFunc(items, func(s object.Selection) bool { return s.Batch != batch.ID }) {
		if b, err := query.Of(r).Show(ctx, name); err == nil && len(b.Parents) > 1 { // name may also be that of a batch
			id, message = b.ID, display.DescribeMerge(b.Commits()[0].Message, b.Batches)
		}
	}

	line := strings.TrimSpace(words.FirstLine(message))
	if line == "" || len(line) > object.MaxMessageBytes/2 {
		return "Revert " + id.Short(), nil
	}
	return fmt.Sprintf("Revert \"%s\"\n\nThis reverts commit %s.", line, id.Short()), nil
}
