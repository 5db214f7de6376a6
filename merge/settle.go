package merge

import (
	"cmp"
	"context"
	"slices"

	"aergo/branch/conflicts"
	"aergo/table/cellmerge"
	"aergo/table/execution"
)

// settler resolves the conflicts that need no person, by values that the merge's author signs.
type settler struct {
	*recalculatedRows
	join func(context.Context, string, *cellmerge.RowResult) (map[string][]byte, error) // may be nil
	// writers has the transactions of the values in conflict, and whether all their values are settled.
	writers map[cellmerge.Tx]bool
	message string
}

// settle implements branch.Sides.Settle.
func (s *settler) settle(row string, merged *cellmerge.RowResult) (values map[string][]byte) {
	message := "Join the changes of both sides"
	if merged.Open[cellmerge.Existence] != nil && s.staysDeleted(row, merged) {
		values, message = map[string][]byte{cellmerge.Existence: nil}, "Keep rows deleted in which only results of formulas have changed"
	} else if s.join != nil && s.err == nil {
		values, s.err = s.join(s.ctx, row, merged)
	}
	if values == nil {
		return nil
	}
	s.message = min(cmp.Or(s.message, message), message)
	for field, cell := range merged.Open {
		_, isSettled := values[field]
		for _, a := range cell {
			wasSettled, isKnown := s.writers[a.By]
			s.writers[a.By] = isSettled && (wasSettled || !isKnown)
		}
	}
	return values
}

// countAsApplied moves the transactions that leave no conflict from res.Excluded to res.Applied.
func (s *settler) countAsApplied(res *Result) {
	before := len(res.Excluded)
	res.Excluded = slices.DeleteFunc(res.Excluded, func(x Exclusion) bool { return s.writers[cellmerge.Tx{Batch: x.Batch, Index: x.Index}] })
	res.Applied += uint64(before - len(res.Excluded))
}

// complete calls Request.Complete. A conflict in a cell that it writes no longer counts.
func (m *orderBuilder) complete(ctx context.Context) error {
	if m.Complete == nil {
		return nil
	}
	res := m.result
	return m.Complete(ctx, m.draft.Run.State(), func(effects []execution.Effect, message string) (*Exclusion, error) {
		count, forced := len(res.Excluded), res.Forced
		if err := m.runEffects(ctx, effects, message); err != nil {
			return nil, err
		}
		if len(res.Excluded) > count {
			return &res.Excluded[count], nil
		}
		isWritten := map[[2]string]bool{}
		for _, e := range effects {
			isWritten[[2]string{string(e.Key)}] = e.Kind == execution.EffectDelete
			for _, f := range e.Fields {
				isWritten[[2]string{string(e.Key), f.Name}] = true
			}
		}
		records, err := conflicts.Open(ctx, m.draft.Run.State())
		if err != nil {
			return nil, err
		}
		res.Excluded = slices.DeleteFunc(res.Excluded, func(x Exclusion) bool {
			return isWritten[[2]string{string(x.Key), x.Field}] && !records.Status(cellmerge.Tx{Batch: x.Batch, Index: x.Index}).IsAbsent
		})
		res.Applied, res.Forced = res.Applied+uint64(count-len(res.Excluded)), forced
		return nil, records.Err()
	})
}
