package mempool

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/branch/inbox"
	"aergo/internal/lists"
	"aergo/ops/edit"
	"aergo/ops/governance"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
	"aergo/table/execution"
)

// SealedSubmissions describes a block of accepted batches.
type SealedSubmissions struct {
	Branch  ref.Name
	Block   object.Hash // zero if no batch could enter a block
	Height  uint64
	Batches uint64 // number of batches in the block
	Changed uint64 // batches in the block whose verdicts differ from those of their receipts
	Refused uint64 // batches that no block can hold any more
	// Postponed counts the batches at the end of the queue that are left for a later block, because their
	// calls take too many steps or because one of these batches changes the governor.
	Postponed uint64
}

// SealSubmissions makes one block of the accepted batches of a branch, in the order of their receipts. If the
// branch has moved since the batches were accepted, they are all executed again on the new head. Batches that
// can no longer enter any block are recorded as refused, and do not hold up the others.
func SealSubmissions(ctx context.Context, r *plumbing.Repository, name ref.Name) (SealedSubmissions, error) {
	out := SealedSubmissions{Branch: name}
	p := Of(r)
	if open, err := p.OpenOn(ctx, name); err != nil || len(open) == 0 {
		return out, err
	}
	q := p.lookupQueue(name)
	var settled []inbox.Outcome
	err := r.Update(ctx, "seal", func(c *plumbing.Change) error {
		open, err := p.OpenOn(ctx, name) // reload, now that the repository is locked
		if err != nil || len(open) == 0 {
			return err
		}
		out, settled, err = Seal(ctx, c, name, open, nil)
		if err != nil {
			return err
		}
		// Remember which batches are in the new block. The next submission may see the new head before the
		// inbox records that these batches are in a block.
		return p.withQueue(ctx, q, func() error {
			q.sealed, q.inSealed = out.Block, map[object.Hash]bool{}
			for i := range settled {
				q.inSealed[settled[i].Receipt.Batch] = true
			}
			return nil
		})
	})
	if err != nil || len(settled) == 0 {
		return out, err
	}
	err = p.recordOutcomes(context.WithoutCancel(ctx), q, settled)
	p.settled.Raise()
	return out, err
}

// Frame adds a network's own batches to a block of submissions. Seal may run a block several times, and calls
// both methods for each attempt.
type Frame interface {
	// Open returns the network's own transactions that the block b executes before the submissions.
	Open(ctx context.Context, b *Draft) ([]branch.Span, error)
	// Close is called after x has executed the submissions, and may execute more transactions with x. It can
	// return a *RetryError.
	Close(ctx context.Context, b *Draft, x *branch.Executor) error
}

// Draft holds the parts of a new block while the block is being made from submitted batches.
type Draft struct {
	Ledger  *branch.Ledger
	Writer  store.Writer
	Parent  branch.Block
	Sealer  branch.Signer
	Branch  object.Hash
	Orders  []object.Hash
	Opening []branch.Span // the spans returned by Frame.Open
	Spans   []branch.Span // the spans of the submissions
}

// RetryError makes Seal run a block again, without the batches in Refusals.
type RetryError struct {
	Refusals map[object.Hash]error // by batch
}

func (e *RetryError) Error() string {
	return fmt.Sprintf("%d batches cannot enter the block", len(e.Refusals))
}

// Seal makes a block of the accepted batches in open, and adds it to c, a change of the repository. It
// returns the outcome of each batch, which is valid once c is committed. The block ends before the batch that
// would exceed the block's step limit. A batch that exceeds the limit by itself is refused, as is a writer's
// batch that changes the governor, and one that breaks a constraint. The [Frame] may be nil.
func Seal(
	ctx context.Context, c *plumbing.Change, name ref.Name, open []*branch.AcceptedBatch, frame Frame,
) (SealedSubmissions, []inbox.Outcome, error) {
	var refused []inbox.Outcome
	for count := len(open); ; { // the block takes open[:count]
		out, settled, err := sealAllOf(ctx, c, name, open[:count], frame)
		var tooManySteps *branch.StepsError
		var retry *RetryError
		isGuarded := errors.Is(err, governance.ErrGovernorInput) || errors.Is(err, governance.ErrNeedsVote) ||
			edit.IsViolation(err) && count > 0
		switch {
		case errors.As(err, &retry):
			open = slices.DeleteFunc(slices.Clone(open), func(a *branch.AcceptedBatch) bool {
				why := retry.Refusals[a.Batch.ID]
				if why != nil {
					refused = append(refused, inbox.Outcome{Receipt: a.Receipt, Refusal: why.Error()})
				}
				return why != nil
			})
			count -= len(retry.Refusals)
		case isGuarded && count > 1:
			count /= 2 // bisect until the offending batch is alone or postponed
		case isGuarded:
			refused = append(refused, inbox.Outcome{Receipt: open[0].Receipt, Refusal: err.Error()})
			open = open[1:]
			count = len(open)
		case errors.As(err, &tooManySteps):
			at := slices.IndexFunc(open, func(a *branch.AcceptedBatch) bool { return a.Batch.ID == tooManySteps.Batch })
			if tooManySteps.Before > 0 && at > 0 {
				count = at
				continue
			}
			refused = append(refused, inbox.Outcome{Receipt: open[at].Receipt, Refusal: branch.ErrSteps.Error()})
			open = slices.Delete(slices.Clone(open), at, at+1)
			count--
		default:
			out.Refused += uint64(len(refused))
			out.Postponed = uint64(len(open) - count)
			return out, append(settled, refused...), err
		}
	}
}

