package statemachine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"aergo/branch"
	"aergo/consensus/directorytree"
	"aergo/ops/admin"
	"aergo/ops/governance"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// Execute runs the operation op in the sandbox, with the caller's keys, identity and checked-out branch. The
// next PrepareProposal proposes the operation's changes. caller is nil if op only seals batches that their
// authors have signed, and pay for as for submissions.
//
// refusal is the operation's own error, governance.ErrGovernorInput or an error of package governance. It
// wraps repo.ErrDelegated if other delegates would reject the change, and with it the whole proposal. After a
// refusal the sandbox is unchanged.
//
// ctx is the node's context, not the caller's: if a caller cancels, only the operation stops, and its change
// is still rolled back.
func (s *Sandbox) Execute(ctx context.Context, caller *repo.Repo, op func(r *repo.Repo) error) (refusal, err error) {
	by := s.home
	if caller != nil {
		by = caller.Inside()
	}
	if err := s.checkout(ctx, by); err != nil {
		return nil, err
	}
	before, err := s.current(ctx)
	if err != nil {
		return nil, err
	}
	refusal = op(repo.Over(s.repo.WithOptions(by.Opts, s.repo.Config())))
	after, err := s.current(ctx)
	if err != nil {
		return refusal, err
	}
	if refusal == nil {
		refusal = s.checkGovernorInputs(ctx, before, after)
	}
	if refusal == nil {
		refusal = s.checkProposal(ctx, before, after)
		if refusal != nil && !errors.Is(refusal, governance.ErrDenied) && !errors.Is(refusal, governance.ErrNeedsVote) {
			refusal = fmt.Errorf("%w, who would refuse the change: %w", plumbing.ErrDelegated, refusal)
		}
	}
	if refusal == nil {
		refusal = s.chargeCaller(ctx, caller, after)
	}
	if refusal == nil {
		walk.Retain(s.home, after)
		return nil, nil
	}
	if change := directorytree.Diff(before, after); change.IsEmpty() {
		return refusal, nil
	}
	parent, due, payments, submitted := s.at, s.due, s.payments, s.submitted
	s.repo = nil // rebuild all files: op may have changed more than the trees show
	err = s.MoveTo(ctx, before)
	s.at, s.due, s.payments, s.submitted = parent, due, payments, submitted
	return refusal, err
}

// checkout switches the sandbox to the branch that is checked out in the repository caller, if the sandbox
// has that branch.
func (s *Sandbox) checkout(ctx context.Context, caller *plumbing.Repository) error {
	callerHead, err := caller.Refs.Head(ctx)
	if err != nil {
		return err
	}
	sandboxHead, err := s.repo.Refs.Head(ctx)
	if err != nil || sandboxHead == callerHead {
		return err
	}
	if _, err := s.repo.Refs.Branch(ctx, callerHead.Branch); err != nil {
		return plumbing.Ignore(err, ref.ErrNotFound)
	}
	return s.repo.Refs.SetHead(ctx, sandboxHead, callerHead)
}

// checkProposal returns an error if other delegates would reject a proposal of the tree next. The tree
// before, which is the result of the turn's earlier operations, must already have passed this check.
func (s *Sandbox) checkProposal(ctx context.Context, before, next *directorytree.Tree) error {
	change, latest := directorytree.Diff(s.at, next), directorytree.Diff(before, next)
	if change.IsEmpty() {
		return nil
	}
	if _, err := s.at.Apply(change); err != nil {
		return err
	}
	// Check only the refs that the latest operation changed. The others were checked after earlier
	// operations.
	change.Branches = slices.DeleteFunc(change.Branches, func(b ref.Branch) bool { return !slices.Contains(latest.Branches, b) })
	change.Tags = slices.DeleteFunc(change.Tags, func(t ref.Tag) bool { return !slices.Contains(latest.Tags, t) })
	change.Removed = slices.DeleteFunc(change.Removed, func(name ref.Name) bool { return !slices.Contains(latest.Removed, name) })
	if latest.Service.IsZero() {
		change.Service = object.Hash{}
	}
	l, err := s.repo.Ledger(ctx)
	if err != nil {
		return err
	}
	erased, err := erasuresIn(ctx, l.Objects, change.Tags)
	if err == nil {
		err = cmp.Or(checkErasureAlone(&change, erased), s.checkErasers(ctx, l, erased))
	}
	if err != nil {
		return err
	}
	sealer, err := s.repo.Delegate(ctx, l)
	if err != nil {
		return err
	}
	t := transition{ledger: l, repo: s.repo, from: s.at, to: next, producer: key.Public(sealer.Identity.Key), isUnfinished: true}
	t.maxBlocks = s.home.Opts.Limits.TurnBlocks - 1 // PrepareProposal may add one more to each branch
	t.seated = s.seated
	if err := t.check(ctx, &change); err != nil {
		return err
	}
	return t.checkSystemCalls(ctx, &change)
}

