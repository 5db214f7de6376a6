package merge

import (
	"context"
	"errors"
	"fmt"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/merge/cellwise"
	"aergo/repo/object"
)

// ReviewPending returns a *branch.ExcludedError if pending transactions have moved into a conflict about a
// schema.
func ReviewPending(ctx context.Context, runtime branch.Runtime, m cellwise.Move) error {
	err := m.Review(ctx, runtime)
	if found := new(cellwise.MoveError); errors.As(err, &found) {
		return &branch.ExcludedError{Exclusions: []object.Exclusion{found.Exclusion}}
	}
	return err
}

// ReviewPick fails with ErrSchemaConflict if a cherry-pick on target has made a block in which a merge would
// have found a conflict about a schema.
//
// Work on the target is unknown to the picked author if it is neither in the block that they saw, nor in that
// block's merge bases. Compared with their block alone, their own unpicked changes would look like such work.
func ReviewPick(ctx context.Context, l *branch.Ledger, target branch.Block, picked *Result) error {
	first, err := l.Batch(ctx, picked.Entries[0].Batch)
	if err != nil {
		return err
	}
	seen, err := l.Block(ctx, first.Mark.Block)
	if err != nil {
		return err
	}
	var found *cellwise.MoveError
	move := cellwise.Move{From: l.State(seen), To: l.State(target), Result: l.State(picked.Block)}
	if err := move.Review(ctx, l.Runtime); !errors.As(err, &found) {
		return err
	}

	bases, err := Base(ctx, l.Chain, target, seen)
	if err != nil {
		return err
	}
	for _, base := range bases {
		move.From = l.State(base)
		if err := move.Review(ctx, l.Runtime); !errors.As(err, &found) {
			return err
		}
	}
	return hint.With(fmt.Errorf("cherry-pick: %w: %w", ErrSchemaConflict, found),
		"nothing was changed; aergo diff "+seen.ID.Short()+" HEAD shows the changes that its author has not seen")
}
