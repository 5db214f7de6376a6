package plumbing

import (
	"context"
	"fmt"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/internal/problem"
)

// ErrLogicLost means that moving a branch would remove its merge logic.
var ErrLogicLost = problem.New("plumbing.logic-lost", "would lose its merge logic")

// checkMergeLogic rejects moving a branch to a block whose state lacks the branch's merge logic, such as a
// block from before the branch was created. A merge avoids this by making a block instead of fast-forwarding.
func (c *Change) checkMergeLogic(ctx context.Context, op string) error {
	if c.Delegated || op == undoOp || op == "commit" { // a commit keeps the logic, and an undo restores an earlier head
		return nil
	}
	for _, e := range c.Branches {
		if e.Old.Name == "" || e.Old.ID != e.New.ID || e.Old.Head == e.New.Head || c.Ledger == nil {
			continue
		}
		l := *c.Ledger
		if c.Writer != nil {
			l.Chain = branch.Chain{Objects: c.Repo.Reader(c.Writer)}
			l.Nodes = nil
		}
		from, to, err := l.BlockPair(ctx, e.Old.Head, e.New.Head)
		if err != nil {
			return err
		}
		if to.Parent == from.ID {
			continue
		}

		keeps, err := l.KeepsMergeLogic(ctx, e.Old, from, to)
		if err != nil && !IsLacking(err) {
			return err
		}
		if err == nil && !keeps {
			advice := fmt.Sprintf("to create a branch without merge logic at that commit, run aergo branch NAME %s", to.ID.Short())
			return hint.With(fmt.Errorf("branch %s %w at commit %s", e.Old.Name, ErrLogicLost, to.ID.Short()), advice)
		}
	}
	return nil
}