// PrepareProposal makes blocks from the submissions in the mempool and from signed changes of the Directory,
// on top of the changes made by Execute. It returns the Tree of Life that this node's delegate proposes. If
// nothing has changed, it returns the tree that [Sandbox.MoveTo] has set.
//
// The argument within is a time budget. PrepareProposal takes as many submissions as are likely to execute in
// that time, but at least one batch for each branch. Changes that have become invalid are left out.
func (s *Sandbox) PrepareProposal(ctx context.Context, changes []repo.Submission, within time.Duration) (*directorytree.Tree, error) {
	defer mempool.MeterOf(s.home).Begin(mempool.StagePropose)()

	now, err := s.current(ctx)
	if err != nil {
		return nil, err
	}
	erased, err := erasuresIn(ctx, s.home.Store, directorytree.Diff(s.at, now).Tags)
	if err != nil {
		return nil, err
	}
	if len(erased) > 0 { // an erasure must be alone in its block
		return s.commit(ctx)
	}
	if err := s.sealWaiting(ctx, changes, within); err != nil {
		return nil, err
	}
	parent := s.at
	next, err := s.commit(ctx)
	if err != nil || next == parent {
		return next, err
	}
	_, err = parent.Apply(directorytree.Diff(parent, next)) // other nodes refuse a change that does not apply
	return next, err
}

// sealWaiting makes blocks for the submitted batches that are waiting, and a block for the given changes to
// the Directory.
func (s *Sandbox) sealWaiting(ctx context.Context, changes []repo.Submission, within time.Duration) error {
	outdated, err := s.repo.Outdated(ctx)
	if err != nil {
		return err
	}
	if outdated != nil { // submissions wait until the delegates have voted
		return s.sealDirectory(ctx, changes)
	}

	tariff, err := governance.TariffAt(ctx, s.home, s.at)
	if err != nil {
		return err
	}
	if tariff != nil {
		return s.sealWithFees(ctx, tariff, changes, within)
	}

	if _, err := s.sealBatches(ctx, within); err != nil {
		return err
	}
	// The Directory's block is made last. Branch blocks made after it would refer to the new Directory, but
	// they must refer to the Directory as it was before this delegate's turn.
	return s.sealDirectory(ctx, changes)
}

// waitingBatches returns the batches that this node and others have accepted, by branch and in the order in
// which blocks take them. tariff is nil without fees.
func (s *Sandbox) waitingBatches(
	ctx context.Context, c *governance.Charter, tariff *governance.Tariff,
) (map[ref.Name][]*branch.AcceptedBatch, error) {
	open, err := mempool.Of(s.home).Open(ctx)
	if err != nil {
		return nil, err
	}
	mempool.Of(s.home).RelayNow()

	l, err := s.repo.Ledger(ctx)
	if err != nil {
		return nil, err
	}
	relayed, err := mempool.RelayedTo(s.home).Open(ctx, l)
	if err != nil {
		return nil, err
	}
	for name, all := range relayed {
		open[name] = mergeByArrival(open[name], all)
	}

	if tariff != nil {
		s.sortByTips(ctx, tariff, l, open)
	}
	for _, batches := range open {
		if err := prioritise(ctx, c, batches); err != nil {
			return nil, err
		}
	}
	return open, nil
}

// sealBatches makes a block on each branch from the batches that are waiting for that branch, in a network
// without fees. It also makes the block with the network's own transactions. It returns how many batches it
// has put in blocks.
func (s *Sandbox) sealBatches(ctx context.Context, within time.Duration) (batches uint64, err error) {
	c, err := charterOf(ctx, s.home, s.at)
	if err != nil {
		return 0, err
	}
	open, err := s.waitingBatches(ctx, c, nil)
	if err != nil {
		return 0, err
	}
	l, err := s.repo.Ledger(ctx)
	if err != nil {
		return 0, err
	}

	budget := s.sizer.startTurn(within)
	var system mempool.Frame
	if len(s.due) > 0 {
		system = &systemFrame{charter: c, due: s.due}
	}
	for _, name := range slices.Sorted(maps.Keys(open)) {
		may, err := s.mayContinue(ctx, c, l, name)
		if err != nil {
			return batches, err
		}
		if !may {
			continue
		}
		var frame mempool.Frame
		if name == s.at.Default {
			frame = system
		}
		out, err := s.sealOn(ctx, name, open[name], &budget, frame)
		if err != nil {
			return batches, fmt.Errorf("branch %s: %w", name, err)
		}
		if name == s.at.Default && !out.Block.IsZero() {
			system = nil
		}
		batches += out.Batches
	}
	_, err = s.seal(ctx, s.at.Default, nil, system)
	return batches, err
}

