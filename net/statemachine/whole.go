package statemachine

import (
	"context"
	"fmt"

	"aergo/ops/exchange"
	"aergo/ops/mempool"
	"aergo/ops/remote"
	"aergo/ops/walk"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// maxWholeBytes limits a batch that another node passes on, with its long values, since it is held in memory.
const maxWholeBytes = 256 << 20

// OfferWhole returns a source of the objects that FetchWhole needs.
func (m Machine) OfferWhole(ctx context.Context, b mempool.WholeBatch) (exchange.Source, error) {
	objects, err := m.newScratch(ctx)
	if err != nil {
		return nil, err
	}
	for _, chunk := range b.Chunks {
		if err := objects.Put(object.KindChunk, object.Sum(chunk), chunk); err != nil {
			return nil, err
		}
	}
	if b.PutValues == nil {
		return objects, nil
	}
	return objects, b.PutValues(objects)
}

// FetchWhole verifies a batch of which another node has sent only the record and the seal, and completes it
// from that node's objects. It stores nothing.
func (m Machine) FetchWhole(ctx context.Context, from exchange.Source, b mempool.WholeBatch) (mempool.WholeBatch, error) {
	record, err := b.Verify(ctx, m.Inside())
	if err != nil {
		return b, err
	}
	objects, err := m.newScratch(ctx)
	if err != nil {
		return b, err
	}

	w, leftBytes := &walk.Walker{From: remote.CheckedSource{From: from}, Known: objects.Has}, maxWholeBytes
	get := func(ctx context.Context, kind object.Kind, h object.Hash) ([]byte, error) {
		data, err := w.From.Get(ctx, h)
		if err != nil {
			return nil, err
		}
		leftBytes -= len(data)
		if leftBytes < 0 {
			return nil, fmt.Errorf("%w: a transaction is limited to %d MiB", repo.ErrTooLarge, maxWholeBytes>>20)
		}
		if found, _ := object.KindOf(data); found != kind { // malformed data has no kind
			return nil, fmt.Errorf("object %s: %w: it is of another kind", h.Short(), object.ErrMalformed)
		}
		return data, nil
	}
	w.Found = func(ctx context.Context, kind object.Kind, h object.Hash) error {
		data, err := get(ctx, kind, h)
		if err != nil {
			return err
		}
		return objects.Put(kind, h, data)
	}

	b.Chunks, b.PutValues = nil, objects.Flush
	for _, chunk := range record.Chunks {
		data, err := get(ctx, object.KindChunk, chunk.Hash)
		if err != nil {
			return b, err
		}
		b.Chunks = append(b.Chunks, data)
		if !record.NamesValues() {
			continue
		}
		if err := w.ValuesOf(ctx, data); err != nil {
			return b, err
		}
	}
	return b, nil
}

func (m Machine) newScratch(ctx context.Context) (*store.Scratch, error) {
	l, err := m.Inside().Ledger(ctx)
	if err != nil {
		return nil, err
	}
	return store.NewScratch(ctx, l.Objects)
}

// FindOutcome returns SubmissionFinal with the one of the blocks that a branch has, and otherwise
// SubmissionRefused with the branch's head.
func (m Machine) FindOutcome(ctx context.Context, name ref.Name, blocks []object.Hash) (repo.SubmitResult, error) {
	b, err := m.Inside().Refs.Branch(ctx, name)
	if err != nil {
		return repo.SubmitResult{}, err
	}
	for _, id := range blocks {
		has, err := m.Inside().IsAncestor(ctx, id, b.Head)
		if err != nil {
			return repo.SubmitResult{}, err
		}
		if has {
			return repo.SubmitResult{Branch: name, State: repo.SubmissionFinal, Block: id}, nil
		}
	}
	return repo.SubmitResult{Branch: name, State: repo.SubmissionRefused, Block: b.Head}, nil
}
