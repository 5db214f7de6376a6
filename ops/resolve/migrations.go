package resolve

import (
	"context"
	"errors"
	"fmt"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/migrating"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/execution"
	"aergo/table/migration"
	"aergo/table/value"
)

func (d *decisionBuilder) site() migrating.Site {
	return migrating.Site{Repo: d.change.Repo, Ledger: d.ledger, Writer: d.change.Writer, Branch: d.branch.Name}
}

// prepareMigrations reads the migrations among the transactions of a pick or a replay, and commits what the
// branch's rows need before them.
func (o orderStep) prepareMigrations(ctx context.Context, items []object.Selection) (*migrating.Order, error) {
	if o.kind == object.OrderDrop {
		return new(migrating.Order), nil
	}
	order, err := o.site().ReadOrder(ctx, o.ledger.State(o.head), items)
	if err != nil {
		return nil, err
	}
	effects, err := order.Prepare(ctx)
	if err != nil {
		return nil, err
	}
	return order, o.commitEffects(ctx, effects, "Fill the new columns of this branch's rows", nil)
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
	return o.commitEffects(ctx, effects, "Convert this branch's rows", []object.Extension{migration.Record{Completes: true}.Extension()})
}

const hintMigrateAgain = "nothing was changed; run the migration on this branch instead, as with aergo sql --serve"

// checkNoDataStep refuses to sign some transactions again if a data step is among them. It would list its
// version with the values for its author's rows only.
func (d *decisionBuilder) checkNoDataStep(ctx context.Context, txs []exchange.TxID) error {
	reader := d.newTxReader()
	for _, id := range txs {
		w, err := reader.read(ctx, id)
		if err != nil {
			return err
		}
		if migration.ReadRecord(w.signed.Extensions).HasDataStep() {
			return hint.With(fmt.Errorf("%s: %w: %w, and cannot be given other values", d.nameOf(ctx, id), edit.ErrRefused, migrating.ErrMissed),
				hintMigrateAgain)
		}
	}
	return nil
}

// commitEffects commits a transaction for each effect. The first has the given extensions.
func (o orderStep) commitEffects(ctx context.Context, effects []execution.Effect, message string, marks []object.Extension) error {
	if len(effects) == 0 {
		return nil
	}
	p := branch.NewPendingBatch(o.head)
	for i := range effects {
		if err := o.ledger.Runtime.ForceEffects(effects[i:i+1], p.Open); err != nil {
			return err
		}
		if i+1 < len(effects) && p.Open.SizeBytes() < object.ChunkTargetBytes {
			continue
		}
		if err := markChunk(p.Open, marks); err != nil {
			return err
		}
		marks = nil
		if err := p.CloseChunk(o.change.Writer, true); err != nil {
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

// markChunk gives extensions to the first transaction of a chunk. It marks all as copied, so that they count
// once if somebody else commits the same effects.
func markChunk(b *object.ChunkBuilder, marks []object.Extension) error {
	chunk, err := object.DecodeChunk(b.Encode())
	if err != nil {
		return err
	}
	b.Reset()
	for _, name := range chunk.Names {
		b.Name(name)
	}
	for _, tx := range chunk.Transactions {
		tx.Extensions, marks = object.WithExtension(marks, object.Extension{ID: object.ExtensionCopied}), nil
		b.Add(&tx)
	}
	return nil
}

// listUnshown returns the values that choices would newly show.
func listUnshown(choices []choice) (all []migrating.Listed) {
	for _, c := range choices {
		x := migrating.Listed{Row: c.cell.Row, Cell: c.cell.Field, By: cellmerge.Tx(c.Tx)}
		switch {
		case c.Value == nil || !c.cell.IsHidden && c.cell.Same(c.Option, c.cell.Shown):
			continue
		case c.cell.Field != cellmerge.Existence:
			x.Values = []value.Field{{Name: c.cell.Field, Enc: c.Value}}
		case c.cell.IsHidden:
			x.Values = table.FieldList(c.cell.Fields)
		default:
			x.Values = table.FieldList(c.Value)
		}
		all = append(all, x)
	}
	return all
}

// checkUnits refuses to show values that a conflict has kept from a migration, unless the user replaces them.
func (d *decisionBuilder) checkUnits(ctx context.Context, all []migrating.Listed) error {
	err := d.site().CheckListed(ctx, d.head, all, d.typed)
	if errors.As(err, new(*migrating.RowError)) {
		return hint.With(fmt.Errorf("resolve: %w: %w", edit.ErrRefused, err),
			"give the converted value with aergo resolve TABLE KEY COLUMN=VALUE, or use --keep-local")
	}
	if plumbing.IsLacking(err) {
		return hint.With(fmt.Errorf("resolve: %w: the value may have missed a migration, and this clone lacks the history to tell", edit.ErrRefused),
			"run aergo fetch --unshallow, or give the value with aergo resolve TABLE KEY COLUMN=VALUE")
	}
	return err
}
