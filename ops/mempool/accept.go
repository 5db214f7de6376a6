package mempool

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/branch/dirtyrows"
	"aergo/branch/inbox"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/ops/access"
	"aergo/ops/plumbing"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// tip is a branch, the block on which its next block builds, and the ledger that executes its blocks.
type tip struct {
	ledger *branch.Ledger
	branch ref.Branch
	head   branch.Block
}

// branchStatus holds the facts about a branch that are needed to accept batches for it.
type branchStatus struct {
	tip
	producer   branch.Signer // signs the receipts
	isReusable bool          // later groups may reuse the status: receipts are signed here, and durable once synced
	inputs     statusInputs
}

// statusInputs are the values from which a branchStatus is derived. In a network, where only the node in this
// process moves branches, a branchStatus is valid while they stay the same.
type statusInputs struct {
	network   bool
	sealer    bool   // a loop is making blocks
	changes   uint64 // the refs' change counter, read before the refs
	directory object.Hash
	owner     string
}

// loadStatus returns the [branchStatus] against which a group of submissions is checked. It reuses the
// argument before, the status for the previous group, only if the branch's newest block is still the same,
// since a batch may have been signed on a newer block.
func (p *Pool) loadStatus(ctx context.Context, name ref.Name, before branchStatus, group []*request) (at branchStatus, err error) {
	r := p.home
	if err := r.RefreshConfig(); err != nil {
		return at, err
	}
	now := r.Config()
	at.inputs = statusInputs{
		network: now.Network, sealer: p.HasSealer(), changes: r.Refs.Changes(), directory: now.DirectoryHead(), owner: now.Owner,
	}
	if before.isReusable && at.inputs.network && before.inputs == at.inputs {
		return before, nil
	}
	if at.branch, err = r.Refs.Branch(ctx, name); err != nil {
		return at, err
	}
	// inputs.changes counts the changes of all refs, so it may differ although this branch has not moved. On
	// the other hand, the newest block that the delegates have accepted can change while the branch does not,
	// so check that block as well.
	before.inputs.changes = at.inputs.changes
	if before.isReusable && before.inputs == at.inputs && at.branch == before.branch {
		if at.head, err = r.Tip(ctx, before.ledger, at.branch); err != nil || at.head.ID == before.head.ID {
			return before, err
		}
	}
	if at.ledger, err = r.Ledger(ctx); err != nil {
		return at, err
	}
	if at.head, err = r.Tip(ctx, at.ledger, at.branch); err != nil {
		return at, err
	}
	at.producer, err = receiptSigner(ctx, r, at.ledger, group)
	at.isReusable = at.inputs.sealer && r.IsDurableWhenSynced()
	return at, err
}

// acceptGroup accepts the batches of a group with one write, and sets the result or the error of each
// request. If acceptGroup itself returns an error, no batch was accepted.
func acceptGroup(ctx context.Context, r *plumbing.Repository, at branchStatus, q *queue, group []*request) error {
	if len(group) == 0 {
		return nil
	}
	defer q.publish(at.tip)
	meter := MeterOf(r)

	end := meter.Begin(StageVerify)
	bad, err := checkSeals(ctx, at.ledger, len(group), func(i int) *branch.AcceptedBatch { return group[i].AcceptedBatch })
	end()
	if err != nil {
		return err
	}
	for i, why := range bad {
		group[i].err = why
	}

	fresh, err := rehearseGroup(ctx, r, at, q, group)
	if err != nil || len(fresh) == 0 {
		return err
	}

	defer meter.Begin(StageStore)()
	if err := q.inbox.Accept(q.contents, fresh); err != nil {
		q.rehearsal = nil
		return err
	}
	Of(r).notifyAccepted(at.branch.Name, fresh)
	return nil
}

