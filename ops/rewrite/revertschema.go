package rewrite

import (
	"cmp"
	"errors"
	"fmt"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/merge"
	"aergo/merge/cellwise"
	"aergo/ops/edit"
	rowkey "aergo/repo/state/key"
)

// reviewSchemas fails with merge.ErrSchemaConflict if the revert, which leads from head to made, conflicts
// about a schema with the work since the reverted transactions. l reads made.
func (u *reverter) reviewSchemas(l *branch.Ledger, head, made branch.Block, name string) error {
	oldest, err := l.Block(u.ctx, u.oldest)
	if err != nil {
		return err
	}
	// Start before that block, since it may also hold work that is not reverted.
	before, err := l.Block(u.ctx, cmp.Or(oldest.Parent, oldest.ID))
	if err != nil {
		return err
	}
	err = cellwise.Move{From: l.State(before), To: l.State(head), Result: l.State(made), IsRevert: true}.Review(u.ctx, l.Runtime)
	if !errors.As(err, new(*cellwise.MoveError)) {
		return err
	}
	return hint.With(fmt.Errorf("revert: %w: %w", merge.ErrSchemaConflict, err),
		"revert the later changes first, or leave this table as it is with aergo revert --keep-changed "+hint.Quote(name))
}

// keptTables holds the conflicts for which a revert leaves tables alone, by the tables' IDs.
type keptTables map[string]*cellwise.MoveError

// check returns an error that wraps edit.ErrConflict if t has changed one of the tables.
func (k keptTables) check(t *branch.TxTrace) error {
	for i := 0; i < len(t.Effects) && len(k) > 0; i++ {
		if _, name, _, err := rowkey.Split(t.Effects[i].Key); err == nil && k[name] != nil {
			return fmt.Errorf("%w: %w", edit.ErrConflict, k[name])
		}
	}
	return nil
}
