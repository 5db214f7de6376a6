package approval

import (
	"context"
	"fmt"
	"slices"

	"aergo/branch/chain"
	"aergo/consensus/directory"
	"aergo/repo/key"
	"aergo/repo/object"
)

// A block states the id of its branch, and any block can be the parent of one with another id. So the rule
// has two halves. A block with a protected id is approved, and goes on from one that was (Block). And the
// branch stands on such a block (Head). Together they leave no way in for what has not been approved.

// Judge holds blocks and branches to the protections of Directories. Its errors wrap chain.FaultProtected or
// chain.FaultUnapproved, or say what could not be read.
type Judge struct {
	chain.Chain
	Directories *directory.Set
	Keys        *key.Cache
}

// Block checks a block if the Directory that it cites protects its branch. It executes nothing: whether the
// block takes what its merge brings, and comes to the state that it names, is checked as for any other.
func (j Judge) Block(ctx context.Context, b chain.Block, cited *directory.Directory) error {
	rule := cited.ProtectionOf(b.Branch)
	if rule == nil {
		return nil
	}
	if b.Parent.IsZero() {
		return fmt.Errorf("%w: it begins the protected branch %s anew", chain.FaultProtected, rule.Branch)
	}

	parent, err := j.Chain.Block(ctx, b.Parent)
	if err != nil {
		return err
	}
	if err := j.keeps(ctx, parent, cited, rule); err != nil {
		return err
	}

	body, err := j.Body(ctx, b)
	if err != nil {
		return err
	}
	isEmpty := len(body.Orders)+len(body.Entries) == 0 && b.Absorbed.IsZero()
	if isEmpty && b.Header.State == parent.Header.State && b.Header.Account == parent.Header.Account {
		return nil
	}
	return j.merge(ctx, b, body, cited, rule)
}

// merge checks that a block is one approved merge and nothing else.
func (j Judge) merge(ctx context.Context, b chain.Block, body *object.Body, cited *directory.Directory, rule *directory.Protection) error {
	isBeside := func(e object.Entry) bool { return e.Order == 0 }
	if len(body.Orders) != 1 || b.Absorbed.IsZero() || slices.ContainsFunc(body.Entries, isBeside) {
		return fmt.Errorf("%w: branch %s takes nothing but approved merges", chain.FaultUnapproved, rule.Branch)
	}
	if b.MergeMode == object.ModeOurs || b.MergeMode == object.ModeTheirs {
		return fmt.Errorf("%w: branch %s takes no merge that chooses a side", chain.FaultUnapproved, rule.Branch)
	}
	order, err := j.Order(ctx, body.Orders[0])
	if err != nil {
		return err
	}
	if order.Kind != object.OrderMerge || order.Source != b.Absorbed {
		return fmt.Errorf("%w: its order does not merge what it absorbs", chain.FaultUnapproved)
	}
	approvals, err := Of(order)
	if err != nil {
		return fmt.Errorf("%w: %w", chain.FaultUnapproved, err)
	}

	authors := make([]directory.Key, len(body.Entries))
	for i := range body.Entries {
		batch, err := j.Batch(ctx, body.Entries[i].Batch)
		if err != nil {
			return err
		}
		authors[i] = batch.Author.Key
	}

	tally := NewTally(cited, *rule, b.TimeMillis, authors)
	for _, a := range approvals {
		if (Subject{b.Lineage, b.Branch, b.Absorbed}).Verify(j.Keys, a) != nil {
			return fmt.Errorf("%w: key %s has not approved %s for this branch", chain.FaultUnapproved, a.Key.Short(), b.Absorbed.Short())
		}
		tally.Add(a.Key)
	}
	if !tally.Met() {
		return fmt.Errorf("%w: the merge into %s has %s", chain.FaultUnapproved, rule.Branch, tally)
	}
	return nil
}

// Head checks the head of a branch that a Directory protects. id is that of the branch with the rule's name,
// zero if there is none. The head has passed Block.
func (j Judge) Head(ctx context.Context, d *directory.Directory, rule *directory.Protection, id, head object.Hash) error {
	if id != rule.ID {
		return fmt.Errorf("%w: the protected branch %s is gone, or another one has its name", chain.FaultProtected, rule.Branch)
	}

	b, err := j.Chain.Block(ctx, head)
	if err != nil {
		return err
	}
	return j.keeps(ctx, b, d, rule)
}

// keeps checks that a block is the one at which a rule of d began, or was made under that rule.
func (j Judge) keeps(ctx context.Context, b chain.Block, d *directory.Directory, rule *directory.Protection) error {
	if b.ID == rule.Head {
		return nil
	}

	cited, err := j.Directories.At(ctx, j.Objects, b.Directory)
	if err != nil {
		return err
	}
	if cited.Genesis != d.Genesis || !rule.Equal(cited.ProtectionOf(b.Branch)) {
		return fmt.Errorf("%w: block %s was not made under the rule of branch %s", chain.FaultProtected, b.ID.Short(), rule.Branch)
	}
	return nil
}

// Shown is Head for a branch that a repository has shown after its Directory d, which may have changed in
// between. It passes branches that d does not protect.
func (j Judge) Shown(ctx context.Context, d *directory.Directory, name string, id, head object.Hash) error {
	at := slices.IndexFunc(d.Protections(), func(p *directory.Protection) bool { return p.Branch == name })
	if at < 0 {
		return nil
	}
	rule := d.Protections()[at]

	b, err := j.Chain.Block(ctx, head)
	if err != nil {
		return err
	}
	cited, err := j.Directories.At(ctx, j.Objects, b.Directory)
	if err != nil {
		return err
	}
	if cited.Genesis == d.Genesis && cited.Height > d.Height && !rule.Equal(cited.ProtectionOf(rule.ID)) {
		return nil // an administrator has changed the rule since
	}
	return j.Head(ctx, d, rule, id, head)
}
