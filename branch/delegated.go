package branch

import (
	"context"
	"errors"
	"fmt"

	"aergo/branch/runset"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/store"
)

// In a network, the author of a change to the Directory rarely produces its next block. The author only signs
// a batch, and the delegate whose turn it is seals the batches that have arrived.

// SignDirectory is like [Ledger.SignPending], but signs a batch that may enter only the Directory. c.Head
// must be the Directory's head.
func (l *Ledger) SignDirectory(w store.Writer, p *PendingBatch, c CommitRequest) (Batch, error) {
	return l.SignPending(w, p, c, l.Directory.Genesis)
}

// SignPending signs the pending transactions as one batch and stores it, without making a block. c.Sealer is
// not used. scope is the ID of the only branch that the batch may enter, or zero for any.
func (l *Ledger) SignPending(w store.Writer, p *PendingBatch, c CommitRequest, scope object.Hash) (Batch, error) {
	if err := p.checkSigner(c.Author); err != nil {
		return Batch{}, err
	}
	unsigned, openChunk := p.unsignedBatch()
	if openChunk != nil {
		if err := w.Put(object.KindChunk, unsigned.Chunks[len(unsigned.Chunks)-1].Hash, openChunk); err != nil {
			return Batch{}, err
		}
	}
	record := unsigned.Batch
	record.Lineage = l.Directory.Lineage
	record.Message = c.Message
	record.TimeMillis = c.Authored
	record.Mark = c.Head.Mark()
	record.Scope = scope
	if c.IsByMerge {
		record.Extensions = append(record.Extensions, object.Extension{ID: object.ExtensionMerge, Critical: true})
	}
	record.Extensions = c.Offer.AddTo(record.Extensions)
	return PutBatch(w, record, c.Author)
}

// SealDirectory seals a block on head, the Directory's head, with batches that others have signed. The
// batches must be in w, with their signatures verified, and are taken in order.
//
// A batch that is not allowed in the block, or that would make the Directory invalid, is skipped. The result
// refused then has an error that wraps ErrInvalid at that batch's index. If all batches are skipped, the zero
// Block is returned.
func (l *Ledger) SealDirectory(
	ctx context.Context, w store.Writer, head Block, batches []Batch, now uint64, producer Signer,
) (block Block, refused []error, err error) {
	s := l.newDirectoryBuilder(ctx, w, head)
	refused = make([]error, len(batches))
	for i, batch := range batches {
		err := s.addBatch(ctx, batch, now)
		if err != nil && !errors.Is(err, ErrInvalid) {
			return Block{}, nil, err
		}
		refused[i] = err
	}
	if len(s.spans) == 0 {
		return Block{}, refused, nil
	}

	x := s.NewExecutor(w, After(head, now))
	if err := x.Propose(ctx, s.spans); err != nil {
		return Block{}, nil, err
	}
	next, err := nextDelegate(ctx, l.Directory, l.Edition, x.next.TimeMillis(), x.State(), producer.Identity)
	if err != nil {
		return Block{}, nil, err
	}
	block, err = l.Seal(ctx, w, Draft{Run: x, next: next}, producer)
	return block, refused, err
}

// CheckDirectory returns the error with which SealDirectory would refuse batch on head, or nil. The batch
// must be in w, which also receives temporary state nodes. It is not an error if the batch only has to wait
// until the minimum interval between Directory blocks has passed.
func (l *Ledger) CheckDirectory(ctx context.Context, w store.Writer, head Block, batch Batch, now uint64) error {
	return l.newDirectoryBuilder(ctx, w, head).addBatch(ctx, batch, max(now, l.Directory.NextBlockAt()))
}

func (l *Ledger) newDirectoryBuilder(ctx context.Context, w store.Writer, head Block) *directoryBuilder {
	ledger := *l
	ledger.Chain = Chain{Objects: w}
	return &directoryBuilder{
		Ledger:    &ledger,
		rehearsal: ledger.Rehearse(ctx, object.Hash{}, head),
		writer:    w,
		root:      head.Header.State,
		taken:     map[object.Hash]bool{},
	}
}

// directoryBuilder collects the batches for a block of the Directory.
type directoryBuilder struct {
	*Ledger
	rehearsal *Rehearsal
	writer    store.Writer
	root      object.Hash // state after the batches so far
	spans     []Span
	count     uint64
	taken     map[object.Hash]bool
}

// addBatch adds batch to the Directory block that s is building, or returns an error if that block may not
// contain the batch.
func (s *directoryBuilder) addBatch(ctx context.Context, batch Batch, now uint64) error {
	runs, err := s.rehearsal.Admit(ctx, batch)
	switch {
	case err != nil:
		return err
	case len(runs) == 0 || s.taken[batch.ID]:
		return fmt.Errorf("batch %s: %w: the Directory already has it", batch.ID.Short(), FaultDecided)
	case s.count+runset.Count(runs) > MaxDirectoryTransactions:
		return fmt.Errorf("batch %s: %w: the block is full", batch.ID.Short(), FaultDirectorySize)
	}

	if err := s.rehearsal.checkAuthor(ctx, batch, now); err != nil {
		return fmt.Errorf("batch %s: %w", batch.ID.Short(), err)
	}
	var spans []Span
	for _, run := range runs {
		spans = append(spans, Span{Batch: batch, First: run.First, Count: run.Count})
	}

	x := s.NewExecutor(s.writer, After(s.rehearsal.head, now))
	x.tree = state.New(x.nodes, s.root)
	if err := x.Propose(ctx, spans); err != nil {
		return err
	}
	if err := checkNoneExcluded(x.Entries()); err != nil {
		return err
	}

	if _, err := nextDelegate(ctx, s.Directory, s.Edition, x.next.TimeMillis(), x.State(), object.Identity{}); err != nil {
		if FaultOf(err) != "" {
			return fmt.Errorf("batch %s: %w: %w", batch.ID.Short(), ErrInvalid, err)
		}
		return err
	}
	s.root = x.State().Root()
	s.spans = append(s.spans, spans...)
	s.count = s.count + runset.Count(runs)
	s.taken[batch.ID] = true
	return nil
}