// mergeByArrival merges the batches that this node has accepted with the batches relayed to it, without
// duplicates and in order of arrival, so that no author waits longer than others when blocks are full. An
// accepted batch is also in relayed, unless it is very old or very new. Accepted batches always stay in the
// order of their receipts, since each may depend on the previous one.
func mergeByArrival(accepted, relayed []*branch.AcceptedBatch) []*branch.AcceptedBatch {
	indexOf := make(map[object.Hash]int, len(accepted))
	for i, a := range accepted {
		indexOf[a.Batch.ID] = i
	}

	taken := len(accepted) // the length of the prefix of accepted that is in out
	for _, a := range relayed {
		if i, own := indexOf[a.Batch.ID]; own {
			taken = min(taken, i)
		}
	}

	out := slices.Clone(accepted[:taken])
	for _, a := range relayed {
		if i, own := indexOf[a.Batch.ID]; !own {
			out = append(out, a)
		} else if i >= taken {
			out, taken = append(out, accepted[taken:i+1]...), i+1
		}
	}
	return append(out, accepted[taken:]...)
}

// sealOn makes a block of batches on one branch, and subtracts its transactions from budget. It stays within
// the budget, except that it takes at least one batch.
func (s *Sandbox) sealOn(
	ctx context.Context, name ref.Name, open []*branch.AcceptedBatch, budget *uint64, frame mempool.Frame,
) (out repo.SealedSubmissions, err error) {
	var postponed []*branch.AcceptedBatch
	defer func() { mempool.RelayedTo(s.home).Forget(open, postponed) }()
	l, err := s.repo.Ledger(ctx)
	if err != nil {
		return out, err
	}
	b, head, err := mempool.SealingHead(ctx, s.repo, l, name)
	if err != nil || b.Name == "" {
		return out, err
	}
	undecided, err := mempool.Undecided(ctx, l, head, open)
	if err == nil {
		undecided, postponed, err = partitionByFiles(s.home, undecided)
	}
	if err != nil {
		return out, err
	}

	early := earlyCalls{ledger: l, now: s.repo.Now, authors: map[[object.PublicSize]byte]bool{}}
	for len(undecided) > 0 && out.Block.IsZero() && err == nil { // batches that no block can hold do not count against the limit
		var batches []*branch.AcceptedBatch
		left := *budget
		for ; len(undecided) > 0 && (undecided[0].Batch.Count <= left || len(batches) == 0); undecided = undecided[1:] {
			if a := withReceipt(undecided[0], b); early.mustWait(a) {
				postponed = append(postponed, a)
			} else {
				batches, left = append(batches, a), left-min(a.Batch.Count, left)
			}
		}

		if out, err = s.seal(ctx, name, batches, frame); out.Batches > 0 {
			*budget = left
		}
		postponed = append(postponed, batches[uint64(len(batches))-out.Postponed:]...)
	}
	postponed = append(postponed, undecided...)
	return out, err
}

// withReceipt returns a batch with the receipt that the mempool needs to seal it on a branch.
func withReceipt(a *branch.AcceptedBatch, on ref.Branch) *branch.AcceptedBatch {
	if a.Receipt.PoolReceipt != nil {
		return a
	}
	with := *a
	with.Receipt.PoolReceipt = &object.PoolReceipt{Branch: on.ID, Batch: a.Batch.ID}
	return &with
}

// seal makes a block of batches on the named branch, unless the block would be empty, and records how long
// that takes. frame, if not nil, may add the network's own batches to the block.
func (s *Sandbox) seal(
	ctx context.Context, name ref.Name, batches []*branch.AcceptedBatch, frame mempool.Frame,
) (out repo.SealedSubmissions, err error) {
	if len(batches) == 0 && frame == nil {
		return out, nil
	}
	transactions, began := mempool.CountTransactions(batches), time.Now()
	defer func() { s.sizer.record(transactions, time.Since(began)) }()

	err = s.repo.Update(ctx, "seal", func(c *plumbing.Change) (err error) {
		if err = s.beginBlocks(ctx, c); err == nil {
			out, _, err = mempool.Seal(ctx, c, name, batches, frame)
		}
		return err
	})
	return out, err
}

