package merge

import (
	"context"
	"errors"
	"fmt"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/merge/cellwise"
	"aergo/merge/hold"
	"aergo/merge/lineage"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table/migration"
)

// ReviewPending returns a *branch.ExcludedError if pending transactions have moved into a conflict about a
// schema.
func ReviewPending(ctx context.Context, runtime branch.Runtime, m cellwise.Move) error {
	err := m.Review(ctx, runtime)
	if err == nil {
		err = m.ReviewUnits(ctx)
	}
	if found := new(cellwise.MoveError); errors.As(err, &found) {
		return &branch.ExcludedError{Exclusions: []object.Exclusion{found.Exclusion}}
	}
	return err
}

// A PickFault lists transactions that must not run on another block than they were made for.
type PickFault struct {
	Exclusions []object.Exclusion
	Cause      error
}

var (
	errMiscounted = errors.New("other changes on this branch have set the same numbers")
	errEqual      = errors.New("another change has led to the same number, and only a merge asks whether both count")
)

// FindPickFault returns the transactions that miss the row that their author saw, or else those that
// change a number differently than a merge would. It returns nil if there are none.
func FindPickFault(ctx context.Context, l *branch.Ledger, p lineage.Pick, policy hold.Policy) (*PickFault, error) {
	found, err := p.FindMisdirected(ctx, l)
	if err != nil {
		return nil, err
	}
	if len(found) > 0 {
		return &PickFault{found, lineage.ErrOtherRow}, nil
	}
	if found, err = p.FindMissedDeletions(ctx, l); err != nil {
		return nil, err
	}
	if len(found) > 0 {
		return &PickFault{found, lineage.ErrMoved}, nil
	}
	found, err = hold.FindMiscounted(ctx, l, p)
	if err != nil {
		return nil, err
	}
	equal, err := policy.FindEqualChanges(ctx, l, p)
	switch {
	case len(found) > 0:
		return &PickFault{append(found, equal...), errMiscounted}, err
	case len(equal) > 0:
		return &PickFault{equal, errEqual}, err
	}
	return nil, err
}

// ReviewPendingEdits returns a *branch.ExcludedError, which wraps the cause of a PickFault, if the pending
// transactions in was have one.
func ReviewPendingEdits(ctx context.Context, l *branch.Ledger, was branch.Batch, m branch.PendingMove, policy hold.Policy) error {
	seen, err := l.Block(ctx, was.Mark.Block)
	if err != nil {
		return err
	}
	pick := lineage.Pick{Seen: seen, Head: m.Head, Spans: []branch.Span{{Batch: was, Count: was.Count}}, Before: m.Before, After: m.After}
	fault, err := FindPickFault(ctx, l, pick, policy)
	if err == nil && fault == nil {
		fault, err = findMissedStep(ctx, l, was, seen, m)
	}
	if err != nil {
		return err
	}
	if fault == nil {
		return nil
	}
	for i := range fault.Exclusions {
		fault.Exclusions[i].Index += m.All.Count() - was.Count
	}
	return fmt.Errorf("%w; %w", &branch.ExcludedError{Exclusions: fault.Exclusions}, fault.Cause)
}

// ReviewPick fails with ErrSchemaConflict if a cherry-pick on target has made a block in which a merge would
// have found a conflict about a schema, or that has values in other units than their column.
func ReviewPick(ctx context.Context, l *branch.Ledger, target branch.Block, picked *Result) error {
	if err := checkUnseenWork(ctx, l, target, picked); err != nil {
		return err
	}
	return checkUnits(ctx, l, target, picked)
}

// checkUnseenWork fails if the picked changes do not fit the target's work, or the reverse.
//
// Work on the target is unknown to the picked author if it is neither in the block that they saw, nor in that
// block's merge bases. Compared with their block alone, their own unpicked changes would look like such work.
func checkUnseenWork(ctx context.Context, l *branch.Ledger, target branch.Block, picked *Result) error {
	seen, err := l.SignedOn(ctx, picked.Entries[0].Batch)
	if err != nil {
		return err
	}
	var found *cellwise.MoveError
	move := cellwise.Move{From: l.State(seen), To: l.State(target), Result: l.State(picked.Block), IsCompleted: true}
	if err := move.Review(ctx, l.Runtime); !errors.As(err, &found) {
		return err
	}
	if err := checkTablesExist(ctx, move); err != nil {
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

// checkTablesExist fails if picked rows would begin a table without the schema that their author saw.
func checkTablesExist(ctx context.Context, m cellwise.Move) error {
	return state.DiffWithin(ctx, m.From, m.Result, migration.SchemaSpan(), func(k, _, now []byte) error {
		_, name, _, err := key.Split(k)
		if err != nil || now != nil {
			return err
		}
		prefix := key.TablePrefix(name)
		before, err := m.To.CountRange(ctx, prefix, key.PrefixEnd(prefix))
		if err != nil || before > 0 {
			return err
		}
		if after, err := m.Result.CountRange(ctx, prefix, key.PrefixEnd(prefix)); err != nil || after == 0 {
			return err
		}
		return hint.With(fmt.Errorf("cherry-pick: %w: this branch has no table %s", ErrSchemaConflict, name),
			"nothing was changed; first pick the commit that creates the table, which aergo log BRANCH "+name+" lists last")
	})
}

// checkUnits asks cellwise.Move.ReviewUnits for each picked author. A merge commit has several, and its own
// signer has converted the rows of the others.
func checkUnits(ctx context.Context, l *branch.Ledger, target branch.Block, picked *Result) error {
	for _, e := range picked.Entries {
		seen, err := l.SignedOn(ctx, e.Batch)
		if err != nil {
			return err
		}
		err = cellwise.Move{From: l.State(seen), To: l.State(target), Result: l.State(picked.Block)}.ReviewUnits(ctx)
		if errors.As(err, new(*cellwise.MoveError)) {
			return hint.With(fmt.Errorf("cherry-pick: %w: %w", ErrSchemaConflict, err),
				"nothing was changed; aergo diff "+seen.ID.Short()+" HEAD shows how the column differs; pick or revert its migration first")
		}
		if err != nil {
			return err
		}
	}
	return nil
}
