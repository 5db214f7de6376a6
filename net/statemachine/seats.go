package statemachine

import (
	"cmp"
	"context"
	"fmt"

	"aergo/consensus/directorytree"
	"aergo/ops/admin"
	"aergo/ops/governance"
	"aergo/ops/mempool"
	"aergo/repo"
	"aergo/repo/key"
)

// SetSeated sets the currently elected delegates (see package term). They vote on any amendments that the
// next block proposes. delegates is nil, as it is initially, while the chain has no election terms.
func (s *Sandbox) SetSeated(delegates []key.Public) { s.seated = delegates }

// CheckVoters fails if a signed change of the Directory proposes an amendment whose voters are not the
// delegates. seated lists the currently elected delegates, and is nil while the chain has no election terms.
func (m Machine) CheckVoters(ctx context.Context, s repo.Submission, seated []key.Public) error {
	a, err := mempool.ReadBatch(ctx, m.Inside(), s)
	if err != nil {
		return err
	}
	return admin.CheckVoters(ctx, m.Inside(), a, seated)
}

// checkVoters checks the voters of the amendments in the new blocks of the Directory.
func (t *transition) checkVoters(ctx context.Context) error {
	for _, b := range t.blocks {
		if !b.Branch.IsZero() {
			continue
		}
		before, err := t.ledger.DirectoryAt(ctx, b.Parent)
		if err != nil {
			return err
		}
		after, err := t.ledger.DirectoryAt(ctx, b.ID)
		if err != nil {
			return err
		}
		if err := governance.CheckVoters(before, after.Amendments(), t.seated); err != nil {
			return fmt.Errorf("%w: %w", directorytree.ErrInvalid, err)
		}
	}
	return nil
}

// CountOrigins returns, for each server's key, how many batches of a delegate's turn name that server as the
// place where they were submitted. from and to are the trees before and after the turn, which must be valid.
// It skips batches that a merge brings in, since they were counted on the branch to which they were
// submitted.
func (m Machine) CountOrigins(ctx context.Context, from, to *directorytree.Tree) (map[key.Public]uint64, error) {
	l, err := m.Inside().Ledger(ctx)
	if err != nil {
		return nil, err
	}

	counts := map[key.Public]uint64{}
	for _, moved := range directorytree.Diff(from, to).Branches {
		old, _ := from.Branch(moved.Name)
		for at := moved.Head; at != cmp.Or(old.Head, moved.Root); {
			b, err := l.Block(ctx, at)
			if err != nil {
				return nil, err
			}
			added, err := readNewBlock(ctx, m.Inside(), l, b)
			if err != nil {
				return nil, err
			}
			added.countOrigins(counts)
			at = b.Parent
		}
	}
	return counts, nil
}

func (b *newBlock) countOrigins(counts map[key.Public]uint64) {
	for i, batch := range b.batches {
		// A batch may be spread over several entries or blocks. Count it only in the entry that holds its
		// first transaction.
		entry := &b.body.Entries[i]
		if entry.Order != 0 || len(entry.Runs) == 0 || entry.Runs[0].First != 0 {
			continue
		}
		if origin, ok := batch.Origin(); ok {
			counts[origin]++
		}
	}
}