// sealAllOf is like Seal, but fails with a *RetryError, a *branch.StepsError or governance.ErrGovernorInput
// if one block cannot hold all the batches.
func sealAllOf(
	ctx context.Context, c *plumbing.Change, name ref.Name, open []*branch.AcceptedBatch, frame Frame,
) (SealedSubmissions, []inbox.Outcome, error) {
	r, out := c.Repo, SealedSubmissions{Branch: name}
	if err := r.RefreshConfig(); err != nil {
		return out, nil, err
	}
	l, w, err := c.Begin(ctx)
	if err != nil {
		return out, nil, err
	}
	b, head, err := SealingHead(ctx, r, l, name)
	if err != nil {
		return out, nil, err
	}
	at, now := tip{l, b, head}, blockTime(l, open, r.Now())
	spans, settled, err := at.admit(ctx, w, open, now)
	out.Refused = uint64(len(settled))
	if err != nil || len(spans) == 0 && frame == nil {
		return out, settled, err
	}
	sealer, err := r.Sealer(ctx, l)
	if err != nil {
		return out, nil, err
	}
	orders, err := at.orderSpans(w, sealer, spans, now)
	if err != nil {
		return out, nil, err
	}
	draft := &Draft{Ledger: l, Writer: w, Parent: head, Sealer: sealer, Branch: b.ID, Orders: orders, Spans: spans}
	x, err := draft.execute(ctx, now, frame)
	if errors.Is(err, execution.ErrUndeclared) {
		err = findUndeclared(ctx, l, branch.After(head, now), spans, open)
	}
	if err != nil || x.Count() == 0 {
		return out, settled, err
	}
	block, err := l.Seal(ctx, w, branch.Draft{Branch: b.ID, Orders: orders, Run: x}, sealer)
	if err != nil {
		return out, nil, err
	}
	charter, err := at.findCharter(ctx, r)
	if err == nil && charter != nil {
		err = charter.CheckBlocks(ctx, edit.WithWriter(l, w), head, block, now)
	}
	if err != nil {
		return out, nil, err
	}
	if err := edit.CheckBlock(ctx, r, edit.WithWriter(l, w), head, block); err != nil {
		return out, nil, err
	}
	moved := b
	moved.Head = block.ID
	err = edit.MoveBranch(ctx, c, l, w, b, moved)
	if errors.Is(err, branch.ErrStale) {
		// The branch's uncommitted transactions no longer apply on the new head. Move the branch anyway,
		// since they must not hold up submitted batches for which receipts have been issued.
		c.SetBranch(b, moved)
		err = nil
	}
	if err != nil {
		return out, nil, err
	}
	out.Block, out.Height = block.ID, block.Height
	sealed := outcomesIn(block, x, open)
	for i := range sealed {
		if sealed[i].Changed() {
			out.Changed++
		}
	}
	out.Batches = uint64(len(sealed))
	return out, append(sealed, settled...), nil
}

// SealingHead returns a branch and its head. Both are zero if the branch was deleted, in which case the
// batches that were submitted to the branch are refused.
func SealingHead(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, name ref.Name) (ref.Branch, branch.Block, error) {
	b, err := r.Refs.Branch(ctx, name)
	if err != nil {
		return ref.Branch{}, branch.Block{}, plumbing.Ignore(err, ref.ErrNotFound)
	}
	head, err := l.Block(ctx, b.Head)
	return b, head, err
}

// outcomesIn returns the outcomes of the batches in a new block.
func outcomesIn(block branch.Block, x *branch.Executor, open []*branch.AcceptedBatch) []inbox.Outcome {
	submitted := make(map[object.Hash]*branch.AcceptedBatch, len(open))
	for _, a := range open {
		submitted[a.Batch.ID] = a
	}
	out := make([]inbox.Outcome, 0, len(open))
	for _, e := range joinEntries(x.Entries()) {
		if a := submitted[e.Batch]; a != nil {
			out = append(out, outcomeOf(block, &e, a.Receipt))
		}
	}
	return out
}

// execute executes the transactions of a new block. A non-nil frame supplies the network's own transactions,
// which run before and after the submissions.
func (b *Draft) execute(ctx context.Context, now uint64, frame Frame) (*branch.Executor, error) {
	x := b.Ledger.NewExecutor(b.Writer, branch.After(b.Parent, now))
	if frame == nil {
		return x, x.Propose(ctx, b.Spans)
	}

	var err error
	if b.Opening, err = frame.Open(ctx, b); err != nil {
		return nil, err
	}
	if err := x.Propose(ctx, slices.Concat(b.Opening, b.Spans)); err != nil {
		return nil, err
	}
	return x, frame.Close(ctx, b, x)
}

