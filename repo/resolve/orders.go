package resolve

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/merge"
	"aergo/repo/edit"
	"aergo/repo/exchange"
	"aergo/repo/explain"
	"aergo/repo/object"
	"aergo/repo/plumbing"
	"aergo/repo/query"
	"aergo/repo/ref"
)

// CherryPick brings transactions to the checked out branch: one, all of a batch, or all that a block has applied (see
// explain.Select). Each keeps its author's signature. If one of them conflicts, or is excluded here, nothing changes and
// the error is ErrConflict. The report then names the row or field in conflict and, if it is easily found, the missing
// transaction that has written it.
func (v Verbs) CherryPick(ctx context.Context, name, message string) (exchange.Merged, error) {
	r := v.in
	if message == "" {
		message = "Cherry-pick " + name
	}
	return order(ctx, r, "cherry-pick", object.OrderPick, message, func(l *branch.Ledger, _ branch.Block) ([]object.Selection, error) {
		return explain.Select(ctx, r, l, name)
	})
}

// DropExcluded drops excluded transactions for good: those that a name stands for, or all if it is empty. Where
// a cell lists the value of one, it keeps what it shows.
func (v Verbs) DropExcluded(ctx context.Context, name, message string) (exchange.Merged, error) {
	r := v.in
	if message == "" {
		message = "Drop excluded transactions"
	}
	return order(ctx, r, "excluded drop", object.OrderDrop, message, func(l *branch.Ledger, head branch.Block) ([]object.Selection, error) {
		return excludedSelection(ctx, r, l, head, name)
	})
}

// order makes the blocks for an order about the transactions that choose returns.
func order(ctx context.Context, r *plumbing.Repository, verb string, kind object.OrderKind, message string, choose func(*branch.Ledger, branch.Block) ([]object.Selection, error)) (exchange.Merged, error) {
	var out exchange.Merged
	err := r.Update(ctx, verb, func(c *plumbing.Change) error {
		if err := edit.MayAct(ctx, r); err != nil {
			return err
		}
		b, head, err := c.OnCurrentBranch(ctx)
		if err != nil {
			return err
		}
		l := c.Ledger
		out = exchange.Merged{Target: b.Name, Block: b.Head, Height: head.Height}
		items, err := choose(l, head)
		if err != nil {
			return err
		}
		decide := decide
		if l.Edition >= branch.LawEdition && kind != object.OrderPick {
			decide = decideByLaw
		}
		at, err := decide(ctx, r, c, b, head, kind, items, message, &out)
		if err != nil || at.ID == head.ID {
			return err
		}
		moved := b
		moved.Head = at.ID
		out.Block, out.Height = at.ID, at.Height
		return edit.MoveBranch(ctx, r, c, l, c.Writer, b, moved)
	})
	explain.CountOpen(ctx, r, &out, err)
	return out, err
}

// decideByLaw is decide for a replay or a drop from edition 2 on. It reports what it gives up.
func decideByLaw(ctx context.Context, r *plumbing.Repository, c *plumbing.Change, b ref.Branch, head branch.Block, kind object.OrderKind, items []object.Selection, message string, out *exchange.Merged) (branch.Block, error) {
	records, err := explain.RecordsAt(ctx, c.Ledger, head)
	if err != nil {
		return head, err
	}
	at, rest, err := decideListed(ctx, c, b.ID, head, records, kind, items, message, out)
	if err != nil {
		return head, err
	}
	later := *c // which reads the blocks that are made on the way
	later.Ledger = through(c)
	if at, err = decide(ctx, r, &later, b, at, kind, rest, message, out); err != nil {
		return head, err
	}
	if out.UpToDate = at.ID == head.ID; out.UpToDate {
		return head, nil
	}
	cells, err := outcome(ctx, c, records, head, at, func(tx exchange.TxID) bool {
		return kind == object.OrderReplay && slices.ContainsFunc(rest, func(s object.Selection) bool { return s.Batch == tx.Batch && tx.Index-s.First < s.Count })
	})
	out.GivenUp = slices.DeleteFunc(cells, func(c exchange.OpenCell) bool { return len(c.Others) == 0 })
	return at, err
}

// through returns a ledger that reads what a change has written, too.
func through(c *plumbing.Change) *branch.Ledger { return edit.Through(c.Ledger, c.Writer) }

