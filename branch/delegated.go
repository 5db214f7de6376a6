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

// In a network, the author of a change to the Directory rarely makes its next block: the
// author signs, and the delegate whose turn it is seals what has come.

// SignDirectory signs everything pending as one batch for the Directory, for the producer of its next block,
// and stores it. The commitment's head is the Directory's; it needs no sealer.
func (l *Ledger) SignDirectory(w store.Writer, p *Pending, c Commitment) (Batch, error) {
	return l.SignPending(w, p, c, l.Directory.Genesis)
}

// SignPending signs everything pending as one batch, for the producer of a branch's next block,
// and stores it. The commitment's head is the branch's; it needs no sealer. scope is where the
// batch may go: zero for the whole lineage.
func (l *Ledger) SignPending(w store.Writer, p *Pending, c Commitment, scope object.Hash) (Batch, error) {
	if err := p.mayBeSignedBy(c.Author); err != nil {
		return Batch{}, err
	}
	unnamed, open := p.batch()
	if open != nil {
		if err := w.Put(object.KindChunk, unnamed.Chunks[len(unnamed.Chunks)-1].Hash, open); err != nil {
			return Batch{}, err
		}
	}
	record := unnamed.Batch
	record.Lineage, record.Message, record.TimeMillis = l.Directory.Lineage, c.Message, c.Authored
	record.Mark, record.Scope = c.Head.Mark(), scope
	if c.IsByMerge {
		record.Extensions = append(record.Extensions, object.Extension{ID: object.ExtensionMerge, Critical: true})
	}
	return PutBatch(w, record, c.Author)
}

// SealDirectory seals one block of the Directory, whose head is given, with batches that others
// have signed. w holds them, and their signatures have been checked. They are taken in their
// order. One that may not enter, or after which the Directory would not hold, is left out, and
// refused has the reason at its place: it wraps ErrInvalid. If none is left there is no block,
// and the zero Block is returned.
func (l *Ledger) SealDirectory(ctx context.Context, w store.Writer, head Block, batches []Batch, now uint64, producer Signer) (block Block, refused []error, err error) {
	s := l.directorySeal(ctx, w, head)
	refused = make([]error, len(batches))
	for i, batch := range batches {
		err := s.take(ctx, batch, now)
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

// CheckDirectory says whether the next block of the Directory, whose head is given, could hold a batch
// that somebody has signed: nil, or the reason why SealDirectory would leave it out. w holds the batch,
// and gets states that nobody needs afterwards.
func (l *Ledger) CheckDirectory(ctx context.Context, w store.Writer, head Block, batch Batch, now uint64) error {
	return l.directorySeal(ctx, w, head).take(ctx, batch, now)
}

func (l *Ledger) directorySeal(ctx context.Context, w store.Writer, head Block) *directorySeal {
	here := *l
	here.Chain = Chain{Objects: w}
	return &directorySeal{Ledger: &here, re: here.Rehearse(ctx, object.Hash{}, head), writer: w, root: head.Header.State, taken: map[object.Hash]bool{}}
}

// directorySeal is a block of the Directory that is being put together.
type directorySeal struct {
	*Ledger
	re     *Rehearsal
	writer store.Writer
	root   object.Hash // of the state after what is taken
	spans  []Span
	count  uint64
	taken  map[object.Hash]bool
}

// take adds a batch, if the block may have it.
func (s *directorySeal) take(ctx context.Context, batch Batch, now uint64) error {
	runs, err := s.re.Admit(ctx, batch)
	switch {
	case err != nil:
		return err
	case len(runs) == 0 || s.taken[batch.ID]:
		return fmt.Errorf("batch %s: %w: the Directory has it", batch.ID.Short(), FaultDecided)
	case s.count+runset.Count(runs) > MaxDirectoryTransactions:
		return fmt.Errorf("batch %s: %w: the block is full", batch.ID.Short(), FaultDirectorySize)
	}
	if err := s.re.checkAuthor(ctx, batch, now); err != nil {
		return fmt.Errorf("batch %s: %w", batch.ID.Short(), err)
	}
	var spans []Span
	for _, run := range runs {
		spans = append(spans, Span{Batch: batch, First: run.First, Count: run.Count})
	}
	x := s.NewExecutor(s.writer, After(s.re.head, now))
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
	s.root, s.spans, s.count, s.taken[batch.ID] = x.State().Root(), append(s.spans, spans...), s.count+runset.Count(runs), true
	return nil
}
