package explain

import (
	"context"
	"errors"

	"aergo/branch"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/table/execution"
)

// declaredWrite is a write to a row that an applied transaction declares.
type declaredWrite struct {
	batch  branch.Batch
	index  uint64
	access execution.Access
}

// errStop ends a replay or an iteration early. It is never returned from the package.
var errStop = errors.New("stop")

// errUnknownAccess says that a call has no access list, and declares only the tables that it may change.
var errUnknownAccess = errors.New("a call may change any row")

// eachWrite calls fn, in block order, for each write to a wanted row that the applied transactions of a body
// declare. If a call does not declare its rows, eachWrite executes the block and starts over with the actual
// writes, so fn may see a write twice. The access is valid until fn returns.
func eachWrite(
	ctx context.Context, l *branch.Ledger, in branch.Block, body *object.Body, wanted func(key []byte) bool, fn func(declaredWrite) error,
) error {
	write := func(batch branch.Batch, index uint64, a execution.Access) error {
		switch {
		case a.Part == execution.PartAll && len(a.Key) > 0:
			return errUnknownAccess
		case a.Mode == execution.Read || !wanted(a.Key):
			return nil
		}
		return fn(declaredWrite{batch, index, a})
	}
	if err := query.EachDeclared(ctx, l, in, body, write); !errors.Is(err, errUnknownAccess) {
		return err
	}

	return l.Trace(ctx, in, func(t branch.TxTrace) error {
		for i := range t.Effects {
			for _, a := range effectWrites(&t.Effects[i]) {
				if err := write(t.Batch, t.Index, a); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// effectWrites returns a write access for each field that the row change e modifies, or a single write access
// if e changes the row as a whole.
func effectWrites(e *execution.Effect) (all []execution.Access) {
	if e.Kind != execution.EffectFields {
		return []execution.Access{{Key: e.Key, Part: execution.PartRow, Mode: execution.Write}}
	}
	for _, f := range e.Fields {
		all = append(all, execution.Access{Key: e.Key, Part: execution.PartField, Field: f.Name, Mode: execution.Write})
	}
	return all
}
