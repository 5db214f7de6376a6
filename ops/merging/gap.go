package merging

import (
	"cmp"
	"context"

	"aergo/branch"
	"aergo/merge"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/repo/object"
)

// forwardOverGap handles a pull that could not be planned because the remote has pruned blocks that this
// clone never received. The parameter lacking is the planning error. No merge is possible then. But if the
// source descends from the target, the remote has applied or excluded all of the target's transactions, and
// the branch can move to the source.
func (m *job) forwardOverGap(ctx context.Context, c *plumbing.Change, source branch.Block, lacking error) error {
	l := m.ledger
	if m.Strict || m.DryRun || m.Mode != object.ModeExclude || !m.decidesAlone {
		return lacking
	}
	head, err := l.Block(ctx, m.target.Head)
	if err != nil {
		return err
	}

	if descends, err := merge.IsAncestor(ctx, l.Chain, head, source); err != nil || !descends {
		return cmp.Or(err, lacking)
	}
	if keeps, err := l.KeepsMergeLogic(ctx, m.target, head, source); err != nil || !keeps {
		return cmp.Or(err, lacking)
	}
	if bypasses, err := bypassesClosing(ctx, l, head, source); err != nil || bypasses {
		return cmp.Or(err, lacking)
	}
	if leaves, err := m.leavesItsChain(ctx, head, source); err != nil || leaves {
		return cmp.Or(err, lacking)
	}
	if may, err := m.canAdopt(ctx, source); err != nil || !may {
		return cmp.Or(err, lacking)
	}

	err = branch.EachMissing(ctx, l.Verdicts(head), l.Verdicts(source), func(e branch.BatchVerdicts) error {
		for _, run := range e.Runs {
			if run.Verdict.Applied() {
				m.out.Applied += run.Count
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	m.out.FastForward = true
	m.out.Block, m.out.Height = source.ID, source.Height
	return edit.Advance(ctx, c, m.target, source.ID)
}
