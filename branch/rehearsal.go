package branch

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"aergo/branch/chain"
	"aergo/branch/dirtyrows"
	"aergo/branch/runset"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/state"
)

// Rehearsal runs submitted batches on top of a branch's head, in memory, before a block holds them. A block
// on that head with the same batches in the same order gets the same verdicts, unless a call has read the
// block's height or time (see [Rehearsal.IsTimed]). A Rehearsal is not safe for concurrent use.
type Rehearsal struct {
	ledger  *Ledger
	branch  object.Hash
	head    Block
	heights *chain.HeightIndex // the head and its parents
	overlay *Overlay
	marks   map[object.Mark]Block        // marks known to be on the head's chain
	decided map[object.Hash][]object.Run // verdicts at the head, from LookUp
	isTimed bool
	steps   uint64                           // steps of the calls in the last batch
	receipt object.Receipt                   // see Total
	traces  map[object.Hash]*dirtyrows.Trace // reads and writes of the batches that were run completely
}

// maxKnownMarks bounds how many marks a rehearsal caches.
const maxKnownMarks = 1 << 10

// Rehearse returns a [Rehearsal], which runs transactions in memory as the next block of a branch would, or
// of the Directory if branch is zero. ctx applies to all later reads of the state.
func (l *Ledger) Rehearse(ctx context.Context, branch object.Hash, head Block) *Rehearsal {
	overlay := NewOverlay(ctx, l.Runtime, l.CachedState(head))
	overlay.changed = &dirtyrows.Rows{}
	return &Rehearsal{
		ledger: l, branch: branch, head: head, heights: chain.NewHeightIndex(l.Chain, head), overlay: overlay,
		marks: map[object.Mark]Block{}, traces: map[object.Hash]*dirtyrows.Trace{},
	}
}

// CheckSteps returns a *StepsError if the calls of the last batch alone exceed the step limit of a block.
func (r *Rehearsal) CheckSteps() error {
	limit := r.ledger.Directory.Limits().BlockSteps
	if editions.Of(r.ledger.Edition).StepLimits && r.steps > limit {
		return &StepsError{Steps: r.steps, Limit: limit}
	}
	return nil
}

// Total returns the sums of Cost and Written over the receipts of the last batch that has run.
func (r *Rehearsal) Total() object.Receipt { return r.receipt }

// Base returns the stored state on top of which r runs its batches.
func (r *Rehearsal) Base() state.Tree { return r.overlay.tree }

// Changes returns a snapshot of the rows that the batches have changed so far.
func (r *Rehearsal) Changes() *dirtyrows.Rows { return r.overlay.changed.Copy() }

// IsTimed reports whether a call has read the block's height or time. The time is not fixed yet, so the
// verdicts of that batch and of all later batches may still change.
func (r *Rehearsal) IsTimed() bool { return r.isTimed }

// Branch returns the ID of the branch.
func (r *Rehearsal) Branch() object.Hash { return r.branch }

// Head returns the block on top of which the [Rehearsal] began to execute transactions.
func (r *Rehearsal) Head() Block { return r.head }

// LookUp reads the existing verdicts of all batches at once, and keeps them for Admit. That is much faster
// than reading them one by one.
func (r *Rehearsal) LookUp(ctx context.Context, batches []Batch) error {
	runs, err := r.ledger.CachedVerdicts(r.head).RunsOf(ctx, batches, r.ledger.Workers.Workers())
	r.decided = make(map[object.Hash][]object.Run, len(runs))
	for i := range runs {
		r.decided[batches[i].ID] = runs[i]
	}
	return err
}

// Admit checks that batch may enter the next block, but checks neither its author's signature nor the
// author's permission. It returns, in ascending order, the ranges of the batch's transactions that have no
// verdict on the branch yet. The error wraps ErrInvalid if the batch may not enter.
func (r *Rehearsal) Admit(ctx context.Context, batch Batch) ([]object.Run, error) {
	if batch.IsSystem() {
		return nil, fmt.Errorf("changes %s: %w", batch.ID.Short(), errSystemSubmitted)
	}
	l := r.ledger
	have, known := r.decided[batch.ID]
	if !known {
		var err error
		if have, err = l.CachedVerdicts(r.head).Runs(ctx, batch.Mark.Height, batch.ID); err != nil {
			return nil, err
		}
	}

	open := undecidedRuns(batch, have)
	if len(open) == 0 {
		return nil, nil
	}
	scope := cmp.Or(r.branch, l.Directory.Genesis)

	if err := CheckBatchScope(batch, scope, r.head.Height+1); err != nil {
		return nil, err
	}
	if MarkTooOld(batch.Mark.Height, r.head.Height+1) {
		return nil, fmt.Errorf("changes %s: %w: it was signed on a commit that is too old", batch.ID.Short(), FaultBatchWindow)
	}
	blocks := map[object.Hash]Block{}
	if at, ok := r.marks[batch.Mark]; ok {
		blocks[at.ID] = at
	}

	if err := l.checkBatchRecord(ctx, batch, l.Edition, blocks); err != nil {
		return nil, fmt.Errorf("changes %s: %w", batch.ID.Short(), err)
	}
	if _, ok := r.marks[batch.Mark]; ok {
		return open, nil
	}
	if err := checkMark(ctx, r.heights, batch.Mark, FaultBatchElsewhere); err != nil {
		return nil, fmt.Errorf("changes %s: %w", batch.ID.Short(), err)
	}
	if len(r.marks) >= maxKnownMarks {
		clear(r.marks)
	}
	r.marks[batch.Mark] = blocks[batch.Mark.Block]
	return open, nil
}

