package merge

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/merge/cellwise"
	"aergo/merge/hold"
	"aergo/repo/object"
	"aergo/repo/store"
	"aergo/table/cellmerge"
	"aergo/table/execution"
)

var (
	// ErrNothing is wrapped when a merge, pick, replay or drop would give no transaction a verdict.
	ErrNothing = problem.New("merge.nothing", "nothing to do")
	// ErrExcluded is wrapped when a pick names a transaction that the target has excluded. Only a replay can
	// decide it again.
	ErrExcluded = hint.With(errors.New("already excluded on this branch"),
		"nothing was changed: an earlier merge left these changes out; "+
			"aergo conflicts lists them, and aergo resolve CHANGE --take-other applies one")
)

// Request holds the parameters of an order: a merge, pick, replay or drop.
type Request struct {
	Branch  object.Hash        // ID of the target branch
	Mode    object.Mode        // how a merge handles conflicts
	Logic   *branch.MergeLogic // the target's merge logic, if Mode is object.ModeResolve
	Message string
	Signer  branch.Signer // signs the order, any batch of choices, and the block
	Now     uint64        // milliseconds since the Unix epoch

	// Orderer, if not nil, signs the [object.Order] in place of Signer. Orderer must be allowed to write on
	// every branch.
	Orderer    *branch.Signer
	Extensions []object.Extension // added to the order
	// Settled are schema fields that the caller will set after the merge, so their conflicts are ignored.
	Settled map[SchemaField]bool
	// IsProtected is set if the target is a protected branch. Signer then cannot add a batch that resolves
	// conflicts by choosing values.
	IsProtected bool
	// KeepsEmpty makes a block even if the source only adds commits without transactions to the target.
	KeepsEmpty bool
	// Join, if not nil, may resolve the open cells of a row, unless a side is chosen or the target is
	// protected. It returns the values that Signer then writes.
	Join func(ctx context.Context, row string, merged *cellmerge.RowResult) (map[string][]byte, error)
	// Complete, if not nil, gets the merged block before it is sealed, and may have Signer change it.
	Complete func(context.Context, *Draft) error
	// Policy chooses the transactions that a merge or replay holds.
	Policy hold.Policy
}

// Result summarizes the verdicts on the transactions of an order.
type Result struct {
	Block     branch.Block
	Entries   []object.Entry
	Applied   uint64 // applied in full, including Noop and Resolved
	Noop      uint64 // applied, but changed nothing
	Resolved  uint64 // decided by merge logic
	Excluded  []Exclusion
	Inherited uint64
	Dropped   uint64
	Already   uint64
	Forced    uint64 // applied transactions that --theirs added; failed transactions are in Excluded
	// Again lists the transactions that the target had excluded and that were decided again. They are
	// included in the other fields' counts of transactions.
	Again []object.Selection
	// Overruled are the transactions that a cherry-pick asked for but that the target has excluded, in the
	// order in which the cherry-pick lists them.
	Overruled []branch.BatchVerdicts
	Holds     []object.Hold // those of the order

	// A merge passes on what it has learned, so that its checks and its report need not read it again.
	Opened     conflicts.Known
	IsOrdinary bool // see cellwise.Outcome.IsOrdinary
}

// Exclusion is an excluded transaction with the reason.
type Exclusion struct {
	Batch object.Hash
	object.Exclusion
	Partial bool // some of the transaction's cells were applied
}

// orderBuilder builds the block that carries out an order: a merge, pick, replay or drop.
type orderBuilder struct {
	Request
	ledger *branch.Ledger
	writer store.Writer
	target branch.Block
	draft  branch.Draft
	result *Result // nil until the order's transactions have run

	sides      *cellwise.Outcome // nil unless Policy has chosen the holds
	holds      []object.Hold
	settlement string // the message for the choices of a settler
}

// newOrderBuilder starts the block that follows target. absorbed is the source of a merge, or nil.
func newOrderBuilder(l *branch.Ledger, w store.Writer, target branch.Block, absorbed *branch.Block, req Request) *orderBuilder {
	x := l.NewExecutor(w, branch.NextBlock{Parent: &target, Absorbed: absorbed, Now: req.Now})
	return &orderBuilder{Request: req, ledger: l, writer: w, target: target, draft: branch.Draft{Branch: req.Branch, Run: x}}
}

// Merge runs the transactions of p on the target's state and seals the block, writing through w. The block
// passes branch.Ledger.Validate. Merge fails with ErrWrongResult rather than damage a schema or a row.
func Merge(ctx context.Context, l *branch.Ledger, w store.Writer, p *Plan, req Request) (*Result, error) {
	if p.UpToDate {
		return nil, fmt.Errorf("merge: %w: the target already has all commits of the source", ErrNothing)
	}

	m := newOrderBuilder(l, w, p.Target, &p.Source, req)
	m.draft.Mode = req.Mode
	err := m.mergeCells(ctx, p)
	if err == nil {
		err = m.keepReferences(ctx)
	}
	if err == nil {
		err = m.checkResult(ctx)
	}
	if err != nil {
		return nil, blameSource(ctx, l, p, err)
	}

	m.result.Already, m.result.Opened, m.result.IsOrdinary = p.Already, m.draft.Run.Opened(), m.sides.IsOrdinary()
	return m.seal(ctx, &object.Order{Kind: object.OrderMerge, Source: p.Source.ID, Mode: req.Mode})
}

