package resolve

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/repo/object"
)

// groupsAt returns the groups of a block. It keeps them, since the first question reads all that waits, and
// since update must ask for their errors.
func (d *decisionBuilder) groupsAt(ctx context.Context, b branch.Block) *explain.Groups {
	if d.groups[b.ID] == nil {
		d.groups[b.ID] = explain.GroupsAt(ctx, d.ledger, b)
	}
	return d.groups[b.ID]
}

// withGroups returns items and the waiting transactions that must be decided with them. A replay takes whole
// groups. A drop takes dependents but no leader, so that a group can be rid of a change that blocks it.
func (d *decisionBuilder) withGroups(ctx context.Context, kind object.OrderKind, items []object.Selection) ([]object.Selection, error) {
	groups := d.groupsAt(ctx, d.head)
	var roots []exchange.TxID
	isRoot := map[exchange.TxID]bool{}
	for _, tx := range groups.Selected(items) {
		if kind == object.OrderReplay {
			tx = groups.Of(tx)[0]
		}
		if !isRoot[tx] {
			roots, isRoot[tx] = append(roots, tx), true
		}
	}
	dependents, err := groups.Dependents(roots...)
	if err != nil {
		return nil, err
	}

	first, last := runset.Without(selectAll(roots), items), selectAll(dependents)
	if len(first)+len(runset.Without(last, items)) == 0 {
		return items, nil
	}
	return slices.Concat(first, runset.Without(items, last), last), nil
}

// discard drops waiting transactions and their dependents.
func (d *decisionBuilder) discard(ctx context.Context, txs []exchange.TxID) error {
	if len(txs) == 0 {
		return nil
	}
	items, err := d.withGroups(ctx, object.OrderDrop, selectAll(txs))
	if err != nil {
		return err
	}
	return d.drop(ctx, items)
}

// drop drops just the selected transactions.
func (d *decisionBuilder) drop(ctx context.Context, items []object.Selection) error {
	return orderStep{d, object.OrderDrop, new(exchange.MergeResult)}.decide(ctx, items)
}

// decideGroups replays or drops entire transactions. If one of them fails, it starts over without that one's
// group, so that no group is applied in part, and nothing is taken back for its sake.
func (o orderStep) decideGroups(ctx context.Context, items []object.Selection) error {
	head, report, hadDisplaced := o.head, *o.out, o.hasDisplaced
	for part := range slices.Chunk(items, object.MaxOrderItems/2) { // an order's holds count as items too
		if err := o.decideWhole(ctx, part); err != nil {
			return err
		}
	}
	failed := o.out.Excluded[len(report.Excluded):]
	if len(failed) == 0 || o.head.ID == head.ID {
		return nil
	}

	blocked := withBlockedMembers(o.groupsAt(ctx, head), failed)
	if len(blocked) == len(failed) && !o.hasDisplaced {
		return nil
	}
	left := selectAll(lists.Map(blocked, func(x exchange.Exclusion) exchange.TxID { return x.Transaction }))
	report.Excluded = append(report.Excluded, blocked...)
	o.head, *o.out, o.hasDisplaced = head, report, hadDisplaced
	return o.decideGroups(ctx, runset.Without(items, left))
}

// withBlockedMembers returns failed, followed by the other members of their groups. A transaction that only
// lacks a second leader blocks nothing, or neither leader could be the first to apply.
func withBlockedMembers(groups *explain.Groups, failed []exchange.Exclusion) []exchange.Exclusion {
	all, isDone := slices.Clone(failed), map[exchange.TxID]bool{}
	hasFailed := lists.Set(failed, func(x exchange.Exclusion) exchange.TxID { return x.Transaction })
	for _, x := range failed {
		group := groups.Of(x.Transaction)
		if x.Reason == object.ReasonDependent || isDone[group[0]] {
			continue
		}
		isDone[group[0]] = true
		for _, tx := range group {
			if !hasFailed[tx] {
				all = append(all, exchange.Exclusion{
					Transaction: tx, Reason: object.ReasonHeld, Words: "a change that waits with it cannot be applied",
				})
			}
		}
	}
	return all
}