// rehearseGroup executes the batches that the requests in group submit, as a dry run on top of the accepted
// batches that wait for a block. It sets the result or the error of each request. It returns the batches that
// have a new receipt, which is not durable yet.
func rehearseGroup(
	ctx context.Context, r *plumbing.Repository, at branchStatus, q *queue, group []*request,
) ([]*branch.AcceptedBatch, error) {
	defer MeterOf(r).Begin(StageRehearse)()

	b := at.branch
	if !q.continuesFrom(at.tip) {
		if err := q.rehearse(ctx, at.tip, nil); err != nil {
			return nil, err
		}
	}

	var fresh []*branch.AcceptedBatch
	var freshBytes int
	first := make(map[object.Hash]*request, len(group)) // the request that has brought each batch of fresh
	for _, req := range group {
		if req.err != nil {
			continue
		}
		if earlier := first[req.Batch.ID]; earlier != nil {
			req.out = earlier.out
			continue
		}
		if req.out, req.err = at.earlierAnswer(ctx, q.contents, req.Batch); req.err != nil || req.out.State != "" {
			continue
		}
		if q.contents.OpenBytes+freshBytes+req.SizeBytes() > r.Opts.Limits.PoolBytes {
			req.err = hint.With(
				fmt.Errorf("branch %s: %w: %d bytes are waiting to be committed", b.Name, ErrFull, q.contents.OpenBytes+freshBytes),
				"submit it again after the branch's next commit")
			continue
		}
		var accepted *branch.AcceptedBatch
		accepted, req.err = accept(ctx, r, q, b, at.producer, req.AcceptedBatch)
		if req.err == nil && accepted == nil {
			req.out, req.err = at.status(ctx, q.contents, req.Batch.ID, &req.Batch)
			continue
		}
		if req.err != nil {
			if q.rehearsal == nil { // restart, so that later batches do not see this one
				if err := q.rehearse(ctx, at.tip, fresh); err != nil {
					return nil, err
				}
			}
			continue
		}
		fresh, freshBytes = append(fresh, accepted), freshBytes+req.SizeBytes()
		first[req.Batch.ID] = req
		req.out = SubmitResult{Branch: b.Name, Batch: req.Batch.ID, State: SubmissionAccepted, Receipt: &accepted.Receipt}
	}
	return fresh, nil
}

// receiptSigner returns the signer of receipts, which is the repository's owner. If r lacks the owner's key
// and runs no background loop that makes blocks, it looks for that key among the keys of the callers who made
// the requests in group.
func receiptSigner(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, group []*request) (branch.Signer, error) {
	producer, err := r.Sealer(ctx, l)
	if !errors.Is(err, key.ErrNoKey) {
		return producer, err
	}
	if !Of(r).HasSealer() {
		for _, req := range group {
			if producer, err := req.submitter.Sealer(ctx, l); err == nil {
				return producer, nil
			}
		}
	}
	return producer, hint.With(
		fmt.Errorf("%w: only the repository's owner can accept submissions there: %w", plumbing.ErrNotPermitted, err),
		"submit with --to a remote where the owner runs aergo daemon, or use aergo commit and aergo push")
}

// earlierAnswer returns the status of a batch that was submitted before. The result's State is empty if the
// batch is new, or may be accepted again.
func (t tip) earlierAnswer(ctx context.Context, c *inbox.Contents, batch branch.Batch) (SubmitResult, error) {
	if c.Receipt(batch.ID) == nil {
		return SubmitResult{}, nil
	}
	s, err := t.status(ctx, c, batch.ID, &batch)
	if s.State == SubmissionTakenBack || s.State == SubmissionRefused {
		return SubmitResult{}, err // the batch may be accepted again
	}
	return s, err
}