// errDecided is returned when a merge turns out to have no transactions to apply, although [Plan.UpToDate]
// was false.
var errDecided = fmt.Errorf("merge: %w: the target has already merged all changes of the source", ErrNothing)

// checkScopes checks that the restrictions which each batch states, its expiry and its scope, allow the batch
// in the next block of the target branch.
func (m *orderBuilder) checkScopes(spans []branch.Span) error {
	for i := range spans {
		if err := branch.CheckBatchScope(spans[i].Batch, m.Branch, m.target.Height+1); err != nil {
			return fmt.Errorf("merge: %w", err)
		}
	}
	return nil
}

// run executes the transactions that the signed order selects. The argument found is the result of comparing
// the two sides.
func (m *orderBuilder) run(ctx context.Context, found *branch.Reconciliation) error {
	x := m.draft.Run
	x.SetReconciliation(found)
	var err error
	if found.Adoption != nil {
		err = x.Adopt(ctx, found.Spans, found.Adoption)
	} else {
		err = x.Propose(ctx, found.Spans)
	}
	if err != nil {
		return err
	}
	m.result = summarize(x.Entries())
	return nil
}

// runEffects signs and runs a batch of transactions that have the given effects; see
// branch.Reconciliation.Carried. It uses the key that signs the merge order. The transactions that apply are
// counted in Result.Forced.
func (m *orderBuilder) runEffects(ctx context.Context, txs [][]execution.Effect, message string) error {
	p := branch.NewPendingBatch(m.target)
	for _, effects := range txs {
		if err := m.ledger.Runtime.ForceEffects(effects, p.Open); err != nil {
			return err
		}
		if err := p.CloseChunk(m.writer, false); err != nil {
			return err
		}
	}

	signed := branch.CommitRequest{
		Head:      m.target,
		Author:    m.Signer,
		Message:   message,
		Authored:  m.Now,
		IsByMerge: true,
	}
	batch, err := m.ledger.SignPending(m.writer, p, signed, object.Hash{})
	if err != nil {
		return err
	}

	x := m.draft.Run
	before := len(x.Entries())
	if err := x.Propose(ctx, []branch.Span{{Batch: batch, Count: batch.Count}}); err != nil {
		return err
	}
	own := summarize(x.Entries()[before:])
	m.result.Forced += own.Applied
	m.result.Excluded = append(m.result.Excluded, own.Excluded...)
	return nil
}

// seal fills in the remaining fields of the [object.Order] o and signs it, and then makes and signs the block
// that carries it.
func (m *orderBuilder) seal(ctx context.Context, o *object.Order) (*Result, error) {
	o.Lineage = m.ledger.Directory.Lineage
	o.Branch = m.Branch
	o.Mark = m.target.Mark()
	o.Message = m.Message
	o.TimeMillis = m.Now
	o.Extensions = m.Extensions
	o.Holds, m.result.Holds = m.holds, m.holds
	order, err := branch.PutOrder(m.writer, o, *cmp.Or(m.Orderer, &m.Signer))
	if err != nil {
		return nil, err
	}

	m.draft.Orders = []object.Hash{order}
	m.result.Block, err = m.ledger.Seal(ctx, m.writer, m.draft, m.Signer)
	m.result.Entries = m.draft.Run.Entries()
	return m.result, err
}

// retriedIn returns the transactions of spans that the target had excluded before.
func retriedIn(spans []branch.Span) []object.Selection {
	var out []object.Selection
	for i := range spans {
		s := &spans[i]
		if s.Again {
			out = append(out, object.Selection{Batch: s.Batch.ID, First: s.First, Count: s.Count})
		}
	}
	return out
}

// summarize counts the verdicts in entries.
func summarize(entries []object.Entry) *Result {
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
				res.addExcluded(e.Batch, excluded[:run.Count], run.Verdict == object.VerdictPartial)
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

// addExcluded records excluded or partly applied transactions of a batch.
func (r *Result) addExcluded(batch object.Hash, list []object.Exclusion, partial bool) {
	r.Excluded = slices.Grow(r.Excluded, len(list))
	for _, x := range list {
		if x.Reason == object.ReasonInherited {
			r.Inherited++
			continue
		}
		r.Excluded = append(r.Excluded, Exclusion{Batch: batch, Exclusion: x, Partial: partial})
	}
}
