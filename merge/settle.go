package merge

import (
	"cmp"
	"context"
	"slices"

	"aergo/table/cellmerge"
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