// applyWaiting applies the groups of the given leaders, or fails. A leader whose preconditions still do not
// hold is signed again.
func (s *rowResolver) applyWaiting(ctx context.Context, leaders ...exchange.TxID) error {
	if len(leaders) > 1 {
		failed, err := s.replayGroups(ctx, leaders...)
		if err != nil {
			return err
		}
		if failed == nil {
			return nil
		}
	}

	for _, tx := range leaders {
		failed, err := s.replayGroups(ctx, tx)
		if err != nil {
			return err
		}
		if failed == nil {
			continue
		}
		if failed.Transaction != tx || !failed.Reason.Conflict() {
			return s.refuseWaiting(ctx, tx, failed)
		}
		if err := s.signAgain(ctx, tx); err != nil {
			return err
		}
	}
	return nil
}

// replayGroups replays the groups of leaders together. If one cannot be applied, it makes no block and
// returns the obstacle.
func (s *rowResolver) replayGroups(ctx context.Context, leaders ...exchange.TxID) (*exchange.Exclusion, error) {
	items, err := s.withGroups(ctx, object.OrderReplay, selectAll(leaders))
	if err != nil {
		return nil, err
	}
	return s.replayItems(ctx, items)
}

// replayItems is like replayGroups, for the given transactions.
func (s *rowResolver) replayItems(ctx context.Context, items []object.Selection) (*exchange.Exclusion, error) {
	head := s.head
	var tried exchange.MergeResult
	err := orderStep{s.decisionBuilder, object.OrderReplay, &tried}.decide(ctx, items)
	if err != nil && (!errors.Is(err, edit.ErrConflict) || len(tried.Excluded) == 0) {
		return nil, err
	}

	waits := map[exchange.TxID]bool{}
	for _, x := range tried.Excluded {
		waits[x.Transaction] = !x.Partial
	}
	for _, x := range tried.Excluded {
		if err != nil || !x.Partial && (x.Reason != object.ReasonDependent || s.toApply[x.Transaction]) {
			s.head = head
			return &x, nil
		}
	}
	for _, item := range items {
		for i := range item.Count {
			if tx := (exchange.TxID{Batch: item.Batch, Index: item.First + i}); !waits[tx] {
				s.noteFollower(tx)
			}
		}
	}
	return nil, s.settleReplayed(ctx, head, items)
}

// noteFollower records that tx was applied along with a chosen transaction.
func (s *rowResolver) noteFollower(tx exchange.TxID) {
	if !s.toApply[tx] {
		s.toApply[tx], s.followers = true, append(s.followers, tx)
	}
}

// refuseWaiting returns the error for the group of leader, which cannot be applied because of x.
func (d *decisionBuilder) refuseWaiting(ctx context.Context, leader exchange.TxID, x *exchange.Exclusion) error {
	name, why := d.nameOf(ctx, x.Transaction), strings.TrimSuffix(x.Reason.String()+": "+x.Words, ": ")
	switch {
	case x.Transaction != leader:
		return hint.With(fmt.Errorf("%s: %w: the later change %s waits with it, and cannot be applied: %s",
			d.nameOf(ctx, leader), edit.ErrRefused, name, why),
			"fix the cause first, or discard the later change: aergo resolve "+name+" --keep-local")
	case x.Reason == object.ReasonDependent:
		return hint.With(fmt.Errorf("%s: %w: it builds on a change that is not applied", name, edit.ErrRefused), adviseRepeating(name))
	}
	return hint.With(fmt.Errorf("%s: %w: %s", name, edit.ErrRefused, why),
		"fix the cause first, or apply it with other values: aergo resolve "+name+" FIELD=VALUE")
}

func adviseRepeating(name string) string {
	return "discard it with aergo resolve " + name + " --keep-local, and make the change again on the present rows"
}
