package resolve

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/internal/hint"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/keytext"
	"aergo/table/migration"
)

// If a computed UPDATE has missed a row, one of the two waits (ops/merging/updates.go). To take it leaves the
// row as it is. This file has the other answer.

// chooseWaiting chooses the transactions that wait for the requested row.
func (s *rowResolver) chooseWaiting(context.Context) error {
	for i := range s.described {
		for _, c := range s.described[i].Others {
			if c.Waits && c.By != nil {
				s.toApply[c.By.Transaction] = true
			}
		}
	}
	if len(s.toApply) == 0 {
		return errNotMissed(s.rowLabel())
	}
	return nil
}

func errNotMissed(what string) error {
	return hint.With(fmt.Errorf("%s: %w: no computed UPDATE has missed a row", what, edit.ErrRefused), hintChoices)
}

// runAgain applies the chosen transactions, and gives the missed rows their values. Definitions come last,
// since they may need these values, or convert them.
func (s *rowResolver) runAgain(ctx context.Context) error {
	s.message = cmp.Or(s.message, "Apply waiting changes")
	leaders, err := s.inExclusionOrder(ctx, s.toApply)
	if err != nil {
		return err
	}
	items, err := s.withGroups(ctx, object.OrderReplay, selectAll(leaders))
	if err != nil {
		return err
	}
	early, err := s.listBeforeDefinition(ctx, items)
	if err != nil {
		return err
	}
	if early == nil {
		return errNotMissed(s.nameOf(ctx, leaders[0]))
	}

	before := s.head
	if err := s.replayWhole(ctx, leaders[0], early); err != nil {
		return err
	}
	effects, err := s.findMissedValues(ctx, before, early)
	if err != nil {
		return err
	}
	if effects == nil {
		return errNotMissed(s.nameOf(ctx, leaders[0]))
	}
	order := orderStep{decisionBuilder: s.decisionBuilder, kind: object.OrderReplay}
	if err := order.commitEffects(ctx, effects, "Run an UPDATE on the rows that it has missed", nil); err != nil {
		return err
	}
	return s.replayWhole(ctx, leaders[0], runset.Without(items, early))
}

// listBeforeDefinition returns the part of items before their first change of a schema.
func (d *decisionBuilder) listBeforeDefinition(ctx context.Context, items []object.Selection) (early []object.Selection, _ error) {
	reader := d.newTxReader()
	for _, item := range items {
		for i := range item.Count {
			tx := exchange.TxID{Batch: item.Batch, Index: item.First + i}
			w, err := reader.read(ctx, tx)
			if err != nil {
				return nil, err
			}
			if slices.ContainsFunc(w.ops, func(op table.Op) bool { return op.Code == table.Define }) {
				return early, nil
			}
			early = runset.Extend(early, selectOne(tx))
		}
	}
	return early, nil
}

// replayWhole applies some transactions of leader's group, or fails.
func (s *rowResolver) replayWhole(ctx context.Context, leader exchange.TxID, items []object.Selection) error {
	if len(items) == 0 {
		return nil
	}
	failed, err := s.replayItems(ctx, items)
	if err != nil {
		return err
	}
	if failed != nil {
		return s.refuseWaiting(ctx, leader, failed)
	}
	return nil
}

// findMissedValues returns the writes that close the gaps which a replay of items has left.
func (d *decisionBuilder) findMissedValues(ctx context.Context, before branch.Block, items []object.Selection) ([]execution.Effect, error) {
	gaps, err := d.site().FindGapsToClose(ctx, before, d.head, items)
	if err != nil {
		return nil, err
	}
	var effects []execution.Effect
	isWritten := map[string]bool{}
	for _, gap := range gaps {
		for _, row := range gap.Rows {
			if row.Doubt == "" && isWritten[row.Key] {
				row.Doubt = "it has missed another UPDATE too, and the order may matter"
			}
			if row.Doubt != "" {
				err := fmt.Errorf("%s: %w: the UPDATE cannot run again: %s", keytext.NameRow(row.Key), edit.ErrRefused, row.Doubt)
				return nil, hint.With(err,
					"nothing was changed; use --take-other, and then give such rows their values yourself")
			}
			effects, isWritten[row.Key] = append(effects, row.Effects...), true
		}
	}
	return effects, nil
}

// adviseOnUpdate sets c.MayRunAgain. A trial runs the statement on its whole table. So it is made once for
// all rows of a table that are held for one cause, and otherwise only for an UPDATE.
func (a *Adviser) adviseOnUpdate(ctx context.Context, cell *exchange.OpenCell, c *exchange.Claim) error {
	if !c.Waits || c.By == nil || len(cell.Key) == 0 {
		return nil
	}
	isUpdate, err := a.beginsUpdate(ctx, c.By.Transaction)
	if err != nil {
		return plumbing.IgnoreLacking(err)
	}
	at := [2]string{cell.Table, c.Cause}
	runs, isTried := a.runsAgain[at]
	switch {
	case !isUpdate && (isTried || c.Reason != object.ReasonHeld):
		c.MayRunAgain = runs
		return nil
	case c.DependentCount > maxTriedDependents || a.trialsLeft == 0:
		c.MayRunAgain = isUpdate && c.Reason == object.ReasonHeld
		return nil
	}

	d, err := a.newTrial(ctx, c.By.Author)
	if err != nil {
		return err
	}
	s := d.newRowResolver(requestFor(cell, c))
	s.toApply[c.By.Transaction] = true
	c.MayRunAgain = s.runAgain(ctx) == nil
	if !isUpdate {
		a.runsAgain[at] = c.MayRunAgain
	}
	return nil
}

// beginsUpdate reports whether a transaction begins a computed UPDATE whose statement is recorded.
func (a *Adviser) beginsUpdate(ctx context.Context, id exchange.TxID) (bool, error) {
	w, err := a.txs.read(ctx, id)
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(migration.ReadUpdates(w.signed.Extensions), func(u migration.Update) bool { return u.Statement != nil }), nil
}
