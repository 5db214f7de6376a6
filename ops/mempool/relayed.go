package mempool

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"aergo/branch"
	"aergo/internal/lists"
	"aergo/internal/wake"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// RelayedBatches holds, in memory only, the batches that nodes of the network have accepted and that may need
// a block. Every delegate includes them in its blocks, so that a batch need not wait for the turn of the node
// that accepted it. Nodes that hold a batch also need not fetch it with the block.
type RelayedBatches struct {
	maxBytes    int
	replacement func(object.Hash) object.Hash // see plumbing.Repository.ReplacementOf

	mu      sync.Mutex
	batches map[object.Hash]*relayedBatch
	chunks  map[object.Hash][]byte
	order   []*relayedBatch // oldest first
	bytes   int
}

// relayedBatch is the one record of a batch at a node, until the batch is final.
type relayedBatch struct {
	// AcceptedBatch is never modified. Unless this node has accepted the batch, it lacks Receipt.
	*branch.AcceptedBatch
	to       ref.Name
	verified bool
	own      bool // this node accepted the batch
	dropped  bool
}

// RelayedTo returns the batches that were relayed to an open repository.
func RelayedTo(r *plumbing.Repository) *RelayedBatches {
	return plumbing.Shared(r, func(home *plumbing.Repository) *RelayedBatches {
		return newRelayedBatches(home.Opts.Limits.RelayedBytes, home.ReplacementOf)
	})
}

func newRelayedBatches(maxBytes int, replacement func(object.Hash) object.Hash) *RelayedBatches {
	return &RelayedBatches{
		maxBytes: maxBytes, replacement: replacement, batches: map[object.Hash]*relayedBatch{}, chunks: map[object.Hash][]byte{},
	}
}

// Add adds batches that another node has sent, and retains their bytes. Malformed batches are ignored;
// signatures are verified later, in bulk. If the size limit is exceeded, the oldest batches are dropped. A
// batch that is sent again without a seal is withdrawn, and is dropped too.
func (m *RelayedBatches) Add(all []Submission) {
	m.mu.Lock()
	defer m.mu.Unlock()

	hasWithdrawal := false
	for _, s := range all {
		if held := m.batches[object.Sum(s.Batch)]; held == nil {
			m.insert(readRelayed(s))
		} else if len(s.Seal) == 0 {
			m.drop(held)
			hasWithdrawal = true
		}
	}
	if hasWithdrawal {
		m.compact()
	}
}

// readRelayed decodes a batch with its chunks. It returns nil if the batch is malformed.
func readRelayed(s Submission) *relayedBatch {
	if s.Branch.Check() != nil || s.SizeBytes() > MaxSubmissionBytes {
		return nil
	}
	a, err := branch.ReadAcceptedBatch(s.Batch, s.Seal, s.Chunks)
	if err != nil {
		return nil
	}
	return &relayedBatch{AcceptedBatch: a, to: s.Branch}
}

// addOwn adds batches that this node has accepted, since another delegate may include them in a block first.
func (m *RelayedBatches) addOwn(to ref.Name, accepted []*branch.AcceptedBatch) {
	m.mu.Lock()
	defer m.mu.Unlock()

	for _, a := range accepted {
		m.insert(&relayedBatch{AcceptedBatch: a, to: to, verified: true, own: true})
	}
}

// insert adds a batch, unless it is nil or m has it, and keeps the limit. The caller holds mu.
func (m *RelayedBatches) insert(b *relayedBatch) {
	if b == nil || m.batches[b.Batch.ID] != nil {
		return
	}
	m.batches[b.Batch.ID], m.order, m.bytes = b, append(m.order, b), m.bytes+b.SizeBytes()
	for i, c := range b.Batch.Chunks {
		m.chunks[c.Hash] = b.Data[i]
	}
	for m.bytes > m.maxBytes {
		m.drop(m.order[0])
		m.order = m.order[1:]
	}
}

// compact removes the dropped batches from m.order. The caller holds mu.
func (m *RelayedBatches) compact() {
	m.order = slices.DeleteFunc(m.order, func(b *relayedBatch) bool { return b.dropped })
}

// IsEmpty reports whether m holds no batch. A batch that another node relayed after the batch's block had
// become final is held until Forget removes it.
func (m *RelayedBatches) IsEmpty() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.order) == 0
}

