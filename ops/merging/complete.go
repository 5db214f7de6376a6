package merging

import (
	"context"
	"slices"

	"aergo/merge"
	"aergo/merge/hold"
)

// complete adds the signer's own transactions to a merge block, unless it meets an obstacle.
func (m *job) complete(ctx context.Context, d *merge.Draft) (none obstacle, _ error) {
	ruled, err := m.findRuledCells(ctx, d)
	if err != nil {
		return none, err
	}
	restatements, err := m.listRestatements(d, ruled)
	if err != nil {
		return none, err
	}
	if restatements != nil {
		return obstacle{restatements: restatements}, nil
	}

	corrections := m.corrections
	isFirstTry := corrections == nil
	if isFirstTry {
		if corrections, err = m.findCorrections(ctx, d); err != nil {
			return none, err
		}
		if slices.ContainsFunc(corrections, func(c correction) bool { return c.needsRoom || c.isBlocked(d.Sides) }) {
			return obstacle{blocked: corrections}, nil
		}
	}

	err = m.migrateRows(ctx, d)
	if c := findRepetition(corrections, hold.FaultsOf(err)); c != nil {
		if isFirstTry { // the statements may succeed where the notes of the schema do not
			return obstacle{blocked: corrections}, nil
		}
		m.failures[c.name]++
		return none, errUncorrectable
	}
	if err != nil {
		return none, err
	}
	if err := m.correctRows(ctx, d, corrections); err != nil {
		return none, err
	}
	if err := m.settleCells(ctx, d, ruled); err != nil {
		return none, err
	}
	if err := m.settleEmptyCells(ctx, d); err != nil {
		return none, err
	}
	return none, m.settleTwins(ctx, d)
}
