package resolve

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/internal/hint"
	"aergo/merge"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/merging"
	"aergo/ops/plumbing"
	"aergo/ops/renumber"
	"aergo/ops/rewrite"
	"aergo/repo/object"
)

// CherryPick applies transactions to the checked out branch: a single transaction, a whole batch, or all that
// a block applied (see explain.Select). Each keeps its author's signature. If one of them conflicts, or is
// excluded on this branch, nothing changes and the error is ErrConflict. The report then names the row or
// field in conflict and, if a bounded search finds it, the missing transaction that wrote it.
func (v Service) CherryPick(ctx context.Context, name, message string) (exchange.MergeResult, error) {
	var named []object.Selection // selected once, since a branch may move before another attempt
	return v.runOrder(ctx, "cherry-pick", cmp.Or(message, "Cherry-pick "+name),
		object.OrderPick, func(d *decisionBuilder) (_ []object.Selection, err error) {
			if named == nil {
				if named, err = explain.Select(ctx, v.repo, d.ledger, name); err != nil {
					return nil, err
				}
			}
			items, err := edit.WithGroup(ctx, d.ledger, slices.Clone(named))
			if err != nil {
				return nil, err
			}
			return rewrite.WithoutRepeatedReverts(ctx, d.ledger, d.head, items)
		})
}

// DropExcluded permanently drops the excluded transactions that name selects, or all of them if name is
// empty. An open cell with a candidate value from such a transaction keeps the value that it shows.
func (v Service) DropExcluded(ctx context.Context, name, message string) (exchange.MergeResult, error) {
	return v.runOrder(ctx, "excluded drop", cmp.Or(message, "Discard waiting changes"),
		object.OrderDrop, func(d *decisionBuilder) ([]object.Selection, error) {
			return d.selectExcluded(ctx, object.OrderDrop, name)
		})
}

// runOrder makes the blocks that cherry-pick, replay or drop some transactions. The argument kind selects the
// action, and the function choose selects the transactions.
func (v Service) runOrder(
	ctx context.Context, operation, message string, kind object.OrderKind, choose func(*decisionBuilder) ([]object.Selection, error),
) (exchange.MergeResult, error) {
	var out exchange.MergeResult
	err := v.update(ctx, operation, message, func(d *decisionBuilder) error {
		out = exchange.MergeResult{Target: d.branch.Name, Block: d.head.ID, Height: d.head.Height}
		items, err := choose(d)
		if err != nil {
			return err
		}
		if err := (orderStep{d, kind, &out}).run(ctx, items); err != nil {
			return err
		}
		out.Block, out.Height = d.head.ID, d.head.Height
		return nil
	})
	if err != nil {
		return out, err
	}
	err = explain.CountOpen(ctx, v.repo, &out)
	return out, err
}

// orderStep carries out one cherry-pick, replay or drop of transactions for a [decisionBuilder]. It adds its
// results to out.
type orderStep struct {
	*decisionBuilder
	kind object.OrderKind
	out  *exchange.MergeResult
}

// reportDecided adds n transactions to the report's count of dropped transactions if o is a drop, and
// otherwise to its count of applied transactions. It is for transactions that were decided by a new batch
// instead of by a signed order.
func (o orderStep) reportDecided(n int) {
	if o.kind == object.OrderDrop {
		o.out.Dropped += uint64(n)
	} else {
		o.out.Applied += uint64(n)
	}
}

const hintUnapplied = "nothing was changed; aergo why CHANGE shows why one conflicts, and aergo resolve CHANGE --keep-local discards it"

// run makes the blocks for the transactions that items select. A replay or a drop first resolves the
// conflicts in which these transactions wrote one of the competing values, and reports the values that it
// discards.
func (o orderStep) run(ctx context.Context, items []object.Selection) error {
	if o.kind == object.OrderPick {
		return o.pickWithTemplates(ctx, items)
	}

	head := o.head
	rest, err := o.decideListed(ctx, items)
	if err != nil {
		return err
	}
	if err := o.decide(ctx, rest); err != nil {
		return err
	}
	o.out.UpToDate = o.head.ID == head.ID
	if o.out.UpToDate {
		return nil
	}

	ordered := runset.SetOf(rest)
	cells, err := o.describeDecided(ctx, head, func(tx exchange.TxID) bool {
		return o.kind == object.OrderReplay && ordered.Has(tx.Batch, tx.Index)
	}, o.out)
	o.out.GivenUp = slices.DeleteFunc(cells, func(c exchange.OpenCell) bool { return len(c.Others) == 0 })
	return plumbing.IgnoreLacking(err) // only the report needs the earlier values
}

