package mempool

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"aergo/branch"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// maxSeriesBytes limits the batches that a Series executes in memory.
const maxSeriesBytes = 64 << 10

// ErrEarly says that a state lacks a batch on which another one builds, and which may still come.
var ErrEarly = errors.New("an earlier transaction is in no block yet")

// A Series is a list of batches for one block, each of which is made on the state that the earlier ones
// leave. Sharing a block saves most of the cost of a small transaction.
type Series struct {
	Batches []WholeBatch

	repo      *plumbing.Repository
	base      BaseState
	rehearsal *branch.Rehearsal
	rehearsed int // the number of batches that base includes
	sizeBytes int
}

// SignSeries returns the batches of a [Series] on a head.
type SignSeries func(head object.Hash) ([]Submission, error)

// NewSeries returns an empty series on the newest accepted head of a branch.
func NewSeries(ctx context.Context, r *plumbing.Repository, name ref.Name) (*Series, error) {
	base, _, err := TipStateOf(ctx, r, name)
	if err != nil {
		return nil, err
	}
	l, err := r.Ledger(ctx)
	if err != nil {
		return nil, err
	}
	b, err := r.Refs.Branch(ctx, name)
	if err != nil {
		return nil, err
	}
	return &Series{repo: r, base: base, rehearsal: l.Rehearse(ctx, b.ID, base.Head)}, nil
}

// Head returns the block on which the series begins.
func (s *Series) Head() object.Hash { return s.base.Head.ID }

// State returns the state on which the next batch must be made. The series must not be full.
func (s *Series) State() (BaseState, error) {
	for ; s.rehearsed < len(s.Batches); s.rehearsed++ {
		b := s.Batches[s.rehearsed]
		a, err := branch.ReadAcceptedBatch(b.Batch, b.Seal, b.Chunks)
		if err != nil {
			return BaseState{}, err
		}
		if _, _, err := s.rehearsal.Run(a.Batch, a.Chunks, []object.Run{{Count: a.Batch.Count}}, s.repo.Now()); err != nil {
			return BaseState{}, err
		}
		s.base.Changes, s.base.Series = s.rehearsal.Changes(), append(s.base.Series, a.Batch.ID)
	}
	return s.base, nil
}

// Add appends batches, of which the first was made on State. It adds none, and returns false, if the series
// has an equal one, since a block would apply the two only once.
func (s *Series) Add(batches ...WholeBatch) bool {
	for _, b := range batches {
		if slices.ContainsFunc(s.Batches, func(other WholeBatch) bool { return bytes.Equal(other.Batch, b.Batch) }) {
			return false
		}
		s.sizeBytes += b.SizeBytes()
	}
	s.Batches = append(s.Batches, batches...)
	return true
}

// IsFull reports whether the series takes no further batch. Long values end it, since they are not stored
// yet.
func (s *Series) IsFull() bool {
	return s.sizeBytes > maxSeriesBytes || len(s.Batches) > 0 && s.Batches[len(s.Batches)-1].PutValues != nil
}
