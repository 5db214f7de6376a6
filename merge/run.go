package merge

import (
	"context"
	"errors"
	"fmt"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/contract"
	"aergo/repo/object"
	"aergo/repo/store"
)

var (
	// ErrNothing is wrapped when an order would decide nothing.
	ErrNothing = errors.New("nothing to do")
	// ErrExcluded is wrapped when a pick names what is excluded on the target: only a replay
	// decides that again.
	ErrExcluded = errors.New("excluded here")
)

// Request is what an order is made for.
type Request struct {
	Branch  object.Hash        // id of the target branch
	Mode    object.Mode        // of a merge
	Logic   *branch.MergeLogic // of the target branch, in mode object.ModeResolve
	Message string             // of the order
	Signer  branch.Signer      // of the order, of the forced batch, and of the block
	Now     uint64             // milliseconds since the Unix epoch

	Extensions []object.Extension // of the order
}

// Result is the account of an order: what became of every transaction that it was about.
type Result struct {
	Block     branch.Block
	Entries   []object.Entry
	Applied   uint64 // applied in full, no-op or resolved
	Noop      uint64 // of those: held already
	Resolved  uint64 // of those: decided by the resolver
	Excluded  []Excluded
	Inherited uint64
	Dropped   uint64
	Already   uint64
	Forced    uint64 // transactions that --theirs added and that applied; others are among Excluded
	// Again are transactions that the target had excluded and that have come in now, since the
	// source has decided what they were about. They are among the others.
	Again []object.Selection
	// Overruled are what a pick named and the target holds as excluded, in the pick's order.
	Overruled []branch.AccountEntry
}

// Excluded is one transaction left out, and why.
type Excluded struct {
	Batch object.Hash
	object.Exclusion
	Partial bool // other cells of it have been applied
}

// Merge replays what the plan found on the target's state and seals the block, through w.
// The block's validity is that of branch.Ledger.Validate.
func Merge(ctx context.Context, l *branch.Ledger, w store.Writer, p *Plan, req Request) (*Result, error) {
	if p.UpToDate {
		return nil, fmt.Errorf("merge: %w: the target has all of the source", ErrNothing)
	}
	if l.Edition >= branch.LawEdition {
		return mergeByLaw(ctx, l, w, p, req)
	}
	spans := make([]branch.Span, len(p.Spans))
	for i, s := range p.Spans {
		if err := branch.MayEnter(s.Batch, req.Branch, p.Target.Height+1); err != nil {
			return nil, fmt.Errorf("merge: %w", err)
		}
		s.Mode = req.Mode
		spans[i] = s
	}
	l.LeaveOut(spans)
	x := l.NewExecutor(w, branch.Next{Parent: &p.Target, Absorbed: &p.Source, Now: req.Now})
	draft := branch.Draft{Branch: req.Branch, Mode: req.Mode, Run: x}
	spans, found, done, err := p.prepare(ctx, l, x, req, spans, &draft)
	if err != nil {
		return nil, err
	}
	defer done()
	chooses := req.Mode == object.ModeOurs || req.Mode == object.ModeTheirs
	if found != nil && p.stands(chooses) && len(spans) == 0 && len(found.Carried) == 0 && (!found.Decides || p.isKnown() && !chooses) {
		return nil, fmt.Errorf("merge: %w: the target has decided all of the source", ErrNothing)
	}
	x.Merges(found)
	if err := x.Propose(ctx, spans); err != nil {
		return nil, err
	}
	res := account(x.Entries())
	if found != nil && len(found.Carried) > 0 {
		if err := carry(ctx, l, w, x, p.Target, req, found.Carried, "Take over what the source has come to", res); err != nil {
			return nil, err
		}
	}
	if req.Mode == object.ModeTheirs {
		if err := force(ctx, l, w, x, p.Target, req, settledBy(spans), found, res); err != nil {
			return nil, err
		}
	}
	res.Already, res.Again = p.Already, again(spans)
	return res, seal(ctx, l, w, draft, &object.Order{Kind: object.OrderMerge, Source: p.Source.ID, Mode: req.Mode}, req, res)
}

