package edition1

import (
	"context"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/repo/object"
	"aergo/table/execution"
)

// A contract call names a function, not a result. So a merge runs the call again on the target's rows, and
// does not compare the two branches' versions of the rows that calls may change. The transactions on these
// rows run in the source's order, and apply if their preconditions hold. A transaction on several rows stays
// atomic: if one of its rows is exempt from comparison, all of its rows are.

// incomingTx is a transaction that a merge brings.
type incomingTx struct {
	span            *branch.Span
	index           uint64
	tx              *object.Transaction
	dict            any
	skipsComparison bool // tx is a call, or touches a row that calls change
}

// calledRows is the set of rows that calls may change, as keys and key prefixes.
type calledRows struct {
	keys     map[string]bool
	prefixes []string
}

func (c *calledRows) has(k string) bool {
	return c.keys[k] || slices.ContainsFunc(c.prefixes, func(prefix string) bool { return strings.HasPrefix(k, prefix) })
}

// filterOut removes from list the unresolved conflicts in rows that contract calls may change, and returns
// the other conflicts.
func (c *calledRows) filterOut(list []branch.Dispute) []branch.Dispute {
	if len(c.keys)+len(c.prefixes) == 0 {
		return list
	}
	return slices.DeleteFunc(list, func(d branch.Dispute) bool { return c.has(string(d.Key)) })
}

// readIncoming reads the merge's transactions into r.incoming. It marks the calls, and the transactions that
// share rows with calls, so that their rows are not compared.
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
		t.skipsComparison = t.tx.Kind == object.TransactionCall
		if !t.skipsComparison {
			continue
		}
		err := touches.Declare(t.tx, t.dict, nil, func(a execution.Access) {
			switch {
			case a.Part == execution.PartAll:
				r.called.prefixes = append(r.called.prefixes, string(a.Key))
			case a.Mode != execution.Read:
				r.called.keys[string(a.Key)] = true
			}
		})
		if err != nil {
			return err
		}
	}
	slices.Sort(r.called.prefixes)
	r.called.prefixes = slices.Compact(r.called.prefixes)
	for again := true; again; {
		again = false
		for i := range r.incoming {
			if t := &r.incoming[i]; !t.skipsComparison && r.spreadCalled(t) {
				t.skipsComparison, again = true, true
			}
		}
	}
	return nil
}

// spreadCalled reports whether t changes a row in r.called, the set of rows that contract calls may change.
// If so, it adds the other rows that t changes to the set.
func (r *comparison) spreadCalled(t *incomingTx) bool {
	var keys []string
	overlaps := false
	r.Runtime.Declare(t.tx, t.dict, nil, func(a execution.Access) {
		if k := string(a.Key); a.Mode != execution.Read && (len(keys) == 0 || keys[len(keys)-1] != k) {
			keys, overlaps = append(keys, k), overlaps || r.called.has(k)
		}
	})
	for _, k := range keys {
		if overlaps {
			r.called.keys[k] = true
		}
	}
	return overlaps
}
