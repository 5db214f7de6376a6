package resolve

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/ops/edit"
	"aergo/ops/migrating"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/table/execution"
)

// prepareMigrations reads the migrations among the transactions of a pick or a replay, and commits what the
// branch's rows need before them.
func (o orderStep) prepareMigrations(ctx context.Context, items []object.Selection) (*migrating.Order, error) {
	if o.kind == object.OrderDrop || !editions.Of(o.ledger.Edition).SchemaCells {
		return new(migrating.Order), nil
	}
	site := migrating.Site{Repo: o.change.Repo, Ledger: o.ledger, Writer: o.change.Writer, Branch: o.branch.Name}
	order, err := site.ReadOrder(ctx, o.ledger.State(o.head), items)
	if err != nil {
		return nil, err
	}
	effects, err := order.Prepare(ctx)
	if err != nil {
		return nil, err
	}
	return order, o.commitEffects(ctx, effects, "Fill the new columns of this branch's rows")
}

// completeMigrations commits what they need afterwards.
func (o orderStep) completeMigrations(ctx context.Context, order *migrating.Order) error {
	effects, err := order.Complete(ctx, o.ledger.State(o.head))
	if errors.As(err, new(*migrating.RowError)) {
		return hint.With(fmt.Errorf("%s: %w: %w", o.kind, edit.ErrRefused, err), hintMigrateAgain)
	}
	if err != nil {
		return err
	}
	return o.commitEffects(ctx, effects, migrating.CompletionMessage)
}

const hintMigrateAgain = "nothing was changed; run the migration on this branch instead, as with aergo sql --serve"

func (o orderStep) commitEffects(ctx context.Context, effects []execution.Effect, message string) error {
	if len(effects) == 0 {
		return nil
	}
	p := branch.NewPendingBatch(o.head)
	for one := range slices.Chunk(effects, 1) {
		if err := o.ledger.Runtime.ForceEffects(one, p.Open); err != nil {
			return err
		}
		if err := p.CloseChunk(o.change.Writer, false); err != nil {
			return err
		}
	}
	_, err := o.ledger.PendingState(ctx, p, o.head)
	if refused, ok := errors.AsType[*branch.ExcludedError](err); ok {
		return hint.With(fmt.Errorf("%s: %w: the rows cannot be migrated: %s", o.kind, edit.ErrRefused, refused.Rows()), hintMigrateAgain)
	}
	if err != nil {
		return err
	}
	_, err = o.commit(ctx, p, message, nil)
	return err
}
