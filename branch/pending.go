package branch

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"aergo/branch/accesslist"
	"aergo/branch/conflictsv1"
	"aergo/branch/runset"
	"aergo/dtt"
	"aergo/internal/problem"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/store"
	"aergo/table/execution"
)

// MaterialiseTransactions is the largest number of pending transactions that are executed again for every
// read of the branch. If there are more, their result is stored.
const MaterialiseTransactions = 256

// ErrStale means that pending transactions no longer apply to their branch's head.
var ErrStale = problem.New("branch.stale", "uncommitted changes no longer apply")

// PendingBatch holds the uncommitted transactions of a branch, also called its pool. The next commit signs
// them as one batch.
type PendingBatch struct {
	Base   object.Hash       // head on which the transactions were prepared
	Closed []object.ChunkRef // chunks that are in the store
	Open   *object.ChunkBuilder
	Done   PendingResult
	Values bool     // closed chunks refer to long values
	Calls  *Callers // nil if there are no contract calls
	// TimeMillis is the block time at which the transactions run until they are committed, usually that of
	// the last call. It is 0 if SetTime was never called, or the edition has no block times.
	TimeMillis uint64
	// IsTimed is set if a call has read the block's height or time. The results in the field Done are then
	// valid only for a block with the time TimeMillis.
	IsTimed bool
	// Acknowledged has the transactions that a client was told are committed, as ascending runs. The others
	// are drafts. Copies of the batch share the slice.
	Acknowledged []object.Run
}

// Acknowledge adds count transactions from the index first to p.Acknowledged, which has no later ones.
func (p *PendingBatch) Acknowledge(first, count uint64) {
	if count > 0 {
		p.Acknowledged = runset.Join(append(slices.Clip(p.Acknowledged), object.Run{First: first, Count: count}))
	}
}

// CountAcknowledged returns the number of acknowledged transactions. p may be nil.
func (p *PendingBatch) CountAcknowledged() uint64 {
	if p == nil {
		return 0
	}
	return runset.Count(p.Acknowledged)
}

// Callers holds the key that must sign the pending contract calls, and the version of the Directory in which
// the caller's identity was looked up by that key.
type Callers struct {
	Key       [object.PublicSize]byte
	Directory object.Hash // ID of the Directory's block
}

// ErrCaller means that the pending contract calls were made for another key than the signer's.
var ErrCaller = problem.New("branch.caller", "another identity has uncommitted contract calls")

// PendingResult is the result of executing the first Count pending transactions on PendingBatch.Base.
type PendingResult struct {
	Count    uint64
	State    object.Hash
	Tree     dtt.Tree
	Access   *object.Access // nil if there are no access lists
	Runs     []object.Run
	Receipts object.Receipts
	IsOpaque bool // see the function IsOpaque

	// dependencies is Executor.dependencies, which is not stored. If it is nil, an executor that needs it
	// reads the transactions again.
	dependencies map[string]execution.Dependency
}

// NewPendingBatch returns an empty PendingBatch on the head base.
func NewPendingBatch(base Block) *PendingBatch {
	return &PendingBatch{Base: base.ID, Open: object.NewChunkBuilder(), Done: PendingResult{State: base.Header.State}}
}

// SetTime makes the pending transactions run at now, which is also the signing time of calls that are added
// next. A stored result is discarded if it may depend on the time.
func (l *Ledger) SetTime(p *PendingBatch, now uint64) {
	if editions.Of(l.Edition).BlockTime {
		*p = *p.atTime(now)
	}
}

// atTime returns a copy of p that runs at now. If the clock was set back by up to MaxAhead, the copy keeps
// the later time, since a block must not be older than its calls.
func (p *PendingBatch) atTime(now uint64) *PendingBatch {
	out := *p
	if now <= p.TimeMillis && !IsAhead(p.TimeMillis, now) {
		return &out
	}

	if p.IsTimed || now < p.TimeMillis {
		out.Done = PendingResult{}
	}
	out.TimeMillis = now
	return &out
}

// Next describes the provisional block on top of head in which the pending transactions run until they are
// committed.
func (p *PendingBatch) Next(head Block) NextBlock { return After(head, p.TimeMillis) }

// StoredState returns the root of the last stored state on the way from head through the transactions.
func (p *PendingBatch) StoredState(head Block) object.Hash {
	if p.Base == head.ID && p.Done.Count > 0 {
		return p.Done.State
	}
	return head.Header.State
}

// Count returns the number of pending transactions.
func (p *PendingBatch) Count() uint64 {
	n := uint64(p.Open.Count())
	for _, c := range p.Closed {
		n += c.Count
	}
	return n
}

