package plumbing

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"aergo/branch"
	"aergo/branch/approval"
	"aergo/consensus/directory"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/repo/ref"
)

// ProposalsBranch stores the proposals of a repository. Only package proposal changes its tables.
const ProposalsBranch ref.Name = "aergo.proposals"

// ErrProtected means that a branch accepts only approved proposals.
var ErrProtected = problem.New("repo.protected", "is protected")

// ProtectedError returns the error for a change that violates a branch's protection.
func ProtectedError(rule *directory.Protection) error {
	return fmt.Errorf("branch %s %w: changes need a proposal with %s", rule.Branch, ErrProtected, approval.DescribeRule(rule))
}

// CheckUnprotected fails if b is protected or is ProposalsBranch, and so accepts no direct changes.
func CheckUnprotected(d *directory.Directory, b ref.Branch) error {
	if rule := d.ProtectionOf(b.ID); rule != nil {
		return ProtectedError(rule)
	}
	if b.Name == ProposalsBranch {
		return proposalsBranchError()
	}
	return nil
}

func proposalsBranchError() error {
	return hint.With(fmt.Errorf("branch %s: %w: only aergo proposals can change it", ProposalsBranch, ErrNotPermitted),
		"work on another branch: aergo checkout NAME")
}

// checkProtections rejects a change after which a protected branch would no longer verify, regardless of the
// command and of the signer. Changes that delegates have agreed on were already checked by them.
func (c *Change) checkProtections(ctx context.Context, op string) error {
	r := c.Repo
	moves := false
	if c.Delegated {
		return nil
	}
	for _, e := range c.Branches {
		if cmp.Or(e.Old.Name, e.New.Name) == ProposalsBranch && !c.Proposing && op != undoOp {
			return proposalsBranchError()
		}
		moves = moves || e.Old.Name != ""
	}
	changesDirectory := c.Config != nil && c.Config.DirectoryHead() != r.Config().DirectoryHead()
	if c.Reinstates || !moves && !changesDirectory {
		return nil
	}

	l, err := r.Ledger(ctx)
	if err != nil {
		return err
	}
	checker := l.ProtectionChecker()
	if c.Writer != nil {
		checker.Objects = r.Reader(c.Writer)
	}
	next := l.Directory
	if changesDirectory {
		if next, err = r.Directories.At(ctx, checker.Objects, c.Config.DirectoryHead()); err != nil {
			return err
		}
	}
	for _, e := range c.Branches {
		if err := checkProtectedMove(ctx, checker, l.Directory, next, e); err != nil {
			return err
		}
	}

	if !changesDirectory {
		return nil
	}
	return r.CheckNewRules(ctx, checker, l.Directory, next.Protections())
}

// checkProtectedMove allows a protected branch to advance only by a single block that satisfies its rule in
// d, the newest Directory. The block may instead cite next, the Directory after the same change, if that has
// the same rule. The empty block that follows the revocation of a key does so.
func checkProtectedMove(ctx context.Context, checker approval.Checker, d, next *directory.Directory, e RefEdit[ref.Branch]) error {
	rule := d.ProtectionOf(e.Old.ID)
	if rule == nil || e.Old == e.New {
		return nil
	}
	if e.New.ID != rule.ID {
		return ProtectedError(rule)
	}

	b, err := checker.Chain.Block(ctx, e.New.Head)
	if err != nil {
		return err
	}
	if b.Directory == next.ID && rule.Equal(next.ProtectionOf(rule.ID)) {
		d = next
	}
	if b.Parent != e.Old.Head || b.Branch != rule.ID || b.Directory != d.ID {
		return ProtectedError(rule)
	}
	if err = checker.CheckBlock(ctx, b, d); errors.Is(err, branch.ErrInvalid) {
		return ProtectedError(rule)
	}
	return err
}

// CheckNewRules checks the protection rules that d does not have yet. It fails with directory.ErrBadChange if
// a rule's branch does not exist, or has moved since the rule was signed: such a branch could never move
// again.
func (r *Repository) CheckNewRules(
	ctx context.Context, checker approval.Checker, d *directory.Directory, rules []*directory.Protection,
) error {
	for _, rule := range rules {
		if rule.Equal(d.ProtectionOf(rule.ID)) {
			continue
		}

		b, err := r.Refs.Branch(ctx, ref.Name(rule.Branch))
		if errors.Is(err, ref.ErrNotFound) || errors.Is(err, ref.ErrBadName) || b.Name == ProposalsBranch {
			return hint.With(fmt.Errorf("directory: %w: there is no branch %q to protect", directory.ErrBadChange, rule.Branch),
				"aergo branch lists the branches")
		}
		if err == nil {
			err = checker.CheckHead(ctx, d, rule, b.ID, b.Head)
		}
		if errors.Is(err, branch.ErrInvalid) {
			return hint.With(fmt.Errorf("directory: %w: branch %s changed in the meantime", directory.ErrBadChange, rule.Branch),
				"run the command again")
		}
		if err != nil {
			return err
		}
	}
	return nil
}
