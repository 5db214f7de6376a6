package branch

import (
	"context"
	"fmt"
	"slices"

	"aergo/branch/accesslist"
	"aergo/branch/conflictsv1"
	"aergo/dtt"
	"aergo/internal/problem"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/store"
)

// MaterialiseTransactions is how many pending transactions are executed again on every read; with more, their
// state is kept in the store.
const MaterialiseTransactions = 256

// ErrStale says that pending transactions no longer apply to their branch's head.
var ErrStale = problem.New("branch.stale", "pending transactions no longer apply")

// Pending is what has been prepared on a branch and not been committed: the transactions
// of the batch that the next commit signs.
type Pending struct {
	Base   object.Hash       // head that they were prepared on
	Closed []object.ChunkRef // chunks in the store
	Open   *object.ChunkBuilder
	Done   Done
	Values bool     // chunks name long values
	Calls  *Callers // nil without calls of contracts
	// TimeMillis is the time at which they run until they are committed: as a rule that of the last call. It
	// is 0 if nobody has said, and before TimeEdition.
	TimeMillis uint64
	// IsTimed says that a call has asked for its block, so that Done holds for that time alone.
	IsTimed bool
}

// Callers is the key that has to sign the pending calls of contracts, and the Directory that identified it.
type Callers struct {
	Key       [object.PublicSize]byte
	Directory object.Hash // its block
}

// ErrCaller says that pending calls of contracts name another key than the one that is to sign them.
var ErrCaller = problem.New("branch.caller", "pending calls of contracts are by another identity")

// Done is the result of executing the first Count pending transactions on Base.
type Done struct {
	Count    uint64
	State    object.Hash
	Tree     dtt.Tree
	Access   *object.Access // nil without lists
	Runs     []object.Run
	Receipts object.Receipts
	IsOpaque bool // what the function of that name is to say of their block
}

// NewPending returns an empty pool on a head.
func NewPending(base Block) *Pending {
	return &Pending{Base: base.ID, Open: object.NewChunkBuilder(), Done: Done{State: base.Header.State}}
}

// SetTime makes the pending transactions run at now, which is also the signing time of calls that are added
// next. A stored result is discarded if it may depend on the time.
func (l *Ledger) SetTime(p *Pending, now uint64) {
	if editions.Of(l.Edition).BlockTime {
		*p = *p.at(now)
	}
}

// at returns the same transactions at another time. A clock that is set back a little does not take them
// along: no block holds a call that is signed after it.
func (p *Pending) at(now uint64) *Pending {
	out := *p
	if now <= p.TimeMillis && !IsAhead(p.TimeMillis, now) {
		return &out
	}

	if p.IsTimed || now < p.TimeMillis {
		out.Done = Done{}
	}
	out.TimeMillis = now
	return &out
}

// Next returns the block in which what is pending runs on a head, until it is committed.
func (p *Pending) Next(head Block) Next { return After(head, p.TimeMillis) }

// Count returns the number of pending transactions.
func (p *Pending) Count() uint64 {
	n := uint64(p.Open.Count())
	for _, c := range p.Closed {
		n += c.Count
	}
	return n
}

// batch returns the pending transactions as a batch without an id, and the chunk that is
// not in the store yet, if any.
func (p *Pending) batch() (Batch, []byte) {
	chunks := slices.Clone(p.Closed)
	var open []byte
	if p.Open.Count() > 0 {
		open = p.Open.Encode()
		chunks = append(chunks, object.ChunkRef{Hash: object.Sum(open), Count: uint64(p.Open.Count())})
	}
	return Batch{Batch: &object.Batch{Count: p.Count(), Chunks: chunks, Extensions: p.Extensions()}}, open
}

// runPending executes what is pending and not done yet, on head, and returns the executor. What was done on
// another head is done again, and everything if somebody is to sign it who is no administrator.
func (l *Ledger) runPending(ctx context.Context, p *Pending, head Block, w store.Writer, author object.Identity) (*Executor, error) {
	batch, open := p.batch()
	batch.Author = author
	if open != nil {
		if err := w.Put(object.KindChunk, batch.Chunks[len(batch.Chunks)-1].Hash, open); err != nil {
			return nil, err
		}
	}
	done := p.Done
	if p.Base != head.ID || !(&authorship{known: l.Directory, author: author.Key}).Administers() || p.Calls != nil && p.Calls.Directory != l.Directory.ID {
		done = Done{}
	}
	x := l.NewExecutor(w, p.Next(head))
	x.resume(done, batch)
	x.isTimed = p.IsTimed && done.Count > 0
	if left := batch.Count - done.Count; left > 0 {
		if err := x.Propose(ctx, []Span{{Batch: batch, First: done.Count, Count: left}}); err != nil {
			return nil, err
		}
	}
	return x, x.allApplied()
}