// unsignedBatch returns the pending transactions as a batch without an ID. It also returns the encoding of
// the batch's last chunk of transactions, if that chunk is still being filled and so is not in the store yet,
// and otherwise nil.
func (p *PendingBatch) unsignedBatch() (Batch, []byte) {
	chunks := slices.Clone(p.Closed)
	var open []byte
	if p.Open.Count() > 0 {
		open = p.Open.Encode()
		chunks = append(chunks, object.ChunkRef{Hash: object.Sum(open), Count: uint64(p.Open.Count())})
	}
	return Batch{Batch: &object.Batch{Count: p.Count(), Chunks: chunks, Extensions: p.Extensions()}}, open
}

// runPending executes the pending transactions on head, and returns the executor. It normally resumes from
// p.Done, the stored result of an earlier run, which assumed that the author is an administrator. It starts
// over if the author is not an administrator, if the head has moved, or if there are calls and the Directory
// has changed.
func (l *Ledger) runPending(
	ctx context.Context, p *PendingBatch, head Block, w store.Writer, author object.Identity, loads ...Load,
) (*Executor, error) {
	batch, open := p.unsignedBatch()
	batch.Author = author
	if open != nil {
		if err := w.Put(object.KindChunk, batch.Chunks[len(batch.Chunks)-1].Hash, open); err != nil {
			return nil, err
		}
	}

	done := p.Done
	if p.Base != head.ID || !(&txContext{directory: l.Directory, author: author.Key}).Administers() ||
		p.Calls != nil && p.Calls.Directory != l.Directory.ID {
		done, loads = PendingResult{}, nil
	}
	x := l.NewExecutor(w, p.Next(head))
	x.resume(done, batch)
	x.isTimed = p.IsTimed && done.Count > 0
	if err := x.proposePending(ctx, batch, loads); err != nil {
		return nil, err
	}
	if err := x.checkAllApplied(p); err != nil {
		return x, err
	}
	if p.Base == head.ID {
		return x, nil
	}
	// The check is here rather than in the code that moves branches, because a server moves a branch even if
	// its pending transactions no longer apply. They retain their base, and so fail until they are discarded.
	return x, l.CheckMove(ctx, w, PendingMove{Moved: p, All: p, Head: head, Before: state.New(x.nodes, head.Header.State), After: x.State()})
}

// PendingMove describes pending transactions that have run elsewhere than on their base.
type PendingMove struct {
	Moved, All    *PendingBatch // All has run on Head, and ends with the transactions of Moved
	Head          Block
	Before, After state.Tree // the states around Moved
}

// CheckMove calls Ledger.CheckRebase, Ledger.CheckEdits and Ledger.CheckCalls.
func (l *Ledger) CheckMove(ctx context.Context, w store.Writer, m PendingMove) error {
	if l.CheckRebase == nil || m.Moved.Base.IsZero() {
		return nil
	}
	base, err := l.Block(ctx, m.Moved.Base)
	if errors.Is(err, store.ErrNotFound) { // a shallow clone may lack the old base
		return nil
	}
	if err != nil {
		return err
	}
	if err := l.CheckRebase(ctx, state.New(w, base.Header.State), m.Before, m.After); err != nil {
		return err
	}
	was, err := m.Moved.storeBatch(w, base)
	if err != nil {
		return err
	}
	withWrites := *l
	withWrites.Chain, withWrites.Nodes = Chain{Objects: w}, nil
	if l.CheckCalls != nil && m.Moved.Calls != nil {
		now, err := m.All.storeBatch(w, m.Head)
		if err != nil {
			return err
		}
		if err := l.CheckCalls(ctx, &withWrites, was, now); err != nil {
			return err
		}
	}
	if l.CheckEdits == nil {
		return nil
	}
	return l.CheckEdits(ctx, &withWrites, was, m)
}

// storeBatch returns p as a batch on head, whose transactions can be read from w.
func (p *PendingBatch) storeBatch(w store.Writer, head Block) (Batch, error) {
	batch, open := p.unsignedBatch()
	batch.Mark, batch.TimeMillis = head.Mark(), p.TimeMillis
	if p.Calls != nil {
		batch.Author.Key = p.Calls.Key
	}
	if open == nil {
		return batch, nil
	}
	return batch, w.Put(object.KindChunk, object.Sum(open), open)
}

