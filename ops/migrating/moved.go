package migrating

import (
	"context"
	"errors"
	"slices"

	"aergo/branch"
	"aergo/internal/lists"
	"aergo/merge/cellwise"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table/migration"
	"aergo/table/operation"
)

// ErrMissed is wrapped if a change and a migration with a data step were made without each other.
var ErrMissed = errors.New("a migration has computed rows from other rows")

// FindMoved examines transactions that were made on seen, and have taken a branch from before to after. It
// reports whether that is wrong for a data step, and whether that step is among them.
//
// A data step needs the rows that its author had. Any other change needs the same data steps on its tables.
// isChosen is set if a person has decided for the transactions, which overrules a guess.
func (s Site) FindMoved(ctx context.Context, seen, before, after branch.Block, isChosen bool) (isIncoming, isWrong bool, _ error) {
	may := false
	for _, other := range [...]state.Tree{s.Ledger.State(seen), s.Ledger.State(after)} {
		differs, err := migration.MayLieBetween(ctx, s.Ledger.State(before), other)
		if err != nil {
			return false, false, err
		}
		may = may || differs
	}
	if !may {
		return false, false, nil
	}

	moved, err := s.readWorkOf(ctx, before, after)
	if err != nil {
		return false, false, err
	}
	apart, err := s.readWorkOf(ctx, before, seen)
	if err != nil {
		return false, false, err
	}
	incoming, unseen := moved.steps[1], apart.steps[0]
	isMoved := lists.Set(incoming, func(x *step) branch.TxID { return x.first().Tx })
	lacked := slices.DeleteFunc(slices.Clone(apart.steps[1]), func(x *step) bool { return isMoved[x.first().Tx] })
	signedOn, err := s.readSignedOn(ctx, slices.Concat(incoming, unseen))
	if err != nil {
		return false, false, err
	}
	if moved.hasUnconvertedRow(signedOn) {
		return false, true, nil
	}
	saw := func(by, x *step) bool { // by the block that it was signed on, since a pick applies it elsewhere
		return by.first().Batch == x.first().Batch || moved.past.History().Has(signedOn[by.first().Batch], x.first().Tx)
	}
	touches := func(x, m *step) bool {
		return moved.touches(x, m) && (!isChosen || m.guess == nil || m.guess.mixesUnits(x))
	}
	all := slices.Concat(incoming, unseen)
	for i, m := range all {
		for j := 0; j < len(all) && m.tables != nil; j++ {
			x := all[j]
			if min(i, j) >= len(incoming) || !touches(x, m) || saw(x, m) || saw(m, x) {
				continue
			}
			if i < len(incoming) || m.twin == nil {
				return i < len(incoming), true, nil
			}
		}
	}
	for _, y := range lacked {
		for _, x := range incoming {
			if touches(y, x) || y.twin == nil && touches(x, y) {
				return x.tables != nil, true, nil
			}
		}
	}
	return false, false, errors.Join(moved.past.Err(), apart.past.Err())
}

// hasUnconvertedRow reports whether the second side has a conversion, and a change of its table that was
// signed on the same block without it. An [Order] takes these for one commit, and would not convert the row.
func (w *Work) hasUnconvertedRow(signedOn map[object.Hash]object.Hash) bool {
	past := w.past.History()
	for _, m := range w.steps[1] {
		conversions := m.listConversions()
		isConverted := func(op *operation.Op) bool { return isData(op) && conversions[op.Table] != nil }
		for i := 0; i < len(w.steps[1]) && len(conversions) > 0; i++ {
			x := w.steps[1][i]
			a, b := m.first().Tx, x.first().Tx
			if a.Batch != b.Batch && signedOn[a.Batch] == signedOn[b.Batch] && x.hasOp(isConverted) && !past.Saw(a, b) && !past.Saw(b, a) {
				return true
			}
		}
	}
	return false
}

// readSignedOn returns the block on which each batch of some steps was signed.
func (s Site) readSignedOn(ctx context.Context, steps []*step) (map[object.Hash]object.Hash, error) {
	signedOn := map[object.Hash]object.Hash{}
	for _, x := range steps {
		if id := x.first().Batch; signedOn[id].IsZero() {
			batch, err := s.Ledger.Batch(ctx, id)
			if err != nil {
				return nil, err
			}
			signedOn[id] = batch.Mark.Block
		}
	}
	return signedOn, nil
}

func (s Site) readWorkOf(ctx context.Context, a, b branch.Block) (*Work, error) {
	past, err := cellwise.TryForward(ctx, s.Ledger, a, b)
	if err != nil {
		return nil, err
	}
	return s.ReadWork(ctx, past, [...]branch.Block{a, b})
}

// touches reports whether a step changes the tables of a data step.
func (w *Work) touches(x, migration *step) bool {
	if migration.tables == nil {
		return false
	}
	_, found := w.findTouched(x, migration.tables)
	return found
}