// IsNewestOpen reports whether the newest relayed batch has a valid signature and still has transactions
// without a verdict at the head of its branch in r. It returns false after any error.
func (m *RelayedBatches) IsNewestOpen(ctx context.Context, r *plumbing.Repository) bool {
	m.mu.Lock()
	if len(m.order) == 0 {
		m.mu.Unlock()
		return false
	}
	b := m.order[len(m.order)-1]
	m.mu.Unlock()

	l, err := r.Ledger(ctx)
	if err != nil || b.Batch.Lineage != l.Directory.Lineage || checkSeal(l.Keys, b.AcceptedBatch) != nil {
		return false
	}
	on, head, err := SealingHead(ctx, r, l, b.to)
	if err != nil || on.Name == "" {
		return false
	}
	undecided, err := l.Undecided(ctx, head, b.Batch)
	return err == nil && len(undecided) > 0
}

// FromOthers returns the number of transactions in the batches that other nodes have accepted. As with
// IsEmpty, a batch that was relayed after its block became final counts until Forget is called.
func (m *RelayedBatches) FromOthers() (transactions uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()

	for _, b := range m.order {
		if !b.own {
			transactions += b.Batch.Count
		}
	}
	return transactions
}

// drop removes a batch from the maps and marks it as dropped. The caller holds mu, and removes the batch from
// m.order.
func (m *RelayedBatches) drop(b *relayedBatch) {
	if b.dropped {
		return
	}
	b.dropped = true
	delete(m.batches, b.Batch.ID)
	for _, c := range b.Batch.Chunks {
		delete(m.chunks, c.Hash)
	}
	m.bytes -= b.SizeBytes()
}

// Verify verifies the signatures of new batches in bulk, and drops the batches that have a bad signature or
// belong to another repository.
func (m *RelayedBatches) Verify(ctx context.Context, l *branch.Ledger) error {
	m.mu.Lock()
	fresh := lists.Filter(m.order, func(b *relayedBatch) bool { return !b.verified })
	m.mu.Unlock()

	bad, err := checkSeals(ctx, l, len(fresh), func(i int) *branch.AcceptedBatch { return fresh[i].AcceptedBatch })
	if err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	for i, b := range fresh {
		b.verified = true
		if bad[i] != nil || b.Batch.Lineage != l.Directory.Lineage {
			m.drop(b)
		}
	}
	m.compact()
	return nil
}

// Open returns the verified batches by branch, oldest first. Those of other nodes have no receipts.
func (m *RelayedBatches) Open(ctx context.Context, l *branch.Ledger) (map[ref.Name][]*branch.AcceptedBatch, error) {
	if err := m.Verify(ctx, l); err != nil {
		return nil, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	out := map[ref.Name][]*branch.AcceptedBatch{}
	for _, b := range m.order {
		if b.verified { // an unverified batch was added after Verify
			out[b.to] = append(out[b.to], b.AcceptedBatch)
		}
	}
	return out, nil
}

// Forget drops the given batches, except for the batches in postponed.
func (m *RelayedBatches) Forget(batches, postponed []*branch.AcceptedBatch) {
	stays := lists.Set(postponed, func(a *branch.AcceptedBatch) object.Hash { return a.Batch.ID })

	m.mu.Lock()
	defer m.mu.Unlock()
	for _, a := range batches {
		if b := m.batches[a.Batch.ID]; b != nil && !stays[a.Batch.ID] {
			m.drop(b)
		}
	}
	m.compact()
}

// forgetFinal drops the batches of a final block of the branch name. Batches that were submitted to other
// branches stay, since they still wait for a block there.
func (m *RelayedBatches) forgetFinal(name ref.Name, entries []object.Entry) {
	m.mu.Lock()
	defer m.mu.Unlock()

	for i := range entries {
		if b := m.batches[entries[i].Batch]; b != nil && b.to == name {
			m.drop(b)
		}
	}
	m.compact()
}

// object returns the bytes and the seal of a batch, or the bytes of a chunk; nil if it is not held.
func (m *RelayedBatches) object(id object.Hash) (data, seal []byte) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if b := m.batches[id]; b != nil {
		return b.Record, b.Seal[:]
	}
	return m.chunks[id], nil
}