// resumePending stores the chunk of transactions that p is still filling, executes the pending transactions
// on head, and returns the executor for further transactions.
func (l *Ledger) resumePending(ctx context.Context, w store.Writer, p *PendingBatch, head Block) (*Executor, error) {
	if err := p.CloseChunk(w, true); err != nil {
		return nil, err
	}
	x, err := l.runPending(ctx, p, head, w, object.Identity{})
	if err == nil {
		p.Base = head.ID
	}
	return x, err
}

// checkAllApplied returns an *ExcludedError if any transaction was excluded.
func (x *Executor) checkAllApplied(p *PendingBatch) error {
	var excluded []object.Exclusion
	for i := range x.entries {
		excluded = append(excluded, x.entries[i].Excluded...)
	}
	if len(excluded) == 0 {
		return nil
	}
	err := &ExcludedError{Exclusions: excluded, hasAcknowledged: p.CountAcknowledged() > 0}
	if x.isTimed {
		err.timeMillis = x.next.TimeMillis()
	}
	return err
}

// storeResult stores in p the result of the executor x, which has executed all pending transactions.
func (p *PendingBatch) storeResult(x *Executor, l *Ledger) error {
	p.Done = x.pendingResult()
	p.IsTimed = x.isTimed
	if p.Calls != nil {
		p.Calls = &Callers{p.Calls.Key, l.Directory.ID}
	}
	return x.checkAllApplied(p)
}

// pendingResult returns the result of the pending transactions so far. It is empty if execution cannot safely
// resume from it; see dependencies.go.
func (x *Executor) pendingResult() PendingResult {
	if x.resumed.isReverted {
		return PendingResult{}
	}
	d := PendingResult{
		Count: uint64(x.count), State: x.tree.Root(), Tree: x.Tree(), Access: x.Access(), Receipts: x.receipts, IsOpaque: x.isOpaque,
	}
	for i := range x.entries {
		d.Runs = append(d.Runs, x.entries[i].Runs...)
	}
	d.Runs = runset.Join(d.Runs)
	if x.resumed.unseen.Count == 0 {
		d.dependencies = maps.Clone(x.dependencies)
	}
	return d
}

// ExcludedError lists the pending transactions that do not apply, with the reasons.
type ExcludedError struct {
	Exclusions []object.Exclusion

	timeMillis      uint64 // the block's time if a call has read it, else 0
	hasAcknowledged bool   // the pool has transactions that must not be discarded
}

func (e *ExcludedError) Error() string {
	text, first := ErrStale.Error(), &e.Exclusions[0]
	if e.timeMillis != 0 {
		text += " at " + formatTime(e.timeMillis)
	}
	if first.Reason != object.ReasonContract {
		return text + ": " + e.Rows()
	}

	text += fmt.Sprintf(": change %d was refused: %s", first.Index+1, first.Found)
	if len(e.Exclusions) > 1 {
		text += fmt.Sprintf(" (and %d more)", len(e.Exclusions)-1)
	}
	return text
}

// Hint says how to discard pending contract calls that fail because time has passed since they were made, and
// how to keep acknowledged transactions. Otherwise it is empty.
func (e *ExcludedError) Hint() string {
	if e.hasAcknowledged {
		return "Postgres clients have committed some of them; keep them with aergo commit -m MESSAGE, " +
			"and if that fails too, run aergo stash and aergo stash pop"
	}
	if e.timeMillis == 0 {
		return ""
	}
	return "run aergo stash, then aergo stash pop, which restores the changes that still apply"
}

// Rows names the conflicting rows, each with the reason.
func (e *ExcludedError) Rows() string { return conflictsv1.DescribeRows(e.Exclusions) }

// Is makes errors.Is(err, ErrStale) true.
func (e *ExcludedError) Is(target error) bool { return target == ErrStale }

// resume sets up the executor as if it had already run the first d.Count transactions of batch. d is their
// stored result.
func (x *Executor) resume(d PendingResult, batch Batch) {
	x.resumed = &resumeState{parent: x.tree, unseen: Span{Batch: batch, Count: d.Count}, unchanged: map[string]bool{}}
	if d.Count == 0 {
		return
	}
	if d.dependencies != nil {
		maps.Copy(x.dependencies, d.dependencies)
		x.resumed.unseen = Span{}
	}
	x.tree = state.New(x.nodes, d.State)
	x.resumed.stored = x.tree
	x.count = int(d.Count)
	x.isOpaque = d.IsOpaque
	x.stageTrees = []dtt.Tree{d.Tree}
	x.discovered = accesslist.ListsOf(d.Access)
	x.receipts.Runs = append(x.receipts.Runs, d.Receipts.Runs...)
	x.entries = []object.Entry{{Runs: append([]object.Run(nil), d.Runs...)}}
}