// stands says whether the source goes on from the target, so that a merge which brings nothing
// would only say again what is known; or the other way round. Whoever chooses a side has said something
// about all that the source has come to.
func (p *Plan) stands(chooses bool) bool {
	return len(p.Bases) == 1 && (p.Bases[0].ID == p.Target.ID && !chooses || p.Bases[0].ID == p.Source.ID)
}

// isKnown says whether the target has merged all of the source before.
func (p *Plan) isKnown() bool { return len(p.Bases) == 1 && p.Bases[0].ID == p.Source.ID }

// again returns the transactions of a merge that were excluded before.
func again(spans []branch.Span) []object.Selection {
	var out []object.Selection
	for i := range spans {
		if s := &spans[i]; s.Again {
			out = append(out, object.Selection{Batch: s.Batch.ID, First: s.First, Count: s.Count})
		}
	}
	return out
}

// prepare finds out beforehand what the merge's transactions come to: what the two sides have in
// common and, if the target has merge logic, what that needs to know. It returns the spans to run.
// The caller calls done at the end.
func (p *Plan) prepare(ctx context.Context, l *branch.Ledger, x *branch.Executor, req Request, spans []branch.Span, d *branch.Draft) (
	out []branch.Span, found *branch.Reconciled, done func(), err error) {
	done = func() {}
	if l.Edition == 0 {
		if err := branch.SettleSpans(ctx, l.Chain, l.Runtime, x.State(), spans, l.Workers.Workers()); err != nil {
			return nil, nil, done, err
		}
	}
	var resolving *branch.Resolving
	if req.Mode == object.ModeResolve {
		if resolving, err = p.resolve(ctx, l, req, spans, d); err != nil {
			return nil, nil, done, err
		}
		done = func() { _ = resolving.Close() }
	}
	if l.Edition == 0 {
		return spans, nil, done, nil
	}
	found, err = l.Reconcile(ctx, l.Edition, branch.Sides{
		Next: x.Next(), Target: p.Target, Source: p.Source, Mode: req.Mode, Spans: spans, Resolving: resolving, Nodes: x.Nodes(l.Objects),
	})
	if err != nil {
		done()
		return nil, nil, func() {}, err
	}
	for i := range found.Again {
		found.Again[i].Mode = req.Mode
	}
	return append(found.Again, spans...), found, done, nil
}

func markOf(b branch.Block) object.Mark { return object.Mark{Block: b.ID, Height: b.Height} }

// account counts what became of the transactions of entries.
func account(entries []object.Entry) *Result {
	res := &Result{}
	for i := range entries {
		e := &entries[i]
		excluded := e.Excluded
		for _, run := range e.Runs {
			switch run.Verdict {
			case object.VerdictNoop:
				res.Noop += run.Count
			case object.VerdictResolved:
				res.Resolved += run.Count
			case object.VerdictDropped:
				res.Dropped += run.Count
			case object.VerdictExcluded, object.VerdictPartial:
				res.leaveOut(e.Batch, excluded[:run.Count], run.Verdict == object.VerdictPartial)
				excluded = excluded[run.Count:]
				continue
			}
			if run.Verdict.Applied() {
				res.Applied += run.Count
			}
		}
	}
	return res
}

// leaveOut counts transactions of a batch that are excluded, or partial.
func (r *Result) leaveOut(batch object.Hash, list []object.Exclusion, partial bool) {
	for _, x := range list {
		if x.Reason == object.ReasonInherited {
			r.Inherited++
			continue
		}
		r.Excluded = append(r.Excluded, Excluded{Batch: batch, Exclusion: x, Partial: partial})
	}
}

// settledBy returns what the transactions of a merge settled among themselves.
func settledBy(spans []branch.Span) *contract.Settlement {
	for i := range spans {
		if spans[i].Settled != nil {
			return spans[i].Settled
		}
	}
	return nil
}

