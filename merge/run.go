package merge

import (
	"context"
	"errors"
	"fmt"

	"aergo/branch"
	"aergo/internal/problem"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/store"
	"aergo/table/execution"
)

var (
	// ErrNothing is wrapped when an order would decide nothing.
	ErrNothing = problem.New("merge.nothing", "nothing to do")
	// ErrExcluded is wrapped when a pick names what is excluded on the target: only a replay
	// decides that again.
	ErrExcluded = errors.New("excluded here")
)

// Request has the settings of an order.
type Request struct {
	Branch  object.Hash        // id of the target branch
	Mode    object.Mode        // of a merge
	Logic   *branch.MergeLogic // of the target branch, in mode object.ModeResolve
	Message string             // of the order
	Signer  branch.Signer      // of the order, of the forced batch, and of the block
	Now     uint64             // milliseconds since the Unix epoch

	Extensions []object.Extension // of the order
	// Settled are the fields of schemas that the caller sets after the merge, so that they are no conflicts.
	Settled map[SchemaField]bool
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

// making is the block of an order under way: of a merge, a pick, a replay or a drop.
type making struct {
	Request
	ledger *branch.Ledger
	writer store.Writer
	target branch.Block
	draft  branch.Draft
	result *Result // nil until the order's transactions have run
}

// begin starts the block that follows target, and absorbs a head unless that is nil.
func begin(l *branch.Ledger, w store.Writer, target branch.Block, absorbed *branch.Block, req Request) *making {
	x := l.NewExecutor(w, branch.Next{Parent: &target, Absorbed: absorbed, Now: req.Now})
	return &making{Request: req, ledger: l, writer: w, target: target, draft: branch.Draft{Branch: req.Branch, Run: x}}
}

// Merge replays what the plan found on the target's state and seals the block, through w. The block passes
// branch.Ledger.Validate. Merge fails with a *SchemaConflictError rather than damage a schema.
func Merge(ctx context.Context, l *branch.Ledger, w store.Writer, p *Plan, req Request) (*Result, error) {
	if p.UpToDate {
		return nil, fmt.Errorf("merge: %w: the target has all of the source", ErrNothing)
	}

	m := begin(l, w, p.Target, &p.Source, req)
	m.draft.Mode = req.Mode
	merge := m.mergeByLaw
	if !editions.Of(l.Edition).CellMerge {
		merge = m.mergeEarlier
	}
	err := merge(ctx, p)
	if err == nil {
		err = m.checkResult(ctx, p)
	}
	if err != nil {
		return nil, blameSource(ctx, l, p, err)
	}

	m.result.Already = p.Already
	return m.seal(ctx, &object.Order{Kind: object.OrderMerge, Source: p.Source.ID, Mode: req.Mode})
}

// errDecided says that a merge would bring nothing, although its plan could not tell.
var errDecided = fmt.Errorf("merge: %w: the target has decided all of the source", ErrNothing)

// mayEnter checks that the batches of a merge may go to the target.
func (m *making) mayEnter(spans []branch.Span) error {
	for i := range spans {
		if err := branch.MayEnter(spans[i].Batch, m.Branch, m.target.Height+1); err != nil {
			return fmt.Errorf("merge: %w", err)
		}
	}
	return nil
}

// run executes the transactions that the order is about. found is nil in a merge of edition 0.
func (m *making) run(ctx context.Context, found *branch.Reconciled, spans []branch.Span) error {
	x := m.draft.Run
	x.Merges(found)
	if err := x.Propose(ctx, spans); err != nil {
		return err
	}
	m.result = account(x.Entries())
	return nil
}

// carry runs a batch of the signer's own with one transaction for each effect: see branch.Reconciled.Carried.
func (m *making) carry(ctx context.Context, effects []execution.Effect, message string) error {
	p := branch.NewPending(m.target)
	for i := range effects {
		if err := m.ledger.Runtime.ForceEffects(effects[i:i+1], p.Open); err != nil {
			return err
		}
		if err := p.CloseChunk(m.writer, false); err != nil {
			return err
		}
	}
	return m.runOwn(ctx, p, message)
}

// runOwn signs pending transactions as a batch of the order's signer, and runs it. The result counts it apart
// from the source's transactions.
func (m *making) runOwn(ctx context.Context, p *branch.Pending, message string) error {
	signed := branch.Commitment{Head: m.target, Author: m.Signer, Message: message, Authored: m.Now, IsByMerge: editions.Of(m.ledger.Edition).BatchExtensions}
	batch, err := m.ledger.SignPending(m.writer, p, signed, object.Hash{})
	if err != nil {
		return err
	}

	x := m.draft.Run
	before := len(x.Entries())
	if err := x.Propose(ctx, []branch.Span{{Batch: batch, Count: batch.Count}}); err != nil {
		return err
	}
	own := account(x.Entries()[before:])
	m.result.Forced += own.Applied
	m.result.Excluded = append(m.result.Excluded, own.Excluded...)
	return nil
}

// seal signs the order, and seals the block that has carried it out.
func (m *making) seal(ctx context.Context, o *object.Order) (*Result, error) {
	o.Lineage, o.Branch, o.Mark = m.ledger.Directory.Lineage, m.Branch, m.target.Mark()
	o.Message, o.TimeMillis, o.Extensions = m.Message, m.Now, m.Extensions
	order, err := branch.PutOrder(m.writer, o, m.Signer)
	if err != nil {
		return nil, err
	}

	m.draft.Orders = []object.Hash{order}
	m.result.Block, err = m.ledger.Seal(ctx, m.writer, m.draft, m.Signer)
	m.result.Entries = m.draft.Run.Entries()
	return m.result, err
}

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