// setBatchID fills in the batch ID and the order number (see [Span.Order]) in the block's entries for
// transactions that ran before their batch was signed.
func (x *Executor) setBatchID(batch Batch, order uint64) {
	for i := range x.entries {
		if x.entries[i].Batch.IsZero() {
			x.entries[i].Batch = batch.ID
			x.entries[i].Order = order
		}
	}
	delete(x.marks, object.Hash{})
	x.marks[batch.ID] = batch.Mark.Height
}

// PendingState returns the state with all pending transactions applied. It stores nothing.
func (l *Ledger) PendingState(ctx context.Context, p *PendingBatch, head Block) (state.Tree, error) {
	scratch, err := store.NewScratch(ctx, l.Objects)
	if err != nil {
		return state.Tree{}, err
	}
	return l.WritePendingState(ctx, scratch, p, head)
}

// WritePendingState is like PendingState, but puts the state's new nodes into w.
func (l *Ledger) WritePendingState(ctx context.Context, w store.Writer, p *PendingBatch, head Block) (state.Tree, error) {
	if p.Count() == 0 {
		return l.State(head), nil
	}
	if p.Base == head.ID && p.Done.Count == p.Count() {
		return state.New(l.Objects, p.Done.State), nil
	}
	x, err := l.runPending(ctx, p, head, w, object.Identity{})
	if err != nil {
		return state.Tree{}, err
	}
	return x.State(), nil
}

// Materialise executes the pending transactions on head and stores the result in w and p, so that reads need
// not execute them again. The loads must ascend, and follow the transactions of p.Done.
func (l *Ledger) Materialise(ctx context.Context, w store.Writer, p *PendingBatch, head Block, loads ...Load) error {
	x, err := l.runPending(ctx, p, head, w, object.Identity{}, loads...)
	if err != nil {
		return err
	}
	p.Base = head.ID
	return p.storeResult(x, l)
}

// Extensions returns the optional fields ([object.Extension]) that a batch of the pending transactions must
// carry: ExtensionValues if they refer to long values or files, and otherwise none.
func (p *PendingBatch) Extensions() []object.Extension {
	if p.Values || object.NameStored(p.Open.Names()) {
		return []object.Extension{{ID: object.ExtensionValues, Critical: true}}
	}
	return nil
}

// CloseChunk writes p.Open, the chunk of transactions that is being filled, to w if that chunk has reached
// its target size, or if the argument all is set.
func (p *PendingBatch) CloseChunk(w store.Writer, all bool) error {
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

// CommitRequest holds the parameters of a commit.
type CommitRequest struct {
	Branch   object.Hash
	Head     Block
	Author   Signer // signs the batch
	Sealer   Signer // signs the block, and a pick order if the author may not write
	Message  string
	Authored uint64 // the author's time, in milliseconds since the Unix epoch
	Now      uint64
	Offer    object.Offer
	Imported object.Imported // only Commit reads it
	// IsByMerge marks the batch as generated by a merge, which needs edition 1 or later. Only SignPending
	// reads it.
	IsByMerge bool
}

// Commit signs the pending transactions as one batch and seals a block with it. If there are none, the batch
// is empty and the block changes no rows.
func (l *Ledger) Commit(ctx context.Context, w store.Writer, p *PendingBatch, c CommitRequest) (Block, Batch, error) {
	if err := p.checkSigner(c.Author); err != nil {
		return Block{}, Batch{}, err
	}
	x, err := l.runPending(ctx, p.atTime(c.Now), c.Head, w, c.Author.Identity)
	if err != nil {
		return Block{}, Batch{}, err
	}

	unsigned, _ := p.unsignedBatch()
	mark := c.Head.Mark()
	record := unsigned.Batch
	record.Lineage = l.Directory.Lineage
	record.Message = c.Message
	record.TimeMillis = c.Authored
	record.Mark = mark
	record.Extensions = c.Imported.AddTo(c.Offer.AddTo(record.Extensions))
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
		d.Orders = []object.Hash{id}
		order = 1
	}
	x.setBatchID(batch, order)
	block, err := l.Seal(ctx, w, d, c.Sealer)
	return block, batch, err
}

func (p *PendingBatch) checkSigner(author Signer) error {
	if p.Calls != nil && p.Calls.Key != author.Identity.Key {
		return fmt.Errorf("%w: key %x", ErrCaller, p.Calls.Key[:4])
	}
	return nil
}
