package edition1

import (
	"context"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/repo/object"
	"aergo/table/execution"
)

// A contract call names a function, not a result. So a merge runs it again on the target's rows, and does not
// compare the rows that calls may change. The transactions on these rows run in the source's order, by their
// preconditions. A transaction on several rows stays atomic: if one of its rows is not compared, none is.

// incomingTx is a transaction that a merge brings.
type incomingTx struct {
	span  *branch.Span
	index uint64
	tx    *object.Transaction
	dict  any
	apart bool // it is a call, or touches a row that calls change
}

// calledRows is the set of rows that calls may change, as keys and key prefixes.
type calledRows struct {
	keys  map[string]bool
	below []string
}

func (c *calledRows) has(k string) bool {
	return c.keys[k] || slices.ContainsFunc(c.below, func(prefix string) bool { return strings.HasPrefix(k, prefix) })
}

// filterOut returns the disputes that are not on these rows.
func (c *calledRows) filterOut(list []branch.Dispute) []branch.Dispute {
	if len(c.keys)+len(c.below) == 0 {
		return list
	}
	return slices.DeleteFunc(list, func(d branch.Dispute) bool { return c.has(string(d.Key)) })
}

// readIncoming reads the merge's transactions, and finds those that are not compared.
func (r *comparison) readIncoming(ctx context.Context, spans []branch.Span) error {
	calls := false
	isAgain := func(s branch.Span) bool { return s.Again }
	spans = slices.DeleteFunc(slices.Clone(spans), isAgain)
	r.incoming = make([]incomingTx, 0, min(branch.CountTransactions(spans), branch.StageTransactions))
	err := branch.EachMerged(ctx, r.Chain, r.Runtime, spans, func(s *branch.Span, index uint64, tx *object.Transaction, dict any) {
		calls = calls || tx.Kind == object.TransactionCall
		r.incoming = append(r.incoming, incomingTx{span: s, index: index, tx: tx, dict: dict})
	})
	if err != nil || !calls {
		return err
	}
	r.called.keys = map[string]bool{}
	touches := branch.NewDeclarer(ctx, r.Runtime, r.common.state(r.target), r.Directory)
	for i := range r.incoming {
		t := &r.incoming[i]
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
		for i := range r.incoming {
			if t := &r.incoming[i]; !t.apart && r.spreadCalled(t) {
				t.apart, again = true, true
			}
		}
	}
	return nil
}

// spreadCalled reports whether t changes a row in r.called, and if so adds its other rows.
func (r *comparison) spreadCalled(t *incomingTx) bool {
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
