package mempool

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"aergo/branch"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// RelayedBatches holds, in memory only, the batches that nodes of the network have accepted and that may need
// a block. Every delegate takes them into its blocks, so that a batch need not wait for the turn of the node
// that has accepted it. And nodes that hold a batch need not fetch it with the block.
type RelayedBatches struct {
	maxBytes int

	mu      sync.Mutex
	batches map[object.Hash]*relayedBatch
	chunks  map[object.Hash][]byte
	order   []*relayedBatch // oldest first
	bytes   int
}

type relayedBatch struct {
	Submission
	branch.Batch
	seal     key.Signature
	verified bool
	own      bool // it was accepted here
}

// RelayedTo returns the batches that were relayed to an open repository.
func RelayedTo(r *plumbing.Repository) *RelayedBatches {
	return plumbing.Shared(r, func(home *plumbing.Repository) *RelayedBatches {
		return &RelayedBatches{maxBytes: home.Opts.Limits.RelayedBytes}
	})
}

// Add adds batches that another node has sent, and keeps their bytes. Malformed ones are ignored; signatures
// are verified later, many at once. If there are too many batches the oldest are dropped.
func (m *RelayedBatches) Add(all []Submission) { m.add(all, false) }

func (m *RelayedBatches) add(all []Submission, own bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.batches == nil {
		m.batches, m.chunks = map[object.Hash]*relayedBatch{}, map[object.Hash][]byte{}
	}
	for _, s := range all {
		id := object.Sum(s.Batch)
		if m.batches[id] != nil {
			continue
		}
		record, err := object.DecodeBatch(s.Batch)
		if err != nil || len(record.Chunks) != len(s.Chunks) || s.Branch.Check() != nil {
			continue
		}
		b := &relayedBatch{Submission: s, Batch: branch.Batch{ID: id, Batch: record}, verified: own, own: own}
		if b.seal, err = key.SignatureFromBytes(s.Seal); err != nil {
			continue
		}
		if b.SizeBytes() > MaxSubmissionBytes {
			continue
		}
		m.batches[id], m.order, m.bytes = b, append(m.order, b), m.bytes+b.SizeBytes()
		for _, data := range s.Chunks {
			m.chunks[object.Sum(data)] = data
		}
	}
	for m.bytes > m.maxBytes {
		m.drop(m.order[0])
		m.order = m.order[1:]
	}
}

// IsEmpty reports whether no batch is held. Batches stay until Forget, even if a block holds them by now.
func (m *RelayedBatches) IsEmpty() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.order) == 0
}

// FromOthers returns the number of transactions in the batches that other nodes have accepted. See IsEmpty.
func (m *RelayedBatches) FromOthers() (transactions uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()

	for _, b := range m.order {
		if !b.own {
			transactions += b.Count
		}
	}
	return transactions
}

// drop removes a batch from all but order. The caller holds mu.
func (m *RelayedBatches) drop(b *relayedBatch) {
	delete(m.batches, b.ID)
	for _, c := range b.Batch.Chunks {
		delete(m.chunks, c.Hash)
	}
	m.bytes -= b.SizeBytes()
}