// beginBlocks starts the change c for blocks that the network waits for. Its ledger takes their batches from
// memory.
func (s *Sandbox) beginBlocks(ctx context.Context, c *plumbing.Change) error {
	l, w, err := c.Begin(ctx)
	if err == nil {
		l.Decoded = mempool.RelayedTo(s.home)
		store.ExpectNetworkBlock(w)
	}
	return err
}

// earlyCalls finds the batches that must wait for a later block because one of their calls is signed with a
// time ahead of this node's clock. If the block adopted that time, any client could push the block's time to
// the limit of what other delegates accept.
type earlyCalls struct {
	ledger  *branch.Ledger
	now     func() uint64
	authors map[[object.PublicSize]byte]bool // the authors of the batches that must wait
}

// mustWait reports whether a batch must wait for a later block. Later batches of the same author must wait
// too, because they may depend on it.
func (e *earlyCalls) mustWait(a *branch.AcceptedBatch) bool {
	if e.authors[a.Batch.Author.Key] {
		return true
	}
	if signed := mempool.SignedAt(e.ledger, a); signed == 0 || signed <= e.now() {
		return false
	}

	e.authors[a.Batch.Author.Key] = true
	return true
}

// sealDirectory adds a block to the Directory. The block holds each signed change in changes that is valid.
func (s *Sandbox) sealDirectory(ctx context.Context, changes []repo.Submission) error {
	d, err := s.repo.CurrentDirectory(ctx)
	if err != nil {
		return err
	}
	var open []*branch.AcceptedBatch
	hasRetired := false
	for _, c := range changes {
		if c.Branch != "" || mayEnact(c) {
			continue
		}
		// See transition.checkPowers. The other changes are sent again when this one is final.
		if d.Network().Supervised && (len(open) > 0 || admin.CheckSigned(ctx, s.repo, c) != nil) {
			continue
		}
		a, err := mempool.ReadBatch(ctx, s.repo, c)
		if err != nil || admin.CheckRules(ctx, s.repo, a) != nil || admin.CheckVoters(ctx, s.repo, a, s.seated) != nil {
			continue
		}
		retires, err := admin.CheckCandidates(ctx, s.repo, a)
		if err != nil || retires && hasRetired {
			continue
		}
		open, hasRetired = append(open, a), hasRetired || retires
	}
	if len(open) == 0 {
		return nil
	}
	return s.repo.Update(ctx, plumbing.DirectoryOp, func(c *plumbing.Change) error {
		_, err := admin.SealDirectory(ctx, c, open)
		return errors.Join(err, ctx.Err())
	})
}

// All nodes execute a delegate's blocks before the next delegate has its turn. So the number of submitted
// transactions that a proposal may hold depends on how long recent blocks have taken to execute.
const (
	minTurnTransactions   = 1 << 8
	firstTurnTransactions = 1 << 10 // before any block was timed
	maxTurnTransactions   = 1 << 15
)

// smallBlockSlack multiplies the time limit for a block of up to firstTurnTransactions. Most of such a
// block's time is fixed overhead, so more and smaller blocks would take longer in total.
const smallBlockSlack = 3

// blockSizer adapts the number of transactions in a proposal. The limit shrinks after each block, of any
// delegate, that took too long to execute, and grows after each large block that did not.
type blockSizer struct {
	capacity uint64        // in transactions
	within   time.Duration // limit for the execution of a block; zero before the first turn
}

// startTurn starts a delegate's turn, whose blocks must execute within the given time. It returns the maximum
// number of transactions for that turn.
func (p *blockSizer) startTurn(within time.Duration) uint64 {
	p.within = within
	p.capacity = cmp.Or(p.capacity, firstTurnTransactions)
	return p.capacity
}

// record adjusts p.capacity, the number of transactions that a block may take, given how long a number of
// transactions took to execute.
func (p *blockSizer) record(transactions uint64, took time.Duration) {
	within := p.within
	if transactions <= firstTurnTransactions {
		within *= smallBlockSlack
	}
	switch {
	case p.within == 0:
	case took > within:
		p.capacity = max(min(p.capacity, transactions)*3/4, minTurnTransactions)
	case transactions >= p.capacity/2:
		p.capacity = min(p.capacity*3/2, maxTurnTransactions)
	}
}
