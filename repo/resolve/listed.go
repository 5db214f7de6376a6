package resolve

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/law"
	"aergo/branch/runset"
	"aergo/contract/table"
	"aergo/contract/value"
	"aergo/repo/edit"
	"aergo/repo/exchange"
	"aergo/repo/explain"
	"aergo/repo/object"
	"aergo/repo/plumbing"
	"aergo/repo/query"
)

// From edition 2 on a transaction can be excluded although the branch has seen it: a cell lists its value, or
// did so until somebody decided. No order may name such a one.

// seenOf splits a selection into the transactions with listed values, those that had some, and the rest.
func seenOf(ctx context.Context, l *branch.Ledger, head branch.Block, records *explain.Records, items []object.Selection) (listed, decided []exchange.TxID, rest []object.Selection, err error) {
	named := map[object.Hash][]object.Run{}
	for _, s := range items {
		named[s.Batch] = append(named[s.Batch], object.Run{First: s.First, Count: s.Count})
	}
	for batch, runs := range named {
		named[batch] = runset.Union(runs)
	}
	candidates, err := explain.ExcludedAt(ctx, l, head)
	if err != nil {
		return nil, nil, nil, err
	}
	for _, o := range records.Cells {
		for _, x := range o.Others {
			candidates[x.Tx] = true
		}
	}

	closed := map[exchange.TxID]bool{}
	for _, tx := range slices.SortedFunc(maps.Keys(candidates), exchange.TxID.Compare) {
		switch {
		case !slices.ContainsFunc(named[tx.Batch], func(r object.Run) bool { return tx.Index-r.First < r.Count }):
		case records.Standings[law.Tx(tx)].IsAbsent:
		case len(records.Listing(tx)) > 0:
			listed = append(listed, tx)
		case records.Against(tx) == nil:
			closed[tx] = true
		}
	}
	if decided, err = excludedByLaw(ctx, l, head, closed); err != nil {
		return nil, nil, nil, err
	}

	seen := map[object.Hash][]object.Run{}
	for _, tx := range slices.Concat(listed, decided) {
		seen[tx.Batch] = append(seen[tx.Batch], object.Run{First: tx.Index, Count: 1})
	}
	for _, s := range items {
		for _, run := range runset.Subtract([]object.Run{{First: s.First, Count: s.Count}}, seen[s.Batch]) {
			rest = append(rest, object.Selection{Batch: s.Batch, First: run.First, Count: run.Count})
		}
	}
	return listed, decided, rest, nil
}

// excludedByLaw returns those of some transactions that a block of edition 2 or later has excluded.
func excludedByLaw(ctx context.Context, l *branch.Ledger, head branch.Block, txs map[exchange.TxID]bool) (out []exchange.TxID, err error) {
	list, err := explain.OldestFirst(ctx, l, head, txs)
	if err != nil {
		return nil, err
	}
	for i := range list {
		b, err := l.Block(ctx, list[i].Block)
		if err != nil {
			return nil, err
		}
		edition, err := branch.EditionOf(b)
		if err != nil {
			return nil, err
		}
		if edition >= branch.LawEdition {
			out = append(out, list[i].Transaction)
		}
	}
	return out, nil
}

// rewrite returns a transaction that writes the values of one whose cells have been decided since, some of them
// otherwise. All other cells have to be as its author saw them, or as it would leave them.
func rewrite(ctx context.Context, c *plumbing.Change, head branch.Block, tx exchange.TxID, set []RowChange) (*branch.Pending, error) {
	l := c.Ledger
	original, err := l.Batch(ctx, tx.Batch)
	if err != nil {
		return nil, err
	}
	ops, words, err := explain.NewOperationReader(l).Read(ctx, original, tx.Index)
	if err != nil {
		return nil, err
	}
	names := query.NewSchemas(ctx, branch.NewOverlay(ctx, l.Runtime, l.State(head)))
	hint := "aergo excluded show " + tx.String() + " shows its values; aergo put writes one"
	for i := range ops {
		if ops[i].Code.IsDelta() {
			return nil, hinted{fmt.Errorf("%s: %w: what it adds was decided with its row", tx, plumbing.ErrNothing), hint}
		}
		row, _, err := l.State(head).Get(ctx, ops[i].Key)
		if err != nil {
			return nil, err
		}
		isKept := func(at explain.Place) bool {
			return !slices.ContainsFunc(set, func(c RowChange) bool {
				isNamed := func(f value.Field) bool { return f.Name == names.NameOf(c.Table, at.Field) }
				return exchange.RowLabel(c.Table, c.Key) == exchange.RowLabel(words[i].Table, words[i].Key) && slices.ContainsFunc(c.Fields, isNamed)
			})
		}
		if slices.ContainsFunc(explain.Disagreements(&ops[i], row, true), isKept) {
			return nil, hinted{fmt.Errorf("%s: %w: its cells have been decided otherwise since", tx, edit.ErrConflict), hint}
		}
	}
	return authorRepair(ctx, c, head, original, tx.Index, nil, set)
}