// Verify verifies the signatures of new batches, all at once, and drops the batches with a bad signature or
// of another repository.
func (m *RelayedBatches) Verify(ctx context.Context, l *branch.Ledger) error {
	m.mu.Lock()
	var fresh []*relayedBatch
	for _, b := range m.order {
		if !b.verified {
			fresh = append(fresh, b)
		}
	}
	m.mu.Unlock()
	v := key.NewVerifier(l.Keys)
	for _, b := range fresh {
		v.Add(key.Public(b.Author.Key), key.DomainBatch, b.Lineage, b.ID, b.seal)
	}
	err := v.VerifyAll(ctx, l.Workers.Workers())
	if err != nil && !errors.Is(err, key.ErrBadSignature) {
		return err
	}
	bad := map[*relayedBatch]bool{}
	for _, b := range fresh {
		if b.Lineage != l.Directory.Lineage ||
			err != nil && l.Keys.Verify(key.Public(b.Author.Key), key.DomainBatch, b.Lineage, b.ID, b.seal) != nil {
			bad[b] = true
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	order := m.order[:0:0]
	for _, b := range m.order {
		if bad[b] {
			m.drop(b)
			continue
		}
		order = append(order, b)
	}
	for _, b := range fresh {
		b.verified = true
	}
	m.order = order
	return nil
}

// Open returns the verified batches by branch, oldest first. They have no receipts, and their chunks are not
// decoded.
func (m *RelayedBatches) Open(ctx context.Context, l *branch.Ledger) (map[ref.Name][]*branch.AcceptedBatch, error) {
	if err := m.Verify(ctx, l); err != nil {
		return nil, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	out := map[ref.Name][]*branch.AcceptedBatch{}
	for _, b := range m.order {
		if b.verified { // otherwise it was added since Verify
			out[b.Submission.Branch] = append(out[b.Submission.Branch],
				&branch.AcceptedBatch{Batch: b.Batch, Record: b.Submission.Batch, Seal: b.seal, Data: b.Submission.Chunks})
		}
	}
	return out, nil
}

// Forget drops batches, except for those that are postponed to a later block.
func (m *RelayedBatches) Forget(batches, postponed []*branch.AcceptedBatch) {
	m.mu.Lock()
	defer m.mu.Unlock()
	gone := make(map[object.Hash]bool, len(batches))
	for _, a := range batches {
		gone[a.Batch.ID] = true
	}
	for _, a := range postponed {
		delete(gone, a.Batch.ID)
	}
	left := m.order[:0:0]
	for _, b := range m.order {
		if gone[b.ID] {
			m.drop(b)
			continue
		}
		left = append(left, b)
	}
	m.order = left
}

// object returns the bytes and the seal of a batch, or the bytes of a chunk; nil if it is not held.
func (m *RelayedBatches) object(id object.Hash) (data, seal []byte) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if b := m.batches[id]; b != nil {
		return b.Submission.Batch, b.Submission.Seal
	}
	return m.chunks[id], nil
}

// Over returns a source with the relayed batches, which gets all other objects from another source.
func (m *RelayedBatches) Over(from exchange.Source) exchange.Source { return relayedSource{m, from} }

type relayedSource struct {
	relayed *RelayedBatches
	from    exchange.Source
}

var (
	_ exchange.StoredSource = relayedSource{}
	_ exchange.Gatherer     = relayedSource{}
)

// Get implements exchange.Source.
func (s relayedSource) Get(ctx context.Context, id object.Hash) ([]byte, error) {
	if data, _ := s.relayed.object(id); data != nil {
		return data, nil
	}
	return s.from.Get(ctx, id)
}

// Seal implements exchange.Source.
func (s relayedSource) Seal(ctx context.Context, id object.Hash) ([]byte, error) {
	if _, seal := s.relayed.object(id); seal != nil {
		return seal, nil
	}
	return s.from.Seal(ctx, id)
}

// Stored implements exchange.StoredSource.
func (s relayedSource) Stored(ctx context.Context, id object.Hash) (packed []byte, sizeBytes int) {
	if data, _ := s.relayed.object(id); data != nil {
		return nil, 0
	}
	if from, ok := s.from.(exchange.StoredSource); ok {
		return from.Stored(ctx, id)
	}
	return nil, 0
}

// Gather implements exchange.Gatherer: relayed batches are not fetched. Neither are the blocks that they
// refer to, which as a rule are here; the repository asks for the others when it needs them.
func (s relayedSource) Gather(ctx context.Context, w exchange.Walk) error {
	known := w.Known
	w.Known = func(ctx context.Context, id object.Hash) (bool, error) {
		if data, _ := s.relayed.object(id); data != nil {
			return true, nil
		}
		return known(ctx, id)
	}
	return exchange.Gather(ctx, s.from, w)
}

// AwaitSubmissions pauses after an answer, so that many batches are sent in one message: relayPause for each
// batch of that answer, up to maxRelayPause. A batch that comes alone does not wait.
const (
	relayPause    = 4 * time.Millisecond
	maxRelayPause = 25 * time.Millisecond
)

// AwaitSubmissions waits until batches are accepted here, and returns those since the last call. It is for
// one caller, who sends them to the other nodes. It also adds them to the relayed batches, since another
// delegate may make a block of them first. The error is that of ctx.
func AwaitSubmissions(ctx context.Context, r *plumbing.Repository) ([]Submission, error) {
	p := Of(r)
	p.mu.Lock()
	p.relaying = true
	next := p.nextRelay
	p.mu.Unlock()
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-p.unrelayedIn:
	}
	timer := time.NewTimer(time.Until(next))
	defer timer.Stop()
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-timer.C:
	}
	p.mu.Lock()
	fresh := p.unrelayed
	p.unrelayed, p.nextRelay = nil, time.Now().Add(min(time.Duration(len(fresh))*relayPause, maxRelayPause))
	p.mu.Unlock()
	RelayedTo(r).add(fresh, true)
	return fresh, nil
}

// OpenSubmissions returns the batches that were accepted here and are in no final block.
func OpenSubmissions(ctx context.Context, r *plumbing.Repository) ([]Submission, error) {
	open, err := Of(r).Open(ctx)
	if err != nil {
		return nil, err
	}
	var all []Submission
	for _, name := range slices.Sorted(maps.Keys(open)) {
		for _, a := range open[name] {
			all = append(all, submissionOf(name, a))
		}
	}
	return all, nil
}
