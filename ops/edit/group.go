package edit

import (
	"context"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/repo/object"
)

// Rows that belong into one transaction may be too many for it. They then keep a transaction each, and these
// are marked as a group (object.ExtensionGroup). Whatever selects transactions takes all of a group or none.

// A cut is the point at which a transaction of a draft begins.
type cut struct {
	writes  int    // the recorded writes before it
	pending uint64 // the transactions that these have made
}

// Cut makes WriteTo begin another transaction at this point. The draft must not be rolled back or rebased
// afterwards.
func (d *Draft) Cut() {
	at := cut{pending: d.top().pending.Count()}
	for _, t := range d.levels {
		at.writes += t.rows.count
	}
	d.cuts = append(d.cuts, at)
}

// beginGroup makes the next transactions a group, unless they are tied.
func (s *Script) beginGroup() {
	if s.tie.group.Data == nil {
		s.tie.group = object.GroupExtension(s.top().pending.Count())
	}
}

func (s *Script) endGroup() { s.tie.group = object.Extension{} }

// CompleteGroups adds the rest of their groups to some transactions of p, which are given by index.
func CompleteGroups(ctx context.Context, l *branch.Ledger, p *branch.PendingBatch, isChosen map[uint64]bool) error {
	groups := map[string][]uint64{}
	err := EachPending(ctx, l, p, func(n uint64, tx *object.Transaction, _ *object.Chunk) error {
		if group := tx.Group(); group != "" {
			groups[group] = append(groups[group], n)
		}
		return nil
	})
	for _, members := range groups {
		if slices.ContainsFunc(members, func(n uint64) bool { return isChosen[n] }) {
			for _, n := range members {
				isChosen[n] = true
			}
		}
	}
	return err
}

// WithGroup returns items, or if they are a single member of a group, all of that group.
func WithGroup(ctx context.Context, l *branch.Ledger, items []object.Selection) ([]object.Selection, error) {
	if len(items) != 1 || items[0].Count != 1 {
		return items, nil
	}
	batch, err := l.Batch(ctx, items[0].Batch)
	if err != nil {
		return nil, err
	}
	run, group := items[0], "" // the last run that begins at the member or before it
	err = l.Transactions(ctx, batch, 0, batch.Count, func(n uint64, tx *object.Transaction, _ *object.Chunk) error {
		if group != "" && tx.Group() == group && n == run.First+run.Count {
			run.Count++
		} else if n <= items[0].First {
			run.First, run.Count, group = n, 1, tx.Group()
		}
		return nil
	})
	return []object.Selection{run}, err
}

func errPartOfGroup() error {
	return hint.With(fmt.Errorf("%w: one uncommitted change concerns both these rows and others", ErrRefused),
		"name no table or row, so that it stays whole")
}
