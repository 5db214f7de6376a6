package branch

import (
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

// Rehearsal runs batches on a head, one after another, before a block holds them. The verdicts
// are those that a block on that head gives which takes the same batches in the same order, unless IsTimed.
// Nothing is stored. It is used by one goroutine.
type Rehearsal struct {
	ledger  *Ledger
	branch  object.Hash
	head    Block
	before  *chain.Line // the head with what is before it
	overlay *Overlay
	marks   map[object.Mark]Block        // known to be blocks of the head's chain
	decided map[object.Hash][]object.Run // verdicts at the head, of batches that were looked up together
	isTimed bool
	steps   uint64                           // of the calls of the batch that was run last
	traces  map[object.Hash]*dirtyrows.Trace // of the batches that were run as a whole
}

// maxKnownMarks bounds the marks that a rehearsal remembers.
const maxKnownMarks = 1 << 10

// Rehearse begins a rehearsal for the next block of a branch, or of the Directory, whose branch
// id is zero. ctx bounds all its reading.
func (l *Ledger) Rehearse(ctx context.Context, branch object.Hash, head Block) *Rehearsal {
	tree := l.State(head)
	if l.Nodes != nil {
		tree = state.New(l.Nodes.Over(l.Objects), head.Header.State)
	}
	overlay := NewOverlay(ctx, l.Runtime, tree)
	overlay.noted = &dirtyrows.Rows{}
	return &Rehearsal{
		ledger: l, branch: branch, head: head, before: chain.LineOf(l.Chain, head), overlay: overlay,
		marks: map[object.Mark]Block{}, traces: map[object.Hash]*dirtyrows.Trace{},
	}
}

// CheckSteps fails with a *StepsError if the calls of the batch that was run last do not fit a block of their
// own.
func (r *Rehearsal) CheckSteps() error {
	if limit := r.ledger.Directory.Limits().BlockSteps; editions.Of(r.ledger.Edition).StepLimits && r.steps > limit {
		return &StepsError{Steps: r.steps, Limit: limit}
	}
	return nil
}

// Changes returns what the batches have changed that were run until now.
func (r *Rehearsal) Changes() *dirtyrows.Rows { return r.overlay.noted.Copy() }

// IsTimed says whether a call has asked for its block. The block's time is not fixed yet, so the verdicts of
// that batch, and of all behind it, may come out otherwise.
func (r *Rehearsal) IsTimed() bool { return r.isTimed }

// Branch returns the id of the branch.
func (r *Rehearsal) Branch() object.Hash { return r.branch }

// Head returns the block that the rehearsal began on.
func (r *Rehearsal) Head() Block { return r.head }

// LookUp reads the verdicts on many batches at once, for Admit. That is much faster than one by one.
func (r *Rehearsal) LookUp(ctx context.Context, batches []Batch) error {
	runs, err := r.ledger.AccountAt(r.head).RunsOf(ctx, batches, r.ledger.Workers.Workers())
	r.decided = make(map[object.Hash][]object.Run, len(runs))
	for i := range runs {
		r.decided[batches[i].ID] = runs[i]
	}
	return err
}

// Admit checks that the next block may take a batch, except for its author's signature and rights,
// and returns its transactions that have no verdict on the branch yet: ascending, none if all
// have one. The error wraps ErrInvalid if the block may not.
func (r *Rehearsal) Admit(ctx context.Context, batch Batch) ([]object.Run, error) {
	l := r.ledger
	have, known := r.decided[batch.ID]
	if !known {
		var err error
		if have, err = l.AccountAt(r.head).Runs(ctx, batch.Mark.Height, batch.ID); err != nil {
			return nil, err
		}
	}
	open := without(batch, have)
	if len(open) == 0 {
		return nil, nil
	}
	place := r.branch
	if place.IsZero() {
		place = l.Directory.Genesis
	}
	if err := MayEnter(batch, place, r.head.Height+1); err != nil {
		return nil, err
	}
	if MarkTooOld(batch.Mark.Height, r.head.Height+1) {
		return nil, fmt.Errorf("batch %s: %w: its mark is outside the window", batch.ID.Short(), FaultBatchWindow)
	}
	blocks := map[object.Hash]Block{}
	if at, ok := r.marks[batch.Mark]; ok {
		blocks[at.ID] = at
	}
	if err := l.checkRecord(ctx, batch, l.Edition, blocks); err != nil {
		return nil, fmt.Errorf("batch %s: %w", batch.ID.Short(), err)
	}
	if _, ok := r.marks[batch.Mark]; ok {
		return open, nil
	}
	if err := checkMark(ctx, r.before, batch.Mark, FaultBatchElsewhere); err != nil {
		return nil, fmt.Errorf("batch %s: %w", batch.ID.Short(), err)
	}
	if len(r.marks) >= maxKnownMarks {
		clear(r.marks)
	}
	r.marks[batch.Mark] = blocks[batch.Mark.Block]
	return open, nil
}

// Direct says whether a batch may enter the next block, which is sealed at now, without an
// order: by its author's own right, regardless of the block's producer.
func (r *Rehearsal) Direct(ctx context.Context, batch Batch, now uint64) (bool, error) {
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
	return l.checkAuthor(ctx, &prepared{Block: Block{Header: next}, parent: &r.head, cited: l.Directory}, batch)
}

// Undecided returns the transactions of a batch that have no verdict at a block, ascending.
func (l *Ledger) Undecided(ctx context.Context, at Block, batch Batch) ([]object.Run, error) {
	have, err := l.AccountAt(at).Runs(ctx, batch.Mark.Height, batch.ID)
	return without(batch, have), err
}

// without returns the transactions of a batch that are in none of the ascending runs.
func without(batch Batch, have []object.Run) []object.Run {
	if batch.Count == 0 {
		return nil
	}
	return runset.SubtractSorted([]object.Run{{Count: batch.Count}}, have)
}

// Run decides transactions of a batch, which are ascending runs of it, on top of all that was
// run before. The chunks are those of the batch, and now is when the block would be made if it were the last
// one. After an error the rehearsal is void.
func (r *Rehearsal) Run(batch Batch, chunks []*object.Chunk, which []object.Run, now uint64) (verdicts []object.Run, excluded []object.Exclusion, err error) {
	r.overlay.By(batch.Author.Key, r.ledger.Directory).In(After(r.head, now))
	trace := &dirtyrows.Trace{}
	if runset.Count(which) == batch.Count {
		r.traces[batch.ID] = trace
	}
	r.steps, r.overlay.trace = 0, trace
	defer func() { r.overlay.trace = nil }()

	first := uint64(0)
	for _, chunk := range chunks {
		end := first + uint64(len(chunk.Transactions))
		dict := r.ledger.Runtime.Prepare(chunk.Names)
		for _, run := range runset.Clip(which, object.Run{First: first, Count: end - first}) {
			for i := run.First; i < runset.End(run); i++ {
				verdict, exclusion, err := r.overlay.Decide(&chunk.Transactions[i-first], dict)
				if err != nil {
					return nil, nil, fmt.Errorf("transaction %s.%d: %w", batch.ID.Short(), i, err)
				}
				r.isTimed = r.isTimed || r.overlay.out.Timed
				if r.overlay.out.Timed || exclusion != nil { // a call may be left out for its time
					trace.Obscure()
				}
				if chunk.Transactions[i-first].Kind == object.TransactionCall {
					r.steps += r.overlay.out.CostUnits
				}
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

// Repeat copies a batch's effects from an earlier rehearsal without running it, if that rehearsal ran the
// whole batch and read the same rows. It says whether it did. The caller ensures that both have the same
// edition, identities and limits.
func (r *Rehearsal) Repeat(earlier *Rehearsal, batch Batch, which []object.Run) (bool, error) {
	if earlier == nil || runset.Count(which) != batch.Count {
		return false, nil
	}

	repeated, err := earlier.traces[batch.ID].Replay(r.overlay.get, r.overlay.set)
	if repeated {
		r.traces[batch.ID] = earlier.traces[batch.ID]
	}
	return repeated, err
}