// rehearse starts a new rehearsal, a trial execution of the next block, on top of at. It runs the accepted
// batches that wait for a block, followed by the batches in more. A batch whose rows are unchanged since the
// previous rehearsal is not executed again.
func (q *queue) rehearse(ctx context.Context, at tip, more []*branch.AcceptedBatch) error {
	l, b, head, earlier := at.ledger, at.branch, at.head, q.rehearsal
	q.rehearsal, q.rehearsed, q.last = nil, 0, object.Hash{}
	open := lists.Filter(slices.Concat(q.contents.Open, more), func(a *branch.AcceptedBatch) bool {
		return a.Receipt.Branch == b.ID && (head.ID != q.sealed || !q.inSealed[a.Batch.ID])
	})
	re := l.Rehearse(ctx, b.ID, head)
	if err := re.LookUp(ctx, batchesOf(open)); err != nil {
		return err
	}
	if earlier != nil && (len(open) == 0 || !haveSameRules(ctx, q.ledger, l)) {
		earlier = nil
	}

	for _, a := range open {
		runs, err := re.Admit(ctx, a.Batch)
		if errors.Is(err, branch.ErrInvalid) {
			continue // the next block records it as refused
		}
		if err != nil {
			return err
		}
		if len(runs) == 0 {
			continue
		}

		repeated, err := re.Repeat(earlier, a.Batch, runs)
		if err == nil && !repeated {
			_, _, err = re.Run(a.Batch, a.Chunks, runs, max(a.Receipt.TimeMillis, SignedAt(l, a)))
		}
		if err != nil {
			return err
		}
		q.rehearsed++
		q.last = a.Receipt.ID
	}
	q.rehearsal, q.ledger = re, l
	return nil
}

// haveSameRules reports whether transactions are known to have the same outcome under two ledgers. It
// compares the states of the Directories, since a network's Directory gets a new block with each block of a
// branch, but seldom a new state.
func haveSameRules(ctx context.Context, older, newer *branch.Ledger) bool {
	if older.Edition != newer.Edition || older.Directory.Owner != newer.Directory.Owner {
		return false
	}
	if older.Directory.ID == newer.Directory.ID {
		return true
	}

	before, now, err := newer.BlockPair(ctx, older.Directory.ID, newer.Directory.ID)
	if err != nil {
		return false // executing everything again is always safe
	}
	return before.Header.State == now.Header.State && newer.Directory.Upstream == nil
}

func batchesOf(all []*branch.AcceptedBatch) []branch.Batch {
	return lists.Map(all, func(a *branch.AcceptedBatch) branch.Batch { return a.Batch })
}

// checkAuthor checks that the author of a batch may write on a branch; otherwise the error wraps
// ErrNotPermitted. byOrder is true if the author may not write on every branch, so that the owner must
// authorize the batch with a signed [object.Order].
func checkAuthor(
	ctx context.Context, l *branch.Ledger, re *branch.Rehearsal, b ref.Branch, batch branch.Batch, now uint64,
) (byOrder bool, err error) {
	err = access.Authorize(l.Directory, access.Signer(batch.Author), access.Sign, access.AllBranches, func() uint64 { return now })
	if err != nil && l.Directory.Holder(batch.Author.Key, now) != nil {
		return false, fmt.Errorf("changes %s: %w", batch.ID.Short(), err) // the key belongs to a server
	}
	if err := plumbing.CheckUnprotected(l.Directory, b); err != nil {
		return false, err
	}
	direct, err := re.MayEnterDirectly(ctx, batch, now)
	if err != nil || direct {
		return false, err
	}
	if !access.Allows(l.Directory, batch.Author.Key, access.Push, b.Name, max(now, re.Head().TimeMillis+1)) {
		return false, plumbing.WithGrantHint("write", fmt.Errorf("changes %s: %w: %s (%x) has no write access to branch %s",
			batch.ID.Short(), plumbing.ErrNotPermitted, batch.Author.Name, batch.Author.Key[:4], b.Name))
	}
	return true, nil
}

