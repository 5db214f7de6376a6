package mempool

import (
	"context"

	"aergo/branch/dirtyrows"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/repo/state"
	"aergo/repo/store"
	"aergo/table"
)

// enforceConstraints calls [edit.Enforce] for the transactions that were written since its last call. Seal
// checks again, since a batch may run on another state; this check gives its author the error at once.
func (w *lineWriter) enforceConstraints(ctx context.Context) (err error) {
	if w.unchecked == nil {
		return nil
	}
	t := plumbing.Transition{Ledger: edit.WithWriter(w.ledger, w.scratch), Before: w.checked, IsEdit: true}
	if t.After, err = applyRows(ctx, w.scratch, w.checked, w.unchecked); err != nil {
		return err
	}
	err = edit.Enforce(ctx, w.calls.Repo, &t, func(corrections [][]table.Spec) (err error) {
		for _, specs := range corrections {
			if err := w.write(specs); err != nil {
				return err
			}
		}
		t.After, err = applyRows(ctx, w.scratch, w.checked, w.unchecked)
		return err
	})
	w.checked, *w.unchecked = t.After, dirtyrows.Rows{}
	return err
}

// watchConstraints prepares enforceConstraints, if the branch has constraints.
func (w *lineWriter) watchConstraints(ctx context.Context, on BaseState) error {
	has, err := edit.HasConstraints(ctx, w.calls.Repo, w.state)
	if !has {
		return err
	}
	w.unchecked = new(dirtyrows.Rows)
	w.overlay.RecordIn(w.unchecked)
	w.checked, err = applyRows(ctx, w.scratch, w.state, on.Changes)
	return err
}

// checkConstraints fails if changing some rows of the head's state breaks a constraint.
func (t tip) checkConstraints(ctx context.Context, r *plumbing.Repository, rows *dirtyrows.Rows) error {
	before := t.ledger.State(t.head)
	has, err := edit.HasConstraints(ctx, r, before)
	if !has {
		return err
	}
	scratch, err := store.NewScratch(ctx, t.ledger.Objects)
	if err != nil {
		return err
	}
	after, err := applyRows(ctx, scratch, before, rows)
	if err != nil {
		return err
	}
	return r.Opts.Constraints.Check(ctx, r, plumbing.Transition{Ledger: edit.WithWriter(t.ledger, scratch), Before: before, After: after})
}

// applyRows returns tree with some changed rows, and puts its new nodes into w.
func applyRows(ctx context.Context, w store.Writer, tree state.Tree, rows *dirtyrows.Rows) (state.Tree, error) {
	return state.New(w, tree.Root()).Update(ctx, w, rows.Edits(), 1)
}