// goOn executes what is pending on head, and returns the executor for transactions that follow. Those begin a
// chunk.
func (l *Ledger) goOn(ctx context.Context, w store.Writer, p *Pending, head Block) (*Executor, error) {
	if err := p.CloseChunk(w, true); err != nil {
		return nil, err
	}
	x, err := l.runPending(ctx, p, head, w, object.Identity{})
	if err == nil {
		p.Base = head.ID
	}
	return x, err
}

// allApplied fails with an *ExcludedError if a transaction does not apply.
func (x *Executor) allApplied() error {
	var excluded []object.Exclusion
	for i := range x.entries {
		excluded = append(excluded, x.entries[i].Excluded...)
	}
	switch {
	case len(excluded) == 0:
		return nil
	case x.isTimed:
		return &ExcludedError{Exclusions: excluded, timeMillis: x.next.TimeMillis()}
	}
	return &ExcludedError{Exclusions: excluded}
}

// take records what has come of executing everything pending.
func (p *Pending) take(x *Executor, l *Ledger) error {
	p.Done, p.IsTimed = x.done(), x.isTimed
	if p.Calls != nil {
		p.Calls = &Callers{p.Calls.Key, l.Directory.ID}
	}
	return x.allApplied()
}

// ExcludedError says which of the author's own transactions do not apply, and why.
type ExcludedError struct {
	Exclusions []object.Exclusion

	timeMillis uint64 // of their block, if a call has asked for it; else 0
}

func (e *ExcludedError) Error() string {
	text, first := ErrStale.Error(), &e.Exclusions[0]
	if e.timeMillis != 0 {
		text += " at " + dateOf(e.timeMillis)
	}
	if first.Reason != object.ReasonContract {
		return text + ": " + e.Rows()
	}

	text += fmt.Sprintf(": transaction %d is refused: %s", first.Index+1, first.Found)
	if len(e.Exclusions) > 1 {
		text += fmt.Sprintf(" (and %d more)", len(e.Exclusions)-1)
	}
	return text
}

// Hint says how to go on without calls whose time is over. It is empty for other transactions.
func (e *ExcludedError) Hint() string {
	if e.timeMillis == 0 {
		return ""
	}
	return "aergo stash puts what is pending aside, and aergo stash pop brings back all that is not refused"
}

// Rows names the rows in the way, each with the reason.
func (e *ExcludedError) Rows() string { return conflictsv1.Rows(e.Exclusions) }

// Is makes errors.Is(err, ErrStale) true.
func (e *ExcludedError) Is(target error) bool { return target == ErrStale }

// resume makes the executor go on from what was done before, of the pending transactions in a batch.
func (x *Executor) resume(d Done, batch Batch) {
	x.pooled = &pooled{parent: x.tree, unseen: Span{Batch: batch, Count: d.Count}, unchanged: map[string]bool{}}
	if d.Count == 0 {
		return
	}
	x.tree = state.New(x.nodes, d.State)
	x.pooled.kept = x.tree
	x.count, x.isOpaque = int(d.Count), d.IsOpaque
	x.stages, x.discovered = []dtt.Tree{d.Tree}, accesslist.ListsOf(d.Access)
	x.receipts.Runs = append(x.receipts.Runs, d.Receipts.Runs...)
	x.entries = []object.Entry{{Runs: append([]object.Run(nil), d.Runs...)}}
}

// name gives the entries of a batch without an id the id that it has got.
func (x *Executor) name(batch Batch, order uint64) {
	for i := range x.entries {
		if x.entries[i].Batch.IsZero() {
			x.entries[i].Batch, x.entries[i].Order = batch.ID, order
		}
	}
	delete(x.marks, object.Hash{})
	x.marks[batch.ID] = batch.Mark.Height
}

