package merging

import (
	"context"

	"aergo/branch"
	"aergo/branch/approval"
	"aergo/consensus/directory"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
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
}

// Run makes the merge in memory. It takes no lock and needs no key. It returns the report, and the number of
// unresolved transactions for which a strict merge would fail. The error is that of the real merge.
func (p Preview) Run(ctx context.Context) (_ exchange.MergeResult, unresolved uint64, _ error) {
	out := exchange.MergeResult{Target: p.Target.Name, Source: p.Source.ID, DryRun: true, Block: p.Target.Head}
	isProtected := plumbing.CheckUnprotected(p.Directory, p.Target) != nil
	m := &job{
		Request: Request{DryRun: true, Approvals: p.Approvals}, repo: p.Repo, ledger: p.Ledger, target: p.Target, out: &out,
		sealer:       p.scratchSealer,
		decidesAlone: p.Directory.Network() == nil,
		isProtected:  isProtected,
		isProposed:   true,
		isApproved:   isProtected || len(p.Approvals) > 0,
	}
	if err := m.makePlan(ctx, p.Source); err != nil {
		return out, 0, err
	}

	err := m.run(ctx)
	out.Block, out.Height = p.Target.Head, m.plan.Target.Height
	return out, m.unresolved.Fresh + m.unresolved.Inherited + m.unresolved.Before, err
}

// useScratch makes the merge write to memory.
func (m *job) useScratch(ctx context.Context) (err error) {
	l, stored := *m.ledger, m.ledger.Objects
	l.IsScratch = func(ctx context.Context, id object.Hash) bool {
		isStored, err := stored.Has(ctx, id)
		return err == nil && !isStored // in doubt, the block is checked in full
	}
	m.ledger = &l
	m.writer, err = store.NewScratch(ctx, l.Objects)
	return err
}

// scratchSealer implements [edit.Sealer] without a key. It names someone who may seal blocks.
func (p Preview) scratchSealer(_ context.Context, l *branch.Ledger) (branch.Signer, error) {
	d := l.Directory
	for _, c := range d.Candidates() {
		if who := d.Identity(c.Name); who != nil && d.Produces(who.Key, p.Repo.Now()) {
			return scratchSigner(object.Identity{Name: who.Name, Key: who.Key}), nil
		}
	}
	return scratchSigner(d.Owner), nil
}

// scratchSigner signs blocks that are never stored or published. Their signatures are not valid.
func scratchSigner(as object.Identity) branch.Signer {
	return branch.Signer{Identity: as, Private: key.FromSeed([key.SeedSize]byte{1})}
}