// MayEnterDirectly reports whether the author of batch has permission to put it into a block that is made at
// the time now. If so, the batch needs no signed [object.Order].
func (r *Rehearsal) MayEnterDirectly(ctx context.Context, batch Batch, now uint64) (bool, error) {
	err := r.checkAuthor(ctx, batch, now)
	if errors.Is(err, ErrInvalid) {
		return false, nil
	}
	return err == nil, err
}

func (r *Rehearsal) checkAuthor(ctx context.Context, batch Batch, now uint64) error {
	l := r.ledger
	next := &object.Header{Branch: r.branch, Height: r.head.Height + 1, TimeMillis: After(r.head, now).TimeMillis()}
	if l.Directory.Network() == nil {
		next.Producer = l.Directory.Owner
	}
	return l.checkAuthor(ctx, &preparedBlock{Block: Block{Header: next}, parent: &r.head, cited: l.Directory}, batch)
}

// Undecided returns the transactions of a batch that have no verdict at a block, ascending.
func (l *Ledger) Undecided(ctx context.Context, at Block, batch Batch) ([]object.Run, error) {
	have, err := l.CachedVerdicts(at).Runs(ctx, batch.Mark.Height, batch.ID)
	return undecidedRuns(batch, have), err
}

// undecidedRuns returns the ranges of the transactions of batch that have no verdict yet. The argument have
// lists the ranges that have a verdict, in ascending order.
func undecidedRuns(batch Batch, have []object.Run) []object.Run {
	if batch.Count == 0 {
		return nil
	}
	return runset.SubtractSorted([]object.Run{{Count: batch.Count}}, have)
}

// Run executes transactions of batch on top of all earlier batches. runs selects the transactions, and must
// be ascending. chunks are the batch's chunks, and now is the time to assume for the block. After an error
// the rehearsal must be discarded.
func (r *Rehearsal) Run(
	batch Batch, chunks []*object.Chunk, runs []object.Run, now uint64,
) (verdicts []object.Run, excluded []object.Exclusion, err error) {
	r.overlay.WithAuthor(batch.Author.Key, r.ledger.Directory).WithBlock(After(r.head, now))
	trace := &dirtyrows.Trace{}
	if runset.Count(runs) == batch.Count {
		r.traces[batch.ID] = trace
	}

	r.steps, r.receipt = 0, object.Receipt{}
	r.overlay.trace = trace
	defer func() { r.overlay.trace = nil }()

	first := uint64(0)
	for _, chunk := range chunks {
		end := first + uint64(len(chunk.Transactions))
		dict := r.ledger.Runtime.Prepare(chunk.Names)
		for _, run := range runset.Clip(runs, object.Run{First: first, Count: end - first}) {
			for i := run.First; i < runset.End(run); i++ {
				verdict, exclusion, err := r.overlay.Decide(&chunk.Transactions[i-first], dict)
				if err != nil {
					return nil, nil, fmt.Errorf("transaction %s.%d: %w", batch.ID.Short(), i, err)
				}
				r.isTimed = r.isTimed || r.overlay.out.Timed
				if r.overlay.out.Timed || exclusion != nil { // the outcome may depend on the time, so Repeat must not copy it
					trace.Invalidate()
				}
				if chunk.Transactions[i-first].Kind == object.TransactionCall {
					r.steps += r.overlay.out.CostUnits
				}
				r.receipt.Cost += r.overlay.out.CostUnits
				r.receipt.Written += writtenBytes(&chunk.Transactions[i-first], &r.overlay.out)
				verdicts = append(verdicts, object.Run{First: i, Count: 1, Verdict: verdict})
				if exclusion != nil {
					exclusion.Index = i
					excluded = append(excluded, *exclusion)
				}
			}
		}
		first = end
	}
	return runset.Join(verdicts), excluded, nil
}

// Repeat copies the changes that batch made in an earlier [Rehearsal] instead of running the batch again, and
// reports whether it did. That is possible if the earlier Rehearsal ran the whole batch and the rows that the
// batch read are unchanged. The caller must ensure that both Rehearsals have the same edition, identities and
// limits.
func (r *Rehearsal) Repeat(earlier *Rehearsal, batch Batch, runs []object.Run) (bool, error) {
	if earlier == nil || runset.Count(runs) != batch.Count {
		return false, nil
	}

	repeated, err := earlier.traces[batch.ID].Replay(r.overlay.get, r.overlay.set)
	if repeated {
		r.traces[batch.ID] = earlier.traces[batch.ID]
	}
	return repeated, err
}