// PendingState returns the state with everything pending applied. The tree reads through
// a scratch of its own: nothing is stored.
func (l *Ledger) PendingState(ctx context.Context, p *Pending, head Block) (state.Tree, error) {
	if p.Count() == 0 {
		return l.State(head), nil
	}
	if p.Base == head.ID && p.Done.Count == p.Count() {
		return state.New(l.Objects, p.Done.State), nil
	}
	scratch, err := store.NewScratch(ctx, l.Objects)
	if err != nil {
		return state.Tree{}, err
	}
	x, err := l.runPending(ctx, p, head, scratch, object.Identity{})
	if err != nil {
		return state.Tree{}, err
	}
	return x.State(), nil
}

// Materialise executes everything pending on head and keeps the result in the store and
// in p, so that it need not be done again.
func (l *Ledger) Materialise(ctx context.Context, w store.Writer, p *Pending, head Block) error {
	x, err := l.runPending(ctx, p, head, w, object.Identity{})
	if err != nil {
		return err
	}
	p.Base = head.ID
	return p.take(x, l)
}

// Extensions returns the extensions that a batch of the pending transactions needs.
func (p *Pending) Extensions() []object.Extension {
	if p.Values || object.NameStored(p.Open.Names()) {
		return []object.Extension{{ID: object.ExtensionValues, Critical: true}}
	}
	return nil
}

// CloseChunk puts the open transactions into a chunk of the store if they are many, or if
// all is true.
func (p *Pending) CloseChunk(w store.Writer, all bool) error {
	if p.Open.Count() == 0 || !all && p.Open.SizeBytes() < object.ChunkTargetBytes {
		return nil
	}
	data := p.Open.Encode()
	h := object.Sum(data)
	if err := w.Put(object.KindChunk, h, data); err != nil {
		return err
	}
	p.Closed = append(p.Closed, object.ChunkRef{Hash: h, Count: uint64(p.Open.Count())})
	p.Values = p.Values || object.NameStored(p.Open.Names())
	p.Open.Reset()
	return nil
}

// Commitment is what a commit signs.
type Commitment struct {
	Branch   object.Hash
	Head     Block
	Author   Signer // of the batch
	Sealer   Signer // of the block, and of the order if the author may not write
	Message  string
	Authored uint64 // the author's time, in milliseconds since the Unix epoch
	Now      uint64
	// IsByMerge marks the batch as one that a merge has made, which needs edition 1 or later. Only
	// SignPending reads it.
	IsByMerge bool
}

// Commit signs everything pending as one batch and seals one block with it. With nothing
// pending the batch is empty and the block changes nothing.
func (l *Ledger) Commit(ctx context.Context, w store.Writer, p *Pending, c Commitment) (Block, Batch, error) {
	if err := p.mayBeSignedBy(c.Author); err != nil {
		return Block{}, Batch{}, err
	}
	x, err := l.runPending(ctx, p.at(c.Now), c.Head, w, c.Author.Identity)
	if err != nil {
		return Block{}, Batch{}, err
	}
	unnamed, _ := p.batch()
	mark := c.Head.Mark()
	record := unnamed.Batch
	record.Lineage, record.Message, record.TimeMillis, record.Mark = l.Directory.Lineage, c.Message, c.Authored, mark
	batch, err := PutBatch(w, record, c.Author)
	if err != nil {
		return Block{}, Batch{}, err
	}
	d := Draft{Branch: c.Branch, Run: x}
	order := uint64(0)
	if !l.Directory.MayWrite(c.Author.Identity.Key, x.next.TimeMillis()) && batch.Count > 0 {
		id, err := PutOrder(w, &object.Order{
			Lineage: l.Directory.Lineage, Kind: object.OrderPick, Branch: c.Branch, Mark: mark, TimeMillis: c.Now,
			Items: []object.Selection{{Batch: batch.ID, First: 0, Count: batch.Count}},
		}, c.Sealer)
		if err != nil {
			return Block{}, Batch{}, err
		}
		d.Orders, order = []object.Hash{id}, 1
	}
	x.name(batch, order)
	block, err := l.Seal(ctx, w, d, c.Sealer)
	return block, batch, err
}

func (p *Pending) mayBeSignedBy(author Signer) error {
	if p.Calls != nil && p.Calls.Key != author.Identity.Key {
		return fmt.Errorf("%w: key %x", ErrCaller, p.Calls.Key[:4])
	}
	return nil
}