// decideListed makes a block that decides the cells which list values of some of the transactions named: a drop
// chooses what they show, a replay these values. It returns what is left for an order. A transaction that
// has been decided since is replayed only if it is named alone.
func decideListed(ctx context.Context, c *plumbing.Change, onBranch object.Hash, head branch.Block, records *explain.Records, kind object.OrderKind, items []object.Selection, message string, out *exchange.Merged) (branch.Block, []object.Selection, error) {
	listed, decided, rest, err := seenOf(ctx, c.Ledger, head, records, items)
	if err == nil && kind == object.OrderReplay && len(listed) == 0 && len(decided) == 1 && len(items) == 1 && items[0].Count == 1 {
		p, err := rewrite(ctx, c, head, decided[0], nil)
		if err != nil {
			return head, nil, err
		}
		out.Applied++
		at, err := commit(ctx, c, onBranch, head, p, message)
		return at, nil, err
	}
	if err != nil || len(listed) == 0 {
		return head, rest, err
	}
	var choices []choice
	for _, tx := range listed {
		for _, o := range records.Listing(tx) {
			if x, _ := o.Of(tx); kind == object.OrderReplay {
				choices = append(choices, choice{o, x})
			} else {
				choices = append(choices, keeping(records, o))
			}
		}
	}
	if err := checkAgree(ctx, c.Ledger, head, choices); err != nil {
		return head, nil, err
	}
	p, err := write(ctx, c, head, choices)
	if err != nil {
		return head, nil, err
	}
	if kind == object.OrderReplay {
		out.Applied += uint64(len(listed))
	} else {
		out.Dropped += uint64(len(listed))
	}
	at, err := commit(ctx, c, onBranch, head, p, message)
	return at, rest, err
}

// repairListed returns the transactions that choose the listed values of a transaction, and set some fields
// otherwise. A field to which it has added gets the new addition in the place of its own.
func repairListed(ctx context.Context, c *plumbing.Change, head branch.Block, cells []*explain.Open, tx exchange.TxID, set []RowChange) (*branch.Pending, error) {
	story, err := explain.Transaction(ctx, c.Repo, fmt.Sprintf("%s.%d", tx.Batch, tx.Index))
	if err != nil {
		return nil, err
	}
	described, err := explain.Describe(ctx, c.Ledger, head, cells)
	if err != nil {
		return nil, err
	}
	var choices []choice
	var typed [][]table.Spec
	isSet := map[*explain.Open]bool{}
	for _, change := range set {
		row := exchange.RowLabel(change.Table, change.Key)
		put := -1 // where the fields are set, all at once
		for _, f := range change.Fields {
			specs, err := setAnew(story.Operations, change, f)
			if err != nil {
				return nil, err
			}
			switch {
			case specs[0].Code.IsDelta():
				typed = append(typed, specs[:1], specs[1:])
				continue
			case put < 0:
				put, typed = len(typed), append(typed, specs)
			default:
				typed[put][0].Fields = append(typed[put][0].Fields, f)
			}
			for i, d := range described {
				if exchange.RowLabel(d.Table, d.Key) == row && d.Field == f.Name {
					isSet[cells[i]] = true
				}
			}
		}
	}
	for _, o := range cells {
		if x, _ := o.Of(tx); !isSet[o] || o.IsHidden {
			choices = append(choices, choice{o, x})
		}
	}
	p, err := write(ctx, c, head, choices)
	if err != nil {
		return nil, err
	}
	return p, author(ctx, c, p, head, typed)
}

// setAnew returns the operations that do with a new value what those of a transaction have done with a field.
func setAnew(ops []exchange.Operation, in RowChange, f value.Field) ([]table.Spec, error) {
	s := table.Spec{Code: table.Put, Table: in.Table, Key: in.Key, Fields: []value.Field{f}}
	if len(in.Key) == 0 {
		s.Code = table.Define
	}
	sets := false
	for _, o := range slices.Backward(ops) {
		if exchange.RowLabel(o.Table, o.Key) != exchange.RowLabel(in.Table, in.Key) {
			continue
		}
		at := slices.IndexFunc(o.Fields, func(own value.Field) bool { return own.Name == f.Name })
		if at < 0 || !o.Code.IsDelta() {
			if sets = sets || !o.Code.IsDelta() && o.Code != table.Del; at >= 0 {
				break
			}
			continue
		}
		back := table.Spec{Code: table.Remove, Table: in.Table, Key: in.Key, Fields: []value.Field{o.Fields[at]}}
		var err error
		switch s.Code = o.Code; o.Code {
		case table.Remove:
			back.Code = table.Append
		case table.Incr:
			back.Code = table.Incr
			back.Fields[0].Enc, err = value.AppendNegated(nil, o.Fields[at].Enc)
		}
		return []table.Spec{back, s}, err
	}
	if !sets {
		return nil, fmt.Errorf("field %s of table %s: %w", f.Name, in.Table, ErrNoSuchChange)
	}
	return []table.Spec{s}, nil
}

// author adds transactions that somebody has typed.
func author(ctx context.Context, c *plumbing.Change, p *branch.Pending, head branch.Block, transactions [][]table.Spec) error {
	err := edit.Author(ctx, c.Repo, c, c.Ledger, p, head, edit.Literally(transactions), new(edit.Prepared))
	if at := (*edit.ApplyError)(nil); errors.As(err, &at) {
		return at.Err
	}
	return err
}
