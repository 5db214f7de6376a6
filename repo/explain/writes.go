package explain

import (
	"context"
	"errors"

	"aergo/branch"
	"aergo/contract"
	"aergo/repo/object"
	"aergo/repo/query"
)

// declaredWrite is a write to a row that an applied transaction declares.
type declaredWrite struct {
	batch  branch.Batch
	index  uint64
	access contract.Access
}

// errStop ends a replay or an iteration whose caller has seen enough. It does not leave the package.
var errStop = errors.New("stop")

// errUntold says that a call has no access list, and can tell only the tables that it may change.
var errUntold = errors.New("a call may change any row")

// eachWrite calls fn, in block order, for all writes to wanted rows that the applied transactions of a body
// declare. At a call that cannot tell its rows it executes the block, and begins again with what that shows.
// The access is valid until fn returns.
func eachWrite(ctx context.Context, l *branch.Ledger, in branch.Block, body *object.Body, wanted func(key []byte) bool, fn func(declaredWrite) error) error {
	write := func(batch branch.Batch, index uint64, a contract.Access) error {
		switch {
		case a.Part == contract.PartAll && len(a.Key) > 0:
			return errUntold
		case a.Mode == contract.Read || !wanted(a.Key):
			return nil
		}
		return fn(declaredWrite{batch, index, a})
	}
	if err := query.EachDeclared(ctx, l, in, body, write); !errors.Is(err, errUntold) {
		return err
	}

	return l.Trace(ctx, in, func(t branch.Traced) error {
		for i := range t.Effects {
			for _, a := range accessesOf(&t.Effects[i]) {
				if err := write(t.Batch, t.Index, a); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// accessesOf returns what an effect writes.
func accessesOf(e *contract.Effect) (all []contract.Access) {
	if e.Kind != contract.EffectFields {
		return []contract.Access{{Key: e.Key, Part: contract.PartRow, Mode: contract.Write}}
	}
	for _, f := range e.Fields {
		all = append(all, contract.Access{Key: e.Key, Part: contract.PartField, Field: f.Name, Mode: contract.Write})
	}
	return all
}
