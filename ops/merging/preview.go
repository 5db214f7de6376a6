package merging

import (
	"context"

	"aergo/branch"
	"aergo/branch/approval"
	"aergo/consensus/directory"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/plumbing"
	"aergo/repo/ref"
)

// Preview is the merge of a proposal that is only tried out.
type Preview struct {
	Repo   *plumbing.Repository
	Ledger *branch.Ledger
	// Directory is that of the repository which would make the merge. In a clone, that may be the origin.
	Directory *directory.Directory
	Target    ref.Branch
	Source    branch.Block
	// Approvals are those given so far. A protected target is assumed to get the approvals that it needs.
	Approvals []approval.Approval
	Forward   Forwarding
	// IgnoresProtection tries the merge as if the target were not protected.
	IgnoresProtection bool
	// FindsDiscarded asks for Trial.Discarded.
	FindsDiscarded bool
}

// Trial is the outcome of a [Preview].
type Trial struct {
	Merged     exchange.MergeResult
	Unresolved uint64 // the number of transactions and workbooks for which a strict merge would fail
	// Signers has the keys of the batches that the merge block decides. Their approvals would not count.
	Signers   []directory.Key
	Discarded explain.Discarded
}

// Run makes the merge in memory. It takes no lock and needs no key. The error is that of the real merge.
func (p Preview) Run(ctx context.Context) (Trial, error) {
	out := exchange.MergeResult{Target: p.Target.Name, Source: p.Source.ID, DryRun: true, Block: p.Target.Head}
	isProtected := plumbing.CheckUnprotected(p.Directory, p.Target) != nil && !p.IgnoresProtection
	m := &job{
		Request: Request{DryRun: true, Approvals: p.Approvals, Forward: p.Forward},
		repo:    p.Repo, ledger: plumbing.AsUpgraded(p.Ledger), target: p.Target, out: &out,
		sealer:       p.Repo.ScratchSealer,
		decidesAlone: p.Directory.Network() == nil,
		isProtected:  isProtected,
		isProposed:   true,
		isApproved:   isProtected || len(p.Approvals) > 0,
	}
	if err := m.makePlan(ctx, p.Source); err != nil {
		return Trial{Merged: out}, err
	}

	err := m.run(ctx)
	trial := Trial{Merged: out, Unresolved: m.unresolved.Fresh + m.unresolved.Inherited + m.unresolved.Before}
	trial.Unresolved += uint64(len(out.Workbooks))
	trial.Merged.Block, trial.Merged.Height = p.Target.Head, m.plan.Target.Height
	if err == nil && !out.UpToDate {
		err = p.inspect(ctx, m, &trial)
	}
	return trial, err
}

// inspect adds to trial what only the block that m has made can tell.
func (p Preview) inspect(ctx context.Context, m *job, trial *Trial) error {
	l := m.ledger
	if !m.out.FastForward {
		l = edit.WithWriter(l, m.writer)
	}
	made, err := l.Block(ctx, m.out.Block)
	if err != nil {
		return err
	}
	batches, _, err := l.Batches(ctx, made)
	if err != nil {
		return err
	}
	for _, batch := range batches {
		trial.Signers = append(trial.Signers, batch.Actor())
	}

	if p.FindsDiscarded {
		blocks := explain.MergeBlocks{Before: m.plan.Target, Source: m.plan.Source, After: made, Forms: p.Repo.Opts.Forms}
		trial.Discarded, err = blocks.FindDiscarded(ctx, l, m.out, WithoutChoice)
	}
	return err
}
