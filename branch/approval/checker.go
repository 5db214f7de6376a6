package approval

import (
	"context"
	"fmt"
	"slices"

	"aergo/branch/chain"
	"aergo/consensus/directory"
	"aergo/internal/hint"
	"aergo/repo/key"
	"aergo/repo/object"
)

// A block names its own branch ID, and any block can be the parent of a block with another ID. So protection
// takes two checks. CheckBlock ensures that a block with a protected ID is approved, and that its parent was
// made under the same rule. CheckHead ensures that the branch points to such a block. Together they keep out
// all unapproved changes.

// Checker checks blocks and branches against the protection rules of Directories. Its errors wrap
// chain.FaultProtected or chain.FaultUnapproved, unless an object could not be read.
type Checker struct {
	chain.Chain
	Directories *directory.Set
	Keys        *key.Cache
}

// hintBypassed is the advice that is shown when a branch's protection rule is broken in a way that no
// ordinary commit or merge can cause.
const hintBypassed = "if the commit is yours, make the change on another branch and run aergo propose; " +
	"if it came from a remote, ask that remote's owner to run aergo verify --all"

// CheckBlock checks that b obeys the protection of its branch, if the branch is protected. The argument cited
// is the Directory that b's header names. CheckBlock executes nothing: ordinary validation checks the block's
// transactions and state.
func (j Checker) CheckBlock(ctx context.Context, b chain.Block, cited *directory.Directory) error {
	rule := cited.ProtectionOf(b.Branch)
	if rule == nil {
		return nil
	}
	if b.Parent.IsZero() {
		return hint.With(fmt.Errorf("%w: it restarts the protected branch %s", chain.FaultProtected, rule.Branch), hintBypassed)
	}

	parent, err := j.Chain.Block(ctx, b.Parent)
	if err != nil {
		return err
	}
	if err := j.checkUnderRule(ctx, parent, cited, rule); err != nil {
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
	if only, err := j.hasOnlySystemCalls(ctx, body); only || err != nil {
		return err
	}
	return j.checkMerge(ctx, b, body, cited, rule)
}

// hasOnlySystemCalls reports whether a body has system batches and nothing else. A network's delegates check
// such batches themselves, and would stall if the batches needed an approval.
func (j Checker) hasOnlySystemCalls(ctx context.Context, body *object.Body) (bool, error) {
	if len(body.Orders) > 0 {
		return false, nil
	}
	for i := range body.Entries {
		if batch, err := j.Batch(ctx, body.Entries[i].Batch); err != nil || !batch.IsSystem() {
			return false, err
		}
	}
	return len(body.Entries) > 0, nil
}

// checkMerge checks that b consists of exactly one approved merge.
func (j Checker) checkMerge(
	ctx context.Context, b chain.Block, body *object.Body, cited *directory.Directory, rule *directory.Protection,
) error {
	hasNoOrder := func(e object.Entry) bool { return e.Order == 0 }
	if len(body.Orders) != 1 || b.Absorbed.IsZero() || slices.ContainsFunc(body.Entries, hasNoOrder) {
		return fmt.Errorf("%w: branch %s accepts only approved merges", chain.FaultUnapproved, rule.Branch)
	}
	if b.MergeMode == object.ModeOurs || b.MergeMode == object.ModeTheirs {
		return hint.With(fmt.Errorf("%w: branch %s does not accept merges with --keep-local or --take-other", chain.FaultUnapproved, rule.Branch),
			"merge the protected branch into yours, resolve the conflicts there, and run aergo propose")
	}
	order, err := j.Order(ctx, body.Orders[0])
	if err != nil {
		return err
	}
	if order.Kind != object.OrderMerge || order.Source != b.Absorbed {
		return hint.With(fmt.Errorf("%w: its merge order does not match its second parent", chain.FaultUnapproved), hintBypassed)
	}
	if order.Holds != nil { // the reviewers have approved all of the source
		return hint.With(fmt.Errorf("%w: branch %s does not accept a merge that holds changes back", chain.FaultUnapproved, rule.Branch),
			"merge the protected branch into yours, resolve the conflicts there, and run aergo propose")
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
		authors[i] = batch.Actor()
	}

	tally := newValidatorsTally(cited, *rule, b.TimeMillis, authors)
	for _, a := range approvals {
		if (Subject{b.Lineage, b.Branch, b.Absorbed}).Verify(j.Keys, a) != nil {
			return hint.With(
				fmt.Errorf("%w: key %s has not approved %s for this branch", chain.FaultUnapproved, a.Key.Short(), b.Absorbed.Short()),
				hintBypassed)
		}
		tally.Add(a.Key)
	}
	if !tally.Met() {
		return hint.With(fmt.Errorf("%w: the merge into %s has only %s", chain.FaultUnapproved, rule.Branch, tally),
			"ask the reviewers to run aergo proposals approve NUMBER; aergo proposals rule shows whose approval is needed")
	}
	return nil
}

// CheckHead checks the head of a protected branch against rule, the branch's protection in d. id is the ID of
// the branch that now has the name given in rule, or zero if there is no such branch. The head must have
// passed CheckBlock.
func (j Checker) CheckHead(ctx context.Context, d *directory.Directory, rule *directory.Protection, id, head object.Hash) error {
	if id != rule.ID {
		return hint.With(fmt.Errorf("%w: the protected branch %s was deleted or replaced", chain.FaultProtected, rule.Branch), hintBypassed)
	}

	b, err := j.Chain.Block(ctx, head)
	if err != nil {
		return err
	}
	return j.checkUnderRule(ctx, b, d, rule)
}

// checkUnderRule checks that b is the block at which the protection rule took effect, or that b was made
// while this rule was in force.
func (j Checker) checkUnderRule(ctx context.Context, b chain.Block, d *directory.Directory, rule *directory.Protection) error {
	if b.ID == rule.Head {
		return nil
	}

	cited, err := j.Directories.At(ctx, j.Objects, b.Directory)
	if err != nil {
		return err
	}
	if cited.Genesis == d.Genesis && rule.Equal(cited.ProtectionOf(b.Branch)) {
		return nil
	}

	// A network charges the fee for a new protection rule with system calls, in a block that the delegate
	// makes in the same turn in which it adds the rule. So that block still refers to the version of the
	// Directory from before the rule.
	if b.Parent == rule.Head && cited.Genesis == d.Genesis {
		body, err := j.Chain.Body(ctx, b)
		if err != nil {
			return err
		}
		if only, err := j.hasOnlySystemCalls(ctx, body); only || err != nil {
			return err
		}
	}
	return hint.With(
		fmt.Errorf("%w: block %s does not satisfy the protection rule of branch %s", chain.FaultProtected, b.ID.Short(), rule.Branch),
		hintBypassed)
}

// CheckAdvertised is like CheckHead for a branch that a remote has advertised. d is the Directory that the
// remote advertised earlier, so the remote's rules may have changed since d. It accepts branches that d does
// not protect.
func (j Checker) CheckAdvertised(ctx context.Context, d *directory.Directory, name string, id, head object.Hash) error {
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
		return nil // an administrator has changed the rule after d
	}
	return j.CheckHead(ctx, d, rule, id, head)
}