// Find returns a verified batch, or nil. It hides a batch of which an erasure has replaced a chunk, so that
// the stored chunk is used.
func (m *RelayedBatches) Find(id object.Hash) *branch.AcceptedBatch {
	m.mu.Lock()
	b := m.batches[id]
	isVerified := b != nil && b.verified
	m.mu.Unlock()

	if !isVerified || slices.ContainsFunc(b.Batch.Chunks, func(c object.ChunkRef) bool { return m.replacement(c.Hash) != c.Hash }) {
		return nil
	}
	return b.AcceptedBatch
}

// Decoded implements chain.Decoded.
func (m *RelayedBatches) Decoded(id object.Hash) (*object.Batch, []*object.Chunk) {
	if a := m.Find(id); a != nil {
		return a.Batch.Batch, a.Chunks
	}
	return nil, nil
}

// Put writes the relayed batches that a block's entries name, with their chunks, so that they need not be
// fetched one by one. An object may be stored only if all objects that it refers to are stored. So Put skips
// a batch if it refers to long values, or if the block on which it was signed is missing.
func (m *RelayedBatches) Put(ctx context.Context, w store.Writer, entries []object.Entry) error {
	hasMark := map[object.Hash]bool{}
	for i := range entries {
		b := m.Find(entries[i].Batch)
		if b == nil || b.Batch.NamesValues() {
			continue
		}
		has, known := hasMark[b.Batch.Mark.Block]
		if !known {
			var err error
			if has, err = w.Has(ctx, b.Batch.Mark.Block); err != nil {
				return err
			}
			hasMark[b.Batch.Mark.Block] = has
		}
		if !has {
			continue
		}

		if err := b.Put(w); err != nil {
			return err
		}
	}
	return nil
}

// Over returns a source of objects that serves the relayed batches itself, and passes requests for all other
// objects to the source from.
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

// Gather implements exchange.Gatherer. It does not prefetch relayed batches or the blocks that they refer to.
// These blocks are usually stored already, and the repository fetches any others on demand.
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

// AwaitSubmissions pauses before it returns more batches, so that many batches are sent in one message. The
// pause is relayPause for each batch that it returned last time, up to maxRelayPause. An isolated batch does
// not wait.
const (
	relayPause    = 4 * time.Millisecond
	maxRelayPause = 80 * time.Millisecond
)

// AwaitSubmissions waits until this node accepts batches, and returns all that it has accepted since the last
// call. It must have a single caller, which sends them to the other nodes. It fails only if ctx ends.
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
	case <-p.relayNow:
	}
	p.mu.Lock()
	fresh := p.unrelayed
	p.unrelayed, p.nextRelay = nil, time.Now().Add(min(time.Duration(len(fresh))*relayPause, maxRelayPause))
	p.mu.Unlock()
	return fresh, nil
}

// RelayNow makes a waiting AwaitSubmissions return at once if there are batches that have not been sent to
// the other nodes. A delegate calls it before making a block of these batches. Otherwise the other nodes
// would have to fetch the batches, and check their signatures one by one.
func (p *Pool) RelayNow() {
	p.mu.Lock()
	defer p.mu.Unlock()

	if len(p.unrelayed) > 0 {
		wake.Ring(p.relayNow)
	}
}

// OpenSubmissions returns the batches that this node has accepted and that are in no final block. If no
// block can hold a batch any more, a Submission that withdraws the batch is returned in its place, until the
// batch is refused.
func OpenSubmissions(ctx context.Context, r *plumbing.Repository) ([]Submission, error) {
	open, err := Of(r).Open(ctx)
	if err != nil {
		return nil, err
	}
	withdrawn, hasRefused, err := Of(r).reviewSkipped(ctx, open)
	if err == nil && hasRefused {
		open, err = Of(r).Open(ctx)
	}
	if err != nil {
		return nil, err
	}

	var all []Submission
	for _, name := range slices.Sorted(maps.Keys(open)) {
		for _, a := range open[name] {
			if withdrawn[a.Batch.ID] != 0 {
				all = append(all, withdrawalOf(name, a))
			} else {
				all = append(all, submissionOf(name, a))
			}
		}
	}
	return all, nil
}
