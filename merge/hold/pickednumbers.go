package hold

import (
	"bytes"
	"context"

	"aergo/branch"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/table/cellmerge"
	"aergo/table/operation"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// A picked transfer must change the balances just as a merge of it would. Otherwise two branches with the
// same transactions differ by an amount that none of them accounts for, and their next merge mixes the two.

// setNumber is a number that a transaction of several operations sets.
type setNumber struct {
	object.Exclusion
	number      []byte
	fingerprint object.Hash // of the transaction
}

// FindCoincidences returns the transactions that find a number which they would set, because a call has led
// to it. They then change nothing, while they would count in a merge that runs them before the call.
func (m Move) FindCoincidences(ctx context.Context, l *branch.Ledger) (found []object.Exclusion, _ error) {
	sets, err := m.readSetNumbers(ctx, l, true)
	if err != nil {
		return nil, err
	}
	if len(sets) == 0 {
		return nil, nil
	}
	r, err := Policy{}.compare(ctx, l, m.Head, m.Seen)
	if err != nil {
		return nil, err
	}
	for _, s := range sets {
		if r.past.Call(r.target(), r.source(), string(s.Key)) != (cellmerge.Tx{}) {
			found = append(found, s.Exclusion)
		}
	}
	return found, r.Err()
}

// FindRepeats returns the transactions that change a number, although an equal one has done so before, and
// others have set it back. A merge counts equal transactions once.
func (m Move) FindRepeats(ctx context.Context, l *branch.Ledger) (found []object.Exclusion, _ error) {
	sets, err := m.readSetNumbers(ctx, l, false)
	if err != nil {
		return nil, err
	}
	if len(sets) == 0 {
		return nil, nil
	}
	r, err := Policy{}.compare(ctx, l, m.Head, m.Seen)
	if err != nil {
		return nil, err
	}
	rows, isMade := map[string]bool{}, map[object.Hash]bool{}
	for _, s := range sets {
		rows[string(s.Key)] = true
	}
	for _, c := range r.unseen(rows) {
		isMade[fingerprint(c)] = true
	}
	for _, s := range sets {
		if isMade[s.fingerprint] {
			found = append(found, s.Exclusion)
		}
	}
	return found, r.Err()
}

// readSetNumbers returns either the numbers that were there already, or the others.
func (m Move) readSetNumbers(ctx context.Context, l *branch.Ledger, wereThere bool) (sets []setNumber, _ error) {
	if m.Seen.ID == m.Head.ID || !editions.Of(l.Edition).Holds {
		return nil, nil
	}
	for _, s := range m.Spans {
		note := branch.WithNames(l.Runtime, func(index uint64, tx *object.Transaction, dict any) error {
			l.Runtime.Operations(tx, dict, func(ops []operation.Op) {
				sets = appendSetNumbers(sets, &change{Tx: cellmerge.Tx{Batch: s.Batch.ID, Index: index}, Body: tx, Ops: ops})
			})
			return nil
		})
		if err := l.Transactions(ctx, s.Batch, s.First, s.Count, note); err != nil {
			return nil, err
		}
	}

	wanted := sets[:0]
	for _, s := range sets {
		row, _, err := m.Before.Get(ctx, s.Key)
		if err != nil {
			return nil, err
		}
		if was, _ := rowcodec.Lookup(row, s.Field); value.Equal(was, s.number) == wereThere {
			wanted = append(wanted, s)
		}
	}
	return wanted, nil
}

func appendSetNumbers(sets []setNumber, c *change) []setNumber {
	if len(c.Ops) < 2 {
		return sets
	}
	id := fingerprint(c)
	for _, op := range c.Ops {
		for _, f := range op.Fields {
			if op.Code == operation.Put && value.IsNumber(f.Value) && !operation.SeenMatches(f.Seen, f.Value) {
				x := object.Exclusion{Index: c.Index, Reason: object.ReasonFieldChanged, Key: bytes.Clone(op.Key), Field: f.Name}
				sets = append(sets, setNumber{x, bytes.Clone(f.Value), id})
			}
		}
	}
	return sets
}
