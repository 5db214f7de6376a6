package mempool

import (
	"context"
	"fmt"
	"sync"

	"aergo/branch"
	"aergo/consensus/directorytree"
	"aergo/ops/governance"
	"aergo/ops/plumbing"
	"aergo/repo/object"
)

// The checks in this file give a submitter early feedback, and keep unpaid batches away from the delegates.
// They are not authoritative: package statemachine decides the fees of a block.

// SetTree sets the newest [directorytree.Tree], the record of all branch heads, that the delegates have
// accepted. The pool reads prices and funds at these heads.
func (p *Pool) SetTree(t *directorytree.Tree) { p.tree.Store(t) }

// tariff returns the fee schedule for the next blocks that a delegate makes. It returns nil if there are no
// fees, or if the repository is not run by a network node.
func (p *Pool) tariff(ctx context.Context) (*governance.Tariff, error) {
	tree := p.tree.Load()
	if tree == nil {
		return nil, nil
	}
	return governance.TariffAt(ctx, p.home, tree)
}

// solventAuthors is the set of authors who could pay for their last batch. Their batches skip checkLeastFee,
// which would cost another call of the governor. It is safe for concurrent use.
type solventAuthors struct {
	mu   sync.Mutex
	keys map[[object.PublicSize]byte]bool
}

const maxSolventAuthors = 1 << 14

func (s *solventAuthors) has(author object.Identity) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.keys[author.Key]
}

func (s *solventAuthors) set(author object.Identity, isSolvent bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.keys == nil || len(s.keys) == maxSolventAuthors {
		s.keys = map[[object.PublicSize]byte]bool{}
	}
	s.keys[author.Key] = isSolvent
}

// checkLeastFee refuses a batch whose author cannot even pay for sending it. It takes no lock and verifies no
// signature, so a flood from an account without funds does not delay other authors. A candidate's
// batch may be a vote, which can bring its own funds.
func checkLeastFee(ctx context.Context, r *plumbing.Repository, a *branch.AcceptedBatch) error {
	tariff, err := Of(r).tariff(ctx)
	if err != nil || tariff == nil || Of(r).solvent.has(a.Batch.Author) {
		return err
	}
	if d := tariff.Charter.Directory; d.Candidate(d.PersonOf(a.Batch.Author.Key)) != nil {
		return nil
	}
	it, err := tariff.NewItem(a.Batch)
	if err != nil {
		return err
	}
	if it.Usage, err = governance.MeasureUsage(ctx, nil, governance.UsageEntry{Batch: a.Batch, Held: a, IsNew: true}); err != nil {
		return err
	}
	price, err := tariff.Price(ctx, it.Usage)
	if err != nil {
		return err
	}
	funds, err := tariff.Funds(ctx, it.Payer)
	least := max(governance.AddAmounts(price, it.Offer.Tip), it.Offer.MaxFee)
	if err != nil || funds >= least {
		return err
	}

	// Do not refuse the resubmission of a batch that is already in a block.
	if known, err := tariff.FindKnown(ctx, []branch.Batch{a.Batch}, object.Hash{}); err != nil || known[a.Batch.ID] {
		return err
	}
	return fmt.Errorf("%w: %s needs at least %d, but has %d", governance.ErrFunds, it.Payer, least, funds)
}

// measureRehearsed measures the resources that the batch a has used, and computes its fee. re is a trial
// execution, and a must be the batch that it ran last. runs holds the batch's verdicts.
func measureRehearsed(
	ctx context.Context, tariff *governance.Tariff, re *branch.Rehearsal, a *branch.AcceptedBatch, runs []object.Run,
) (governance.BillItem, error) {
	return tariff.MeasureItem(ctx, nil, governance.UsageEntry{Batch: a.Batch, Held: a, Runs: runs, Total: re.Total(), IsNew: true})
}

// checkFee refuses the batch a if a delegate would leave it out of a block because of its fee. The trial
// execution re must have run a as its last batch.
func checkFee(ctx context.Context, tariff *governance.Tariff, re *branch.Rehearsal, a *branch.AcceptedBatch, runs []object.Run) error {
	it, err := measureRehearsed(ctx, tariff, re, a, runs)
	if err != nil {
		return err
	}
	governed, _ := tariff.Tree.Branch(tariff.Tree.Default)
	it.IsInSystemBlock = re.Branch() == governed.ID

	var funds uint64
	if it.IsLate() && re.Total().Written > 0 { // the batch's calls may have spent the funds
		funds, err = tariff.FundsIn(ctx, re.Base(), re.Changes(), it.Payer)
	} else {
		funds, err = tariff.Funds(ctx, it.Payer)
	}
	if err == nil && funds < it.Needs() {
		err = governance.NewFundsError(it.Payer, it.Needs(), funds)
	}
	return err
}

// checkUnknown refuses to add a batch to the branch to if the batch is already on another branch.
func checkUnknown(ctx context.Context, tariff *governance.Tariff, to object.Hash, batch branch.Batch) error {
	known, err := tariff.FindKnown(ctx, []branch.Batch{batch}, to)
	if err == nil && known[batch.ID] {
		err = governance.ErrKnown
	}
	return err
}

func (t tip) runAlone(ctx context.Context, a *branch.AcceptedBatch, now uint64) (*branch.Rehearsal, []object.Run, error) {
	re := t.ledger.Rehearse(ctx, t.branch.ID, t.head)
	runs, _, err := re.Run(a.Batch, a.Chunks, []object.Run{{Count: a.Batch.Count}}, max(now, SignedAt(t.ledger, a)))
	return re, runs, err
}

// CheckDirectoryFee returns why the author of a change of the Directory could not pay for it, or nil.
func CheckDirectoryFee(ctx context.Context, r *plumbing.Repository, s Submission) error {
	tariff, err := Of(r).tariff(ctx)
	if err != nil || tariff == nil {
		return err
	}
	a, l, err := readUnverified(ctx, r, s)
	if err != nil {
		return err
	}
	head, err := l.Block(ctx, l.Directory.ID)
	if err != nil {
		return err
	}
	now := r.Now()
	re, runs, err := tip{ledger: l, head: head}.runAlone(ctx, a, now)
	if err != nil {
		return err
	}

	free := governance.Exemptions{
		Directory: l.Directory, Tariff: tariff, Runtime: l.Runtime, TimeMillis: now,
		Before: branch.NewOverlay(ctx, l.Runtime, re.Base()), After: branch.NewOverlay(ctx, l.Runtime, re.Base()).WithRows(re.Changes()),
	}
	if isFree, err := free.Take(ctx, nil, governance.UsageEntry{Batch: a.Batch, Held: a}); err != nil || isFree {
		return err
	}
	return checkFee(ctx, tariff, re, a, runs)
}
