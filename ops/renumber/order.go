package renumber

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"

	"aergo/branch"
	"aergo/internal/lists"
)

// CompareOrders compares the orders in which a and b have run the calls that have created rows on both. It is
// negative if the first call that differs is older on a, and positive if it is older on b. It is zero if the
// orders are equal, give the same keys, or cannot be traced.
func (c Checker) CompareOrders(ctx context.Context, a, b branch.Block) (int, error) {
	j, err := c.newJob(ctx, b, a)
	if err != nil {
		return 0, err
	}
	shares, err := j.sharesBatches()
	if !shares {
		return 0, err
	}
	onA, err := j.listCreators(j.ours)
	if err != nil {
		return 0, err
	}
	onB, err := j.listCreators(j.theirs)
	if err != nil {
		return 0, err
	}

	onA, onB = selectShared(onA, onB), selectShared(onB, onA)
	created := map[branch.TxID][]string{}
	for _, f := range onA {
		created[f.tx] = f.created
	}
	hasOtherKeys := func(f *footprint) bool { return !slices.Equal(f.created, created[f.tx]) }
	if j.hasGaps || !slices.ContainsFunc(onB, hasOtherKeys) {
		return 0, nil
	}
	return slices.CompareFunc(onA, onB, func(x, y *footprint) int {
		return cmp.Or(
			cmp.Compare(x.batch.TimeMillis, y.batch.TimeMillis), bytes.Compare(x.tx.Batch[:], y.tx.Batch[:]), cmp.Compare(x.tx.Index, y.tx.Index))
	}), nil
}

// sharesBatches reports whether both chains have taken the same two batches since their fork. That is much
// faster to find out than to execute their blocks.
func (j *job) sharesBatches() (bool, error) {
	var sides [2]map[string]bool
	shared := 0
	for side, chain := range [][]stretch{j.ours, j.theirs} {
		sides[side] = map[string]bool{}
		for i := range chain {
			body, err := j.Ledger.Body(j.ctx, chain[i].block)
			if err != nil {
				return false, j.noteGap(err)
			}
			for _, e := range body.Entries {
				id := string(e.Batch[:])
				if side == 1 && sides[0][id] && !sides[1][id] {
					shared++
				}
				sides[side][id] = true
			}
		}
	}
	return shared > 1, nil
}

// listCreators returns the calls on a chain that create rows, in the order in which they have run.
func (j *job) listCreators(chain []stretch) (calls []*footprint, _ error) {
	for i := len(chain) - 1; i >= 0; i-- {
		creates, err := j.hasNewRow(chain[i].parent, chain[i].block, anyRow)
		if err != nil {
			return nil, err
		}
		if !creates {
			continue
		}
		footprints, err := j.trace(&chain[i])
		if errors.Is(err, branch.ErrInvalid) { // a clone's block need not be valid here
			j.hasGaps = true
		} else if j.noteGap(err) != nil {
			return nil, err
		}
		calls = append(calls, slices.DeleteFunc(footprints, func(f *footprint) bool { return !f.isCall || len(f.created) == 0 })...)
	}
	return calls, nil
}

// selectShared returns the calls that are among others too.
func selectShared(calls, others []*footprint) []*footprint {
	isOther := lists.Set(others, func(f *footprint) branch.TxID { return f.tx })
	return slices.DeleteFunc(slices.Clone(calls), func(f *footprint) bool { return !isOther[f.tx] })
}