// decide makes the blocks for an order, and returns the last one. It returns the head if there is nothing to decide.
func decide(ctx context.Context, r *plumbing.Repository, c *plumbing.Change, b ref.Branch, head branch.Block, kind object.OrderKind, items []object.Selection, message string, out *exchange.Merged) (branch.Block, error) {
	at := head
	if kind != object.OrderPick {
		parts, rest, err := partsOf(ctx, c.Ledger, head, items)
		if err != nil {
			return head, err
		}
		if len(parts) > 0 {
			if at, err = decideParts(ctx, r, c, b.ID, head, kind, parts, message, out); err != nil {
				return head, err
			}
			items = rest
		}
	}
	if len(items) > 0 {
		var err error
		if at, err = decideWhole(ctx, r, c, b, at, kind, items, message, out); err != nil {
			return head, err
		}
	}
	if left := uint64(len(out.Excluded)); left > 0 && (kind == object.OrderPick || out.Applied == 0) {
		return head, fmt.Errorf("%s: %w: %d of %d", kind, edit.ErrConflict, left, left+out.Applied)
	}
	out.UpToDate = at.ID == head.ID
	return at, nil
}

// decideWhole makes a block of whole transactions, and adds their verdicts to the report. It returns the head if there is
// nothing to decide, or no transaction applies.
func decideWhole(ctx context.Context, r *plumbing.Repository, c *plumbing.Change, b ref.Branch, head branch.Block, kind object.OrderKind, items []object.Selection, message string, out *exchange.Merged) (branch.Block, error) {
	l, w := c.Ledger, c.Writer
	if len(items) > object.MaxOrderItems {
		return head, fmt.Errorf("%s: %w: %d runs of transactions, at most %d fit one order", kind, plumbing.ErrTooLarge, len(items), object.MaxOrderItems)
	}
	signer, err := r.Sealer(ctx, l)
	if err != nil {
		return head, err
	}
	res, err := merge.Select(ctx, l, w, head, kind, items, merge.Request{Branch: b.ID, Message: message, Signer: signer, Now: r.Now()})
	switch {
	case errors.Is(err, merge.ErrNothing):
		out.Already = res.Already
		return head, nil
	case errors.Is(err, merge.ErrExcluded):
		out.Already = res.Already
		if out.Overruled, err = explain.ExclusionsOf(ctx, l, head, res.Overruled); err != nil {
			return head, err
		}
		return head, fmt.Errorf("%s: %w: %s", kind, edit.ErrConflict, excludedHere(out.Overruled))
	case err != nil:
		return head, err
	}
	applied, dropped := out.Applied, out.Dropped
	edit.AddResult(out, res)
	if len(res.Excluded) > 0 && kind == object.OrderPick {
		out.Needs, err = needs(ctx, l, head, items, res.Excluded)
		names := query.NewSchemas(ctx, branch.NewOverlay(ctx, l.Runtime, l.State(head)))
		for i := range out.Needs {
			out.Needs[i].Field = names.NameOf(out.Needs[i].Table, out.Needs[i].Field)
		}
		return head, err
	}
	nothing := len(res.Excluded) > 0 && res.Applied == 0
	out.Applied, out.Dropped = out.Applied+applied, out.Dropped+dropped
	if nothing {
		return head, nil
	}
	return res.Block, nil
}

// excludedHere describes transactions that cannot be picked because they are excluded here.
func excludedHere(list []exchange.Exclusion) string {
	if len(list) == 1 {
		return fmt.Sprintf("%s is excluded here already, as %s", list[0].Transaction, list[0].Reason)
	}
	return fmt.Sprintf("%d transactions are excluded here already", len(list))
}

// excludedSelection returns the excluded transactions that a name stands for, or all that wait for a decision if it is
// empty. They are in the order of the chain, since later ones may depend on earlier ones.
func excludedSelection(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, head branch.Block, name string) ([]object.Selection, error) {
	if name != "" {
		return explain.Select(ctx, r, l, name)
	}
	open, err := explain.ExcludedAt(ctx, l, head)
	if err != nil {
		return nil, err
	}
	disputed, err := explain.DisputedAt(ctx, l, head)
	if err != nil {
		return nil, err
	}
	for id := range disputed {
		open[id] = true
	}
	list, err := explain.OldestFirst(ctx, l, head, open)
	if err != nil {
		return nil, err
	}
	list = slices.DeleteFunc(list, func(x exchange.Exclusion) bool { return x.Decided && disputed[x.Transaction] == nil })
	if len(list) == 0 {
		return nil, fmt.Errorf("excluded: %w: no transactions are excluded here", plumbing.ErrNothing)
	}
	var out []object.Selection
	for i := range list {
		tx := list[i].Transaction
		if n := len(out); n > 0 && out[n-1].Batch == tx.Batch && out[n-1].First+out[n-1].Count == tx.Index {
			out[n-1].Count++
			continue
		}
		out = append(out, object.Selection{Batch: tx.Batch, First: tx.Index, Count: 1})
	}
	return out, nil
}