// force adds a batch of the signer's own with the effects of what conflicted, without
// preconditions, as far as the merge did not settle them. The originals stay excluded, as
// superseded.
func force(ctx context.Context, l *branch.Ledger, w store.Writer, x *branch.Executor, target branch.Block, req Request,
	settled *contract.Settlement, found *branch.Reconciled, res *Result) error {
	var superseded []object.Selection
	if found != nil {
		superseded = found.Kept
	}
	for _, e := range res.Excluded {
		left, compared := found.Left(e.Batch, e.Index)
		if e.Reason != object.ReasonSuperseded || compared && len(left) == 0 {
			continue // what it did is brought by others, or given up
		}
		if n := len(superseded); n > 0 && superseded[n-1].Batch == e.Batch && superseded[n-1].First+superseded[n-1].Count == e.Index {
			superseded[n-1].Count++
			continue
		}
		superseded = append(superseded, object.Selection{Batch: e.Batch, First: e.Index, Count: 1})
	}
	if len(superseded) == 0 {
		return nil
	}
	message := req.Message
	if message == "" {
		message = "Force the source's conflicting changes"
	}
	batch, err := rewrite(ctx, l, w, superseded, message, target, req, func(id object.Hash, index uint64, tx *object.Transaction, dict any, to *object.ChunkBuilder) error {
		if left, compared := found.Left(id, index); compared {
			return l.Runtime.ForceEffects(left, to)
		}
		return l.Runtime.Force(tx, dict, settled, to)
	})
	if err != nil {
		return err
	}
	before := len(x.Entries())
	if err := x.Propose(ctx, []branch.Span{{Batch: batch, Count: batch.Count}}); err != nil {
		return err
	}
	// It is signed by whoever merges, and accounted for apart from what the source had.
	forced := account(x.Entries()[before:])
	res.Forced += forced.Applied
	res.Excluded = append(res.Excluded, forced.Excluded...)
	return nil
}

// carry adds a batch of the signer's own with a transaction for each of some effects: see
// branch.Reconciled.Carried.
func carry(ctx context.Context, l *branch.Ledger, w store.Writer, x *branch.Executor, target branch.Block, req Request, effects []contract.Effect, message string, res *Result) error {
	p := branch.NewPending(target)
	for i := range effects {
		if err := l.Runtime.ForceEffects(effects[i:i+1], p.Open); err != nil {
			return err
		}
		if err := p.CloseChunk(w, false); err != nil {
			return err
		}
	}
	batch, err := signOwn(l, w, p, message, target, req)
	if err != nil {
		return err
	}
	before := len(x.Entries())
	if err := x.Propose(ctx, []branch.Span{{Batch: batch, Count: batch.Count}}); err != nil {
		return err
	}
	added := account(x.Entries()[before:])
	res.Forced += added.Applied
	res.Excluded = append(res.Excluded, added.Excluded...)
	return nil
}

// signOwn signs what is pending as a batch of whoever merges.
func signOwn(l *branch.Ledger, w store.Writer, p *branch.Pending, message string, target branch.Block, req Request) (branch.Batch, error) {
	if err := p.CloseChunk(w, true); err != nil {
		return branch.Batch{}, err
	}
	extensions := p.Extensions()
	if l.Edition > 0 {
		extensions = append(extensions, object.Extension{ID: object.ExtensionMerge, Critical: true})
	}
	return branch.PutBatch(w, &object.Batch{
		Lineage: l.Directory.Lineage, Message: message, TimeMillis: req.Now, Mark: markOf(target), Count: p.Count(), Chunks: p.Closed, Extensions: extensions,
	}, req.Signer)
}

// rewrite signs a new batch made of transactions of others, each put through change.
func rewrite(ctx context.Context, l *branch.Ledger, w store.Writer, items []object.Selection, message string, target branch.Block, req Request,
	change func(batch object.Hash, index uint64, tx *object.Transaction, dict any, to *object.ChunkBuilder) error) (branch.Batch, error) {
	p := branch.NewPending(target)
	chunks := branch.ChunkReader{Chain: branch.Chain{Objects: w}}
	var last *object.Chunk
	var dict any
	for _, s := range items {
		from, err := chunks.Chain.Batch(ctx, s.Batch)
		if err != nil {
			return branch.Batch{}, err
		}
		err = chunks.Transactions(ctx, from, s.First, s.Count, func(index uint64, tx *object.Transaction, chunk *object.Chunk) error {
			if chunk != last {
				last, dict = chunk, l.Runtime.Prepare(chunk.Names)
			}
			if err := change(s.Batch, index, tx, dict, p.Open); err != nil {
				return err
			}
			return p.CloseChunk(w, false)
		})
		if err != nil {
			return branch.Batch{}, err
		}
	}
	return signOwn(l, w, p, message, target, req)
}