func (o orderStep) pick(ctx context.Context, items []object.Selection) error {
	head, blank := o.head, *o.out
	err := o.decide(ctx, items)
	if errors.Is(err, edit.ErrConflict) || errors.Is(err, merge.ErrSchemaConflict) || errors.Is(err, edit.ErrRefused) {
		o.head = head
		return o.pickByMerge(ctx, items, blank, err)
	}
	if err != nil {
		return err
	}
	if o.head.ID == head.ID {
		return nil
	}
	isDone, err := o.repickBesideHeadings(ctx, items, head, blank)
	if err != nil {
		return err
	}
	if isDone {
		return nil
	}
	return o.followAliases(ctx, head)
}

// decide makes the blocks that cherry-pick, replay or drop the transactions in items. None of these
// transactions may have a value among the candidates of an unresolved conflict. If the error is
// edit.ErrConflict, decide has made no block.
func (o orderStep) decide(ctx context.Context, items []object.Selection) error {
	head, decide := o.head, o.decideWhole
	if o.kind != object.OrderPick {
		decide = o.decideGroups
		parts, rest, err := o.splitParts(ctx, items)
		if err != nil {
			return err
		}
		if len(parts) > 0 {
			if err := o.decideParts(ctx, parts); err != nil {
				return err
			}
			items = rest
		}
	}
	count := len(o.out.Excluded)
	if len(items) > 0 {
		if err := decide(ctx, items); err != nil {
			return err
		}
	}
	if o.kind == object.OrderReplay {
		if err := o.signUnreplayable(ctx, count); err != nil {
			return err
		}
	}

	if left := uint64(len(o.out.Excluded)); left > 0 && (o.kind == object.OrderPick || o.out.Applied == 0) {
		o.head = head
		advice := hintUnapplied
		if o.kind == object.OrderPick {
			advice = "nothing was changed; aergo show COMMIT lists the changes: pick those that apply by their IDs, " +
				"and make the others with aergo put"
		}
		err := fmt.Errorf("%s: %w: %d of %d changes cannot be applied", o.kind, edit.ErrConflict, left, left+o.out.Applied)
		return hint.With(err, advice)
	}
	o.out.UpToDate = o.head.ID == head.ID
	return nil
}

// decideWhole makes a block that cherry-picks, replays or drops entire transactions, and adds their verdicts
// to the report. It makes no block if there is nothing to decide, or if no transaction applies.
func (o orderStep) decideWhole(ctx context.Context, items []object.Selection) error {
	out := o.out
	if len(items) > object.MaxOrderItems {
		return hint.With(fmt.Errorf("%s: %w: %d ranges of transactions are selected, and the limit is %d",
			o.kind, plumbing.ErrTooLarge, len(items), object.MaxOrderItems), "select fewer transactions at a time")
	}
	head := o.head
	migrations, err := o.prepareMigrations(ctx, items)
	if err != nil {
		return err
	}
	res, err := o.runSelection(ctx, o.kind, items, nil)
	o.head = head
	switch {
	case errors.Is(err, merge.ErrNothing):
		out.Already = res.Already
		return nil
	case errors.Is(err, merge.ErrExcluded):
		out.Already = res.Already
		if out.Overruled, err = explain.ExclusionsOf(ctx, o.ledger, o.head, res.Overruled); err != nil {
			return err
		}
		return fmt.Errorf("%s: %w: %s", o.kind, edit.ErrConflict, o.describeExcluded(ctx, out.Overruled))
	case err != nil:
		return err
	}

	if o.kind == object.OrderPick {
		rest, err := o.withoutResults(ctx, items, res.Excluded)
		if err != nil {
			return err
		}
		if len(rest) > 0 {
			return o.decideWhole(ctx, rest)
		}
	}

	o.omitDisplaced(res, items)
	applied, dropped := out.Applied, out.Dropped
	merging.AddResult(out, res)
	if len(res.Excluded) > 0 && o.kind == object.OrderPick {
		out.Needs, err = o.findDependencies(ctx, items, res.Excluded)
		return err
	}
	out.Applied, out.Dropped = out.Applied+applied, out.Dropped+dropped
	if len(res.Excluded) > 0 && res.Applied == 0 {
		return nil
	}
	o.head = res.Block
	if err := o.completeMigrations(ctx, migrations); err != nil {
		return err
	}
	return o.review(ctx, head, *res)
}