// accept runs a batch in q.rehearsal, the trial execution of the batches accepted so far, and signs the
// batch's receipt. It returns nil if a block has already decided the batch. After an error, q.rehearsal is
// nil if the trial execution must be restarted.
func accept(
	ctx context.Context, r *plumbing.Repository, q *queue, b ref.Branch, producer branch.Signer, a *branch.AcceptedBatch,
) (*branch.AcceptedBatch, error) {
	re, now := q.rehearsal, r.Now()
	if _, err := checkAuthor(ctx, q.ledger, re, b, a.Batch, now); err != nil {
		return nil, err
	}
	undecided, err := re.Admit(ctx, a.Batch)
	if err != nil || len(undecided) == 0 {
		return nil, err
	}
	if err := q.checkSameRows(ctx, re.Head(), a); err != nil && !plumbing.IsLacking(err) {
		return nil, fmt.Errorf("changes %s: %w", a.Batch.ID.Short(), err)
	}
	at, err := earliestBlockTime(q.ledger, a, now)
	if err != nil {
		return nil, err
	}

	tariff, err := Of(r).tariff(ctx)
	if err == nil && tariff != nil {
		err = checkUnknown(ctx, tariff, b.ID, a.Batch)
	}
	if err != nil {
		return nil, err
	}

	charter, err := tip{q.ledger, b, re.Head()}.findCharter(ctx, r)
	if err != nil {
		return nil, err
	}
	var before *dirtyrows.Rows
	if charter != nil {
		if err := charter.CheckSubmission(ctx, q.ledger, re.Head(), a); err != nil {
			return nil, err
		}
		before = re.Changes()
	}

	q.rehearsal = nil // signReceipt restores it if the batch is accepted
	runs, excluded, err := re.Run(a.Batch, a.Chunks, undecided, at)
	if err != nil {
		return nil, err
	}
	if err := cmp.Or(re.CheckSteps(), checkGroups(a, excluded)); err != nil {
		return nil, fmt.Errorf("changes %s: %w", a.Batch.ID.Short(), err)
	}
	if charter != nil {
		if err := charter.CheckBatch(a.Batch.Author, before, re.Changes(), now); err != nil {
			return nil, fmt.Errorf("changes %s: %w", a.Batch.ID.Short(), err)
		}
	}
	if tariff != nil {
		err := checkFee(ctx, tariff, re, a, runs)
		Of(r).solvent.set(a.Batch.Author, err == nil)
		if err != nil {
			return nil, err
		}
	}
	return q.signReceipt(re, producer, a, object.PoolReceipt{Runs: runs, Excluded: excluded, TimeMillis: now})
}

// signReceipt completes and signs the receipt of the batch a, which has just been run in re, a trial
// execution in memory. It stores re in q, so that the next batch runs on top of that batch. The argument
// outcome has the verdicts and the time.
func (q *queue) signReceipt(
	re *branch.Rehearsal, producer branch.Signer, a *branch.AcceptedBatch, outcome object.PoolReceipt,
) (*branch.AcceptedBatch, error) {
	head, now := re.Head(), outcome.TimeMillis
	var extensions []object.Extension
	if re.IsTimed() {
		if err := branch.After(head, now).CheckClock(); err != nil {
			return nil, err
		}
		extensions = []object.Extension{{ID: object.ExtensionTimed}}
	}
	receipt, err := branch.SignPoolReceipt(&object.PoolReceipt{
		Lineage: q.ledger.Directory.Lineage, Branch: re.Branch(), Base: object.Mark{Block: head.ID, Height: head.Height},
		Position: q.rehearsed, Previous: q.last,
		Batch: a.Batch.ID, Runs: outcome.Runs, Excluded: outcome.Excluded, TimeMillis: now, Extensions: extensions,
	}, producer)
	if err != nil {
		return nil, fmt.Errorf("changes %s: %w: %w", a.Batch.ID.Short(), plumbing.ErrTooLarge, err)
	}
	out := *a
	out.Receipt = receipt
	q.rehearsal, q.rehearsed, q.last = re, q.rehearsed+1, receipt.ID
	return &out, nil
}