// Select runs an order that names transactions: a pick, a replay or a drop. What the
// target has decided already, as far as the order may not change it, is counted as
// already and left out; but a pick of what is excluded there is ErrExcluded, with the
// result saying of what.
func Select(ctx context.Context, l *branch.Ledger, w store.Writer, target branch.Block, kind object.OrderKind, items []object.Selection, req Request) (*Result, error) {
	c := branch.Chain{Objects: w}
	var spans []branch.Span
	var chosen []object.Selection
	var already uint64
	var overruled []branch.AccountEntry
	named := map[object.Hash][]object.Run{} // chosen so far
	for _, s := range items {
		batch, err := c.Batch(ctx, s.Batch)
		if err != nil {
			return nil, err
		}
		have, err := c.Account(target).Runs(ctx, batch.Mark.Height, s.Batch)
		if err != nil {
			return nil, err
		}
		if err := branch.MayEnter(batch, req.Branch, target.Height+1); err != nil {
			return nil, fmt.Errorf("%s: %w", kind, err)
		}
		run := object.Run{First: s.First, Count: s.Count}
		open := openRuns(kind, run, have)
		already += s.Count - runset.Count(open)
		if kind == object.OrderPick {
			if left := openRuns(object.OrderReplay, run, have); len(left) > 0 {
				already -= runset.Count(left)
				overruled = append(overruled, branch.AccountEntry{MarkHeight: batch.Mark.Height, Batch: s.Batch, Runs: left})
			}
		}
		open = runset.Subtract(open, named[s.Batch])
		named[s.Batch] = append(named[s.Batch], open...)
		for _, run := range open {
			span := branch.Span{Batch: batch, Order: 1, First: run.First, Count: run.Count, Replayed: kind == object.OrderReplay}
			if kind == object.OrderDrop {
				span.Decided, span.Verdict = true, object.VerdictDropped
			}
			spans = append(spans, span)
			chosen = append(chosen, object.Selection{Batch: s.Batch, First: run.First, Count: run.Count})
		}
	}
	if len(overruled) > 0 {
		return &Result{Already: already, Overruled: overruled}, fmt.Errorf("%s: %w: %d of what it names", kind, ErrExcluded, countEntries(overruled))
	}
	if len(spans) == 0 {
		return &Result{Already: already}, fmt.Errorf("%s: %w: all of it has been decided here", kind, ErrNothing)
	}
	draft := branch.Draft{Branch: req.Branch, Run: l.NewExecutor(w, branch.After(target, req.Now))}
	found := &branch.Reconciled{Spans: spans}
	var err error
	if kind != object.OrderReplay || l.Edition < branch.LawEdition {
		l.LeaveOut(spans)
	} else if found, err = reconcile(ctx, l, w, &draft, branch.Sides{Target: target, Source: target, Spans: spans}); err != nil {
		return nil, err
	}
	res, err := runFound(ctx, l, w, &draft, found, req)
	if err != nil {
		return nil, err
	}
	res.Already = already
	return res, seal(ctx, l, w, draft, &object.Order{Kind: kind, Items: chosen}, req, res)
}

func countEntries(list []branch.AccountEntry) (n uint64) {
	for i := range list {
		n += runset.Count(list[i].Runs)
	}
	return n
}

// openRuns returns the part of a run that an order of the given kind may decide: for a
// pick what has no verdict yet, for a replay or drop what is excluded.
func openRuns(kind object.OrderKind, run object.Run, have []object.Run) []object.Run {
	if kind == object.OrderPick {
		return runset.Subtract([]object.Run{run}, have)
	}
	var open []object.Run
	for _, h := range have {
		if h.Verdict == object.VerdictExcluded {
			open = append(open, runset.Intersect([]object.Run{run}, h)...)
		}
	}
	return open
}