// findUndeclared returns a *RetryError for the batches with a transaction that reads or writes more than it
// declares. No block can hold it, and it must not hold up other batches.
func findUndeclared(ctx context.Context, l *branch.Ledger, next branch.NextBlock, spans []branch.Span, open []*branch.AcceptedBatch) error {
	refusals := map[object.Hash]error{}
	for _, a := range open {
		own := lists.Filter(spans, func(s branch.Span) bool { return s.Batch.ID == a.Batch.ID })
		scratch, err := store.NewScratch(ctx, l.Objects)
		if err != nil {
			return err
		}
		if err := a.Put(scratch); err != nil {
			return err
		}
		err = l.NewExecutor(scratch, next).Propose(ctx, own)
		if errors.Is(err, execution.ErrUndeclared) {
			refusals[a.Batch.ID] = err
		} else if err != nil {
			return err
		}
	}
	if len(refusals) == 0 {
		return fmt.Errorf("no transaction does so by itself: %w", execution.ErrUndeclared)
	}
	return &RetryError{refusals}
}

// joinEntries joins the entries of each batch into one. A batch has several entries in a block if different
// [object.Order] records authorized parts of it.
func joinEntries(entries []object.Entry) []object.Entry {
	out := make([]object.Entry, 0, len(entries))
	for _, e := range entries {
		if n := len(out); n > 0 && out[n-1].Batch == e.Batch {
			out[n-1].Runs = append(slices.Clone(out[n-1].Runs), e.Runs...)
			out[n-1].Excluded = append(slices.Clone(out[n-1].Excluded), e.Excluded...)
			continue
		}
		out = append(out, e)
	}
	return out
}

// needsOrder is a placeholder for Span.Order, until orderSpans sets the order's number.
const needsOrder = 1

// orderSpans signs the [object.Order] records that authorize the ranges of transactions in spans that are
// marked with needsOrder. It uses as many records as these ranges require, and returns the IDs of the
// records.
func (t tip) orderSpans(w store.Writer, signer branch.Signer, spans []branch.Span, now uint64) ([]object.Hash, error) {
	var items []object.Selection
	for i := range spans {
		if s := &spans[i]; s.Order == needsOrder {
			items = append(items, object.Selection{Batch: s.Batch.ID, First: s.First, Count: s.Count})
			s.Order = 1 + uint64(len(items)-1)/object.MaxOrderItems
		}
	}
	var orders []object.Hash
	for part := range slices.Chunk(items, object.MaxOrderItems) {
		id, err := branch.PutOrder(w, &object.Order{
			Lineage: t.ledger.Directory.Lineage, Kind: object.OrderPick, Branch: t.branch.ID, Message: query.SubmissionsMessage, TimeMillis: now,
			Mark: object.Mark{Block: t.head.ID, Height: t.head.Height}, Items: part,
		}, signer)
		if err != nil {
			return nil, err
		}
		orders = append(orders, id)
	}
	return orders, nil
}

// admit stores the accepted batches that may enter the next block. It returns the ranges of their
// transactions that have no verdict yet, and the outcomes of the batches that may not enter the block.
func (t tip) admit(
	ctx context.Context, w store.Writer, open []*branch.AcceptedBatch, now uint64,
) (spans []branch.Span, settled []inbox.Outcome, err error) {
	l, b, head := t.ledger, t.branch, t.head
	var re *branch.Rehearsal
	if b.Name != "" {
		re = l.Rehearse(ctx, b.ID, head)
		if err := re.LookUp(ctx, batchesOf(open)); err != nil {
			return nil, nil, err
		}
	}
	for _, a := range open {
		if re == nil || a.Receipt.Branch != b.ID {
			settled = append(settled, inbox.Outcome{Receipt: a.Receipt, Refusal: errBranchGone.Error()})
			continue
		}
		order := uint64(0)
		runs, err := re.Admit(ctx, a.Batch)
		if err == nil && len(runs) > 0 {
			var ordered bool
			if ordered, err = checkAuthor(ctx, l, re, b, a.Batch, now); ordered {
				order = needsOrder
			}
		}
		if isInadmissible(err) {
			settled = append(settled, inbox.Outcome{Receipt: a.Receipt, Refusal: err.Error()})
			continue
		}
		if err != nil {
			return nil, nil, err
		}
		if len(runs) == 0 { // another block has already decided the batch
			s, err := FindDecision(ctx, l, head, a.Batch, &a.Receipt)
			if err != nil {
				return nil, nil, err
			}
			settled = append(settled, s)
			continue
		}
		if err := a.Put(w); err != nil {
			return nil, nil, err
		}
		for _, run := range runs {
			spans = append(spans, branch.Span{Batch: a.Batch, Order: order, First: run.First, Count: run.Count})
		}
	}
	return spans, settled, nil
}

// isInadmissible reports whether err says that a batch or its author may not enter a block.
func isInadmissible(err error) bool {
	return errors.Is(err, branch.ErrInvalid) || errors.Is(err, plumbing.ErrNotPermitted) || errors.Is(err, plumbing.ErrProtected)
}
