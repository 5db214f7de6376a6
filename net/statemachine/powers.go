package statemachine

import (
	"context"
	"fmt"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/consensus/directorytree"
	"aergo/ops/governance"
)

// checkPowers checks that administrators have the delegates' permits for the new blocks, if the network
// requires that. A block of the Directory then has one batch, so that all its effects have one author.
func (t *transition) checkPowers(ctx context.Context, c *governance.Charter) error {
	if !c.Directory.Network().Supervised {
		return nil
	}
	for _, b := range t.blocks {
		if !b.Branch.IsZero() {
			continue
		}
		if len(b.batches) != 1 {
			return fmt.Errorf("%w: a block of the Directory has %d batches", directorytree.ErrInvalid, len(b.batches))
		}
		before, err := t.ledger.DirectoryAt(ctx, b.Parent)
		if err != nil {
			return err
		}
		after, err := t.ledger.DirectoryAt(ctx, b.ID)
		if err != nil {
			return err
		}
		if err := governance.CheckDirectoryPowers(before, b.batches[0].Author.Key, &after.View); err != nil {
			return err
		}
	}

	from, err := defaultHead(ctx, t.ledger, t.from)
	if err != nil {
		return err
	}
	to, err := defaultHead(ctx, t.ledger, t.to)
	if err != nil {
		return err
	}
	return c.CheckPowers(ctx, t.ledger, from, to)
}

// checkErasers is like checkPowers, for the erasures of a turn.
func (s *Sandbox) checkErasers(ctx context.Context, l *branch.Ledger, erased []erasure.SignedRecord) error {
	if len(erased) == 0 {
		return nil
	}
	c, err := charterOf(ctx, s.home, s.at)
	if err != nil {
		return err
	}
	head, err := defaultHead(ctx, l, s.at)
	if err != nil {
		return err
	}
	for _, e := range erasure.Join(erased) {
		if err := c.CheckErasure(ctx, l, head, e); err != nil {
			return err
		}
	}
	return nil
}

func defaultHead(ctx context.Context, l *branch.Ledger, t *directorytree.Tree) (branch.Block, error) {
	b, _ := t.Branch(t.Default)
	return l.Block(ctx, b.Head)
}
