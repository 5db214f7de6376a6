package edition1

import (
	"context"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/repo/object"
	"aergo/table/execution"
)

// A call of a contract says what is to be done, and not what is to come of it: so a merge runs it again on
// the rows that are there, and compares neither those nor what else the source has done to them. The
// transactions run in the order of the source, each by what its author saw. A transaction on several rows
// stays whole: what it changes beside such a row is not compared either.

// broughtTx is a transaction that a merge brings.
type broughtTx struct {
	span  *branch.Span
	index uint64
	tx    *object.Transaction
	dict  any
	apart bool // it is on rows that calls change, or is one
}

// calledRows are the rows that calls may change: by their keys, or by how keys begin.
type calledRows struct {
	keys  map[string]bool
	below []string
}

func (c *calledRows) has(k string) bool {
	return c.keys[k] || slices.ContainsFunc(c.below, func(prefix string) bool { return strings.HasPrefix(k, prefix) })
}

// leaveOut returns the disputes about other rows.
func (c *calledRows) leaveOut(list []branch.Dispute) []branch.Dispute {
	if len(c.keys)+len(c.below) == 0 {
		return list
	}
	return slices.DeleteFunc(list, func(d branch.Dispute) bool { return c.has(string(d.Key)) })
}

// gather reads the transactions that the merge brings, and finds those that are not compared.
func (r *reconciling) gather(ctx context.Context, spans []branch.Span) error {
	calls := false
	isAgain := func(s branch.Span) bool { return s.Again }
	spans = slices.DeleteFunc(slices.Clone(spans), isAgain)
	r.brought = make([]broughtTx, 0, min(branch.CountOf(spans), branch.StageTransactions))
	err := branch.EachMerged(ctx, r.Chain, r.Runtime, spans, func(s *branch.Span, index uint64, tx *object.Transaction, dict any) {
		calls = calls || tx.Kind == object.TransactionCall
		r.brought = append(r.brought, broughtTx{span: s, index: index, tx: tx, dict: dict})
	})
	if err != nil || !calls {
		return err
	}
	r.called.keys = map[string]bool{}
	touches := branch.DeclarerOver(ctx, r.Runtime, r.common.state(r.target), r.Directory)
	for i := range r.brought {
		t := &r.brought[i]
		if t.apart = t.tx.Kind == object.TransactionCall; !t.apart {
			continue
		}
		err := touches.Declare(t.tx, t.dict, nil, func(a execution.Access) {
			switch {
			case a.Part == execution.PartAll:
				r.called.below = append(r.called.below, string(a.Key))
			case a.Mode != execution.Read:
				r.called.keys[string(a.Key)] = true
			}
		})
		if err != nil {
			return err
		}
	}
	slices.Sort(r.called.below)
	r.called.below = slices.Compact(r.called.below)
	for again := true; again; {
		again = false
		for i := range r.brought {
			if t := &r.brought[i]; !t.apart && r.isOnCalled(t) {
				t.apart, again = true, true
			}
		}
	}
	return nil
}

// isOnCalled says whether a transaction changes a row that calls change. Then its other rows are like that.
func (r *reconciling) isOnCalled(t *broughtTx) bool {
	var keys []string
	on := false
	r.Runtime.Declare(t.tx, t.dict, nil, func(a execution.Access) {
		if k := string(a.Key); a.Mode != execution.Read && (len(keys) == 0 || keys[len(keys)-1] != k) {
			keys, on = append(keys, k), on || r.called.has(k)
		}
	})
	for _, k := range keys {
		if on {
			r.called.keys[k] = true
		}
	}
	return on
}