// review refuses a cherry-pick or a replay for the conflicts that no precondition shows.
func (o orderStep) review(ctx context.Context, before branch.Block, res merge.Result) error {
	l := edit.WithWriter(o.ledger, o.change.Writer)
	switch o.kind {
	case object.OrderDrop:
		return nil
	case object.OrderReplay:
		return o.checkReplayedRows(ctx, res.Block)
	}
	review := merging.Review{Repo: o.change.Repo, Ledger: l, Before: before, After: res.Block, Made: &res}
	res.Block = o.head // with the converted rows
	return review.Check(ctx, merging.Pick)
}

// checkReplayedRows refuses a replay that applies a transaction to another row than its author meant.
func (d *decisionBuilder) checkReplayedRows(ctx context.Context, made branch.Block) error {
	parent, err := d.ledger.Block(ctx, made.Parent)
	if err != nil {
		return err
	}
	review := merging.Review{Repo: d.change.Repo, Ledger: d.ledger, Before: parent, After: made}
	err = review.Check(ctx, merging.Replay)
	if found, ok := errors.AsType[*renumber.Error](err); ok {
		return hint.With(err, fmt.Sprintf("discard it with aergo resolve %s --keep-local, and make the change again with the right key",
			d.nameOf(ctx, exchange.TxID(found.Tx))))
	}
	return err
}

// withoutResults returns items, the transactions selected for a cherry-pick, without the excluded
// transactions that write only results of formulas. It returns nil if there are no such transactions to
// remove.
func (o orderStep) withoutResults(ctx context.Context, items []object.Selection, excluded []merge.Exclusion) ([]object.Selection, error) {
	byBatch := map[object.Hash][]uint64{}
	for _, x := range excluded {
		byBatch[x.Batch] = append(byBatch[x.Batch], x.Index)
	}
	var results []object.Selection
	for batch, indexes := range byBatch {
		isResult, err := edit.FindResultWrites(ctx, o.ledger, o.head, batch, indexes)
		if err != nil {
			return nil, err
		}
		for _, index := range slices.Sorted(maps.Keys(isResult)) {
			results = runset.Extend(results, object.Selection{Batch: batch, First: index, Count: 1})
		}
	}
	if len(results) == 0 {
		return nil, nil
	}
	return runset.Without(items, results), nil
}

// describeExcluded describes transactions that cannot be picked because they are excluded here.
func (o orderStep) describeExcluded(ctx context.Context, list []exchange.Exclusion) string {
	if len(list) == 1 {
		return fmt.Sprintf("%s is already in conflict on this branch", o.nameOf(ctx, list[0].Transaction))
	}
	return fmt.Sprintf("%d changes are already in conflict on this branch", len(list))
}

// selectExcluded returns the excluded transactions that name selects, with their groups, or all that wait for
// a decision if name is empty. They are in chain order, since later transactions may depend on earlier ones.
func (d *decisionBuilder) selectExcluded(ctx context.Context, kind object.OrderKind, name string) ([]object.Selection, error) {
	if name != "" {
		items, err := explain.Select(ctx, d.change.Repo, d.ledger, name)
		if err != nil {
			return nil, err
		}
		return d.withGroups(ctx, kind, items)
	}
	open, records, err := explain.LeftOutAt(ctx, d.ledger, d.head)
	if err != nil {
		return nil, err
	}
	list, err := explain.OldestFirst(ctx, d.ledger, d.head, open)
	if err != nil {
		return nil, err
	}

	var out []object.Selection
	for _, x := range list {
		if !x.Decided || records.Against(x.Transaction) != nil {
			out = runset.Extend(out, selectOne(x.Transaction))
		}
	}
	if len(out) == 0 {
		return nil, hint.With(fmt.Errorf("excluded: %w: this branch has no excluded transactions", plumbing.ErrNothing),
			"no action is needed: no transaction that a merge left out is waiting to be replayed or dropped")
	}
	return out, nil
}
