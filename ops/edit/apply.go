package edit

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"aergo/branch"
	"aergo/contract/vm"
	"aergo/format/oplines"
	"aergo/internal/problem"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/table"
	"aergo/table/keytext"
)

// ErrRefused means that a transaction cannot be applied to the current rows.
var ErrRefused = problem.New("repo.refused", "change refused")

// PendingSummary summarizes the transactions that Apply or an import has made pending. Commit signs them.
type PendingSummary struct {
	Branch       ref.Name
	Transactions uint64 // transactions added by this call
	Unchanged    uint64 // transactions skipped because they would change nothing
	Pending      uint64 // all pending transactions of the branch
	// Grown lists the columns whose type was widened to fit a value.
	Grown []WidenedColumn
	// Exceptions lists the values that did not fit their columns and were stored as text.
	Exceptions []table.Exceptions `json:",omitempty"`
	// Counters reports, for each edited counter, whether the edits were added as differences or set as
	// values.
	Counters table.Tallies `json:",omitempty"`
}

// Service has the operations that add pending transactions to one repository.
type Service struct{ repo *plumbing.Repository }

// Of returns these operations for r.
func Of(r *plumbing.Repository) Service { return Service{r} }

// Apply adds pending transactions to the checked-out branch, and logs the operation under the name op. Each
// transaction is atomic and sees the ones before it. If one cannot be applied, none is added, and the error
// is an *ApplyError. Edits of counters become additions; see CounterWriter.
func (v Service) Apply(ctx context.Context, op string, transactions [][]table.Spec) (PendingSummary, error) {
	var out PendingSummary
	err := v.repo.Update(ctx, op, func(c *plumbing.Change) error {
		c.Repeatable = true
		return applyTo(ctx, c, transactions, &out)
	})
	return out, err
}

// CheckApply returns the error with which Apply would refuse the transactions, and changes nothing.
func (v Service) CheckApply(ctx context.Context, transactions [][]table.Spec) error {
	err := v.repo.Update(ctx, "apply", func(c *plumbing.Change) error {
		return cmp.Or(applyTo(ctx, c, transactions, new(PendingSummary)), errDryRun)
	})
	return plumbing.Ignore(err, errDryRun)
}

func applyTo(ctx context.Context, c *plumbing.Change, transactions [][]table.Spec, out *PendingSummary) error {
	return UpdatePending(ctx, c.Repo, c, out, func(l *branch.Ledger, p *branch.PendingBatch, head branch.Block) error {
		transactions, err := restoreBlanks(ctx, l, head, transactions)
		if err != nil {
			return err
		}
		return AddTransactions(ctx, c, Base{Ledger: l, Head: head, Pending: p}, transactions, out)
	})
}

// An ApplyError reports which of several transactions could not be applied, and why.
type ApplyError struct {
	Index     int               // zero-based
	Exclusion *object.Exclusion // nil if the transaction is malformed
	Err       error
}

func (e *ApplyError) Error() string {
	if e.Exclusion != nil && e.Exclusion.Reason == object.ReasonRule {
		if where := describeRow(e.Exclusion); where != "" {
			return fmt.Sprintf("%s: %v", where, e.Err)
		}
	}
	return fmt.Sprintf("transaction %d: %v", e.Index+1, e.Err)
}

func (e *ApplyError) Unwrap() error { return e.Err }

// UpdatePending calls fn to add to a copy of the checked-out branch's pending transactions (its pool), and
// records the extended pool in c. It fills in the counts of out. A large pool is executed and its state
// stored, so that later commands need not execute it again.
func UpdatePending(
	ctx context.Context, r *plumbing.Repository, c *plumbing.Change, out *PendingSummary,
	fn func(*branch.Ledger, *branch.PendingBatch, branch.Block) error,
) error {
	if err := r.CheckCanExecute(); err != nil {
		return err
	}
	b, err := r.CurrentBranch(ctx)
	if err != nil {
		return err
	}
	l, head, err := r.LedgerAndBlock(ctx, b.Head)
	if err != nil {
		return err
	}
	contents, err := r.LoadPending(ctx, b)
	if err != nil {
		return err
	}

	*out = PendingSummary{} // of an earlier attempt
	p := plumbing.ClonePending(plumbing.PendingOrNew(contents, head))
	before := p.Count()
	if err := fn(l, p, head); err != nil {
		return err
	}
	out.Branch = b.Name
	out.Transactions = p.Count() - before
	out.Pending = plumbing.CountPending(ctx, l.Chain, p)
	if p.Count() == before {
		return nil
	}

	if p.Count()-p.Done.Count > branch.MaterialiseTransactions || len(p.Closed) > 0 {
		if err := storeResult(ctx, c, Base{Ledger: l, Head: head, Pending: p}); err != nil {
			return err
		}
	}
	c.Pools = append(c.Pools, plumbing.PoolEdit{Branch: b.Name, From: contents, Pending: p})
	err = EnforceOnPending(ctx, c, Base{Ledger: l, Head: head, Pending: p}, plumbing.PendingOrNew(contents, head))
	out.Pending += p.Count() - before - out.Transactions // the corrections of generated columns
	return err
}

// maxOpenBytes is the size above which storeResult closes the open chunk of a pool.
const maxOpenBytes = object.ChunkTargetBytes / 8

// storeResult executes the pending transactions of on, and stores their result as part of c.
func storeResult(ctx context.Context, c *plumbing.Change, on Base) error {
	_, w, err := c.Begin(ctx)
	if err != nil {
		return err
	}
	p := on.Pending
	if err := p.CloseChunk(w, p.Open.SizeBytes() > maxOpenBytes); err != nil || p.Done.Count == p.Count() {
		return err
	}
	return on.Ledger.Materialise(ctx, w, p, on.Head)
}

// AddTransactions adds transactions to on.Pending, which must not be nil. It skips transactions that change
// nothing, and counts them in out.
func AddTransactions(ctx context.Context, c *plumbing.Change, on Base, transactions [][]table.Spec, out *PendingSummary) error {
	r := c.Repo
	l := on.Ledger
	p := on.Pending
	head := on.Head
	if slices.ContainsFunc(transactions, isCall) {
		l.SetTime(p, r.Now())
	}

	if len(transactions) <= branch.MaterialiseTransactions {
		tree, err := l.PendingState(ctx, p, head)
		if err != nil {
			return err
		}
		a, err := newAuthor(ctx, c, on, tree, out)
		if err != nil {
			return err
		}
		a.normalizer.ComputeColumns(ctx, r, l, tree, "")
		return a.addAll(transactions, r.Workers.Workers())
	}

	_, w, err := c.Begin(ctx)
	if err != nil {
		return err
	}
	store.UseFastCompression(w)
	ahead, err := l.NewScatteredIngest(ctx, w, p, head, len(transactions))
	if err != nil {
		return err
	}
	defer ahead.Abort()
	a, err := newAuthor(ctx, c, on, ahead.State(), out)
	if err != nil {
		return err
	}
	a.writer.ahead = ahead
	a.normalizer.ComputeColumns(ctx, r, l, ahead.State(), "")
	if err := a.addAll(transactions, r.Workers.Workers()); err != nil {
		return err
	}
	return ahead.Finish(ctx)
}

func isCall(specs []table.Spec) bool { return len(specs) == 1 && specs[0].Call != nil }

// specAuthor turns requested operations into pending transactions. Each transaction passes three stages: the
// Normalizer fits it to its table, the CounterWriter turns edits of counters into additions, and the
// specWriter encodes it and tries it out.
type specAuthor struct {
	normalizer *Normalizer
	counter    *CounterWriter
	writer     *specWriter
	out        *PendingSummary
}

// newAuthor returns a specAuthor that adds to on.Pending. tree is the state after the transactions that are
// already pending.
func newAuthor(ctx context.Context, c *plumbing.Change, on Base, tree state.Tree, out *PendingSummary) (*specAuthor, error) {
	overlay := branch.NewOverlay(ctx, on.Ledger.Runtime, tree).WithBlock(on.Pending.Next(on.Head))
	write, err := newSpecWriter(ctx, c, on, tree, overlay)
	normalizer := NewNormalizer(ctx, tree, overlay)
	normalizer.schemas.SharedIn(c.Repo)
	normalizer.exceptions = out.Exceptions
	return &specAuthor{normalizer: normalizer, counter: NewCounterWriter(ctx, normalizer, tree), out: out, writer: write}, err
}

// addAll adds the transactions in order, after prefetching their rows in parallel.
func (a *specAuthor) addAll(transactions [][]table.Spec, workers int) error {
	a.writer.rows.usesOverlay = true
	if err := a.writer.overlay.Prefetch(rowKeys(transactions), workers); err != nil {
		return err
	}
	for i, specs := range transactions {
		if err := a.add(i, specs); err != nil {
			return a.findBadRows(err, transactions[i+1:])
		}
	}
	a.finish()
	return nil
}

// add adds one transaction. i is its index in the request, for errors.
func (a *specAuthor) add(i int, specs []table.Spec) error {
	isAdded, err := a.addUntried(specs)
	if err != nil {
		return err
	}
	if isAdded {
		return nil
	}

	a.writer.rows.flush()
	defer a.writer.rows.flush() // this key may not be canonical
	before, specs, err := a.normalizer.Normalize(specs)
	if errors.Is(err, ErrColumns) || errors.Is(err, ErrComma) || errors.Is(err, ErrRefused) {
		return &ApplyError{Index: i, Err: err}
	}
	if err != nil {
		return err
	}
	for _, define := range before {
		if _, err := a.writer.write(i, []table.Spec{define}); err != nil {
			return err
		}
	}
	changed, err := a.counter.Write(specs, func(specs []table.Spec) (bool, error) { return a.writer.write(i, specs) })
	if err == nil && !changed {
		a.out.Unchanged++
	}
	return err
}

// finish adds to a.out the reports collected so far: the columns whose type was widened, the values that do
// not fit their column's type, and the tallies of counter edits.
func (a *specAuthor) finish() {
	a.out.Counters.Join(a.counter.Take())
	a.out.Grown = append(a.out.Grown, a.normalizer.grown...)
	a.normalizer.grown = nil
	a.out.Exceptions = a.normalizer.exceptions
}

// specWriter encodes transactions, runs each on an overlay that holds the changes of the earlier
// transactions, and appends it to the pending batch.
type specWriter struct {
	ctx         context.Context
	change      *plumbing.Change
	ledger      *branch.Ledger
	pending     *branch.PendingBatch
	overlay     *branch.Overlay
	rows        *rowLoader
	conflicts   *openConflicts
	tie         *tie
	changes     *changeLog
	largeValues LargeValueWriter

	ahead   *branch.Ingest // executes closed chunks early; nil for small requests
	calls   *CallWriter    // kept, since it reads the signer's key only once
	author  *table.Author
	names   int // number of names in the chunk when dict was built
	dict    any
	payload []byte
	run     bulkRun
}

// newSpecWriter returns a specWriter for tree. overlay must be an empty overlay of tree.
func newSpecWriter(ctx context.Context, c *plumbing.Change, on Base, tree state.Tree, overlay *branch.Overlay) (*specWriter, error) {
	l := on.Ledger
	if on.changes == nil {
		on.changes = new(changeLog)
	} else {
		overlay.RecordIn(&on.changes.rows)
	}
	open, err := loadOpenConflicts(ctx, l, tree)
	return &specWriter{
		ctx:         ctx,
		change:      c,
		ledger:      l,
		pending:     on.Pending,
		overlay:     overlay,
		rows:        newRowLoader(ctx, tree, overlay, &on.changes.loaded),
		conflicts:   open,
		changes:     on.changes,
		tie:         on.tie,
		largeValues: NewLargeValueWriter(ctx, c),
	}, err
}

// write adds one transaction, unless it would change nothing. i is its index in the request, for errors.
func (w *specWriter) write(i int, specs []table.Spec) (changed bool, err error) {
	if err := w.followRun(specs); err != nil {
		return false, err
	}
	isWritten, err := w.writeUntried(specs)
	if err != nil {
		return false, err
	}
	if isWritten {
		return true, nil
	}
	return w.writeTried(i, specs)
}

// writeOne is like write, for a transaction that is part of no request.
func (w *specWriter) writeOne(specs []table.Spec) error {
	_, err := w.write(0, specs)
	return err
}

// writeTried is like write, and runs the transaction to learn its effects.
func (w *specWriter) writeTried(i int, specs []table.Spec) (changed bool, err error) {
	l, p := w.ledger, w.pending
	w.rows.flush()
	if isCall(specs) {
		if _, err := w.addCall(specs[0].Call); err != nil {
			return false, &ApplyError{Index: i, Err: err}
		}
		return true, nil
	}

	if err := w.conflicts.checkDerived(specs); err != nil {
		return false, &ApplyError{Index: i, Err: err}
	}
	before, specs := w.conflicts.restoreHiddenRows(w.ctx, specs, w.overlay)
	for _, spec := range before {
		if _, err := w.write(i, []table.Spec{spec}); err != nil {
			return false, err
		}
	}
	for j := range specs {
		compaction, err := w.largeValues.compactLists(w.overlay, &specs[j])
		if err != nil {
			return false, &ApplyError{Index: i, Err: err}
		}
		if compaction == nil {
			continue
		}
		// Compact the list in a separate transaction, so that the user's transaction, which appends or
		// removes elements, can still be merged independently.
		if _, err := w.write(i, []table.Spec{*compaction}); err != nil {
			return false, err
		}
	}
	specs, err = w.largeValues.shortenAll(w.overlay, DeclareForcedRows(w.overlay, specs))
	if err != nil {
		return false, &ApplyError{Index: i, Err: err}
	}

	if w.author == nil {
		w.author = table.NewAuthor(p.Open).Follow(l.Edition)
		w.author.ParseWith(query.SchemaParser(w.change.Repo))
		w.dict = nil
	}
	w.payload, err = w.author.AppendUntried(w.payload[:0], w.overlay, specs)
	if err != nil {
		return false, &ApplyError{Index: i, Err: WrapRefusal(WithRowName(specs, err))}
	}
	if n := len(p.Open.Names()); w.dict == nil || n != w.names {
		w.dict = l.Runtime.Prepare(p.Open.Names())
		w.names = n
	}
	if specs[0].Code == table.Define || specs[0].Table == vm.ContractTable { // such changes may require an administrator
		if k, err := w.callWriter().signer(); err == nil {
			w.overlay.WithAuthor(k, l.Directory)
		}
	}

	tx := object.Transaction{Payload: w.payload}
	changed, excluded, err := w.overlay.Try(&tx, w.dict)
	if err != nil || excluded != nil { // AppendPayload gives a better explanation
		if _, err := w.author.AppendPayload(nil, w.overlay, specs); err != nil {
			return false, &ApplyError{Index: i, Err: WrapRefusal(WithRowName(specs, err))}
		}
	}
	switch {
	case err != nil:
		return false, err
	case excluded != nil:
		return false, &ApplyError{Index: i, Exclusion: excluded, Err: RefusedError{Exclusion: excluded}}
	}
	w.rows.noteEffects(w.overlay.Effects())
	w.changes.isPartial = w.changes.isPartial || w.conflicts.watches(w.overlay.Effects())
	changed = changed || w.tie != nil && w.tie.keepsIdle
	if resolves, err := w.conflicts.resolve(&tx, w.dict, w.overlay.Effects()); err != nil || !resolves && !changed {
		return false, err
	}
	tx.Extensions = w.markTransaction(specs)
	p.Open.Add(&tx)
	return true, w.closeFullChunk()
}

// closeFullChunk closes the open chunk of pending transactions if it has reached the target size. One whose
// transactions each bring a name, of a table or a file, closes early: each new name has all prepared again.
func (w *specWriter) closeFullChunk() error {
	const crowdedChunk = 256
	if open := w.pending.Open; open.SizeBytes() < object.ChunkTargetBytes && min(open.Count(), len(open.Names())) < crowdedChunk {
		return nil
	}
	w.author = nil
	if w.ahead != nil {
		return w.ahead.CloseChunk(w.ctx)
	}
	_, sw, err := w.change.Begin(w.ctx)
	if err != nil {
		return err
	}
	return w.pending.CloseChunk(sw, true)
}

// addCall adds a call of a contract.
func (w *specWriter) addCall(c *table.Call) (CallResult, error) {
	w.rows.flush()
	w.changes.isPartial, w.run, w.rows.usesOverlay = true, bulkRun{}, true
	out, err := w.callWriter().Write(c)
	if err == nil {
		err = w.closeFullChunk()
	}
	return out, err
}

func (w *specWriter) callWriter() *CallWriter {
	if w.calls == nil {
		w.calls = &CallWriter{Ctx: w.ctx, Repo: w.change.Repo, Ledger: w.ledger, Overlay: w.overlay, Pending: w.pending}
	}
	return w.calls
}

// WithRowName adds the table and key to an error about a row that is too large.
func WithRowName(specs []table.Spec, err error) error {
	if len(specs) != 1 || specs[0].Code == table.Define || !errors.Is(err, table.ErrRowTooLarge) {
		return err
	}
	return fmt.Errorf("table %s, row %s: %w", specs[0].Table, keytext.Format(specs[0].Key), err)
}

// WrapRefusal wraps err in ErrRefused if the transaction is at fault, so that users get one error code for
// all such cases.
func WrapRefusal(err error) error {
	if _, ok := errors.AsType[*table.RefusedError](err); ok || errors.Is(err, table.ErrNoRow) || errors.Is(err, table.ErrRowExists) {
		return fmt.Errorf("%w: %w", ErrRefused, err)
	}
	return err
}

// rowKeys returns the sorted, distinct state keys of the rows and schemas that the transactions use.
func rowKeys(transactions [][]table.Spec) [][]byte {
	keys := make([][]byte, 0, len(transactions)+1)
	table := "" // the table whose schema key was added last
	for _, specs := range transactions {
		for i := range specs {
			if k, err := rowkey.Row(specs[i].Table, specs[i].Key...); err == nil {
				keys = append(keys, k)
			}
			if specs[i].Table == table {
				continue
			}
			if k, err := rowkey.Schema(specs[i].Table); err == nil {
				keys = append(keys, k)
				table = specs[i].Table
			}
		}
	}
	slices.SortFunc(keys, bytes.Compare)
	return slices.CompactFunc(keys, bytes.Equal)
}

// ApplyLines is like Apply, but reads the operations as JSON lines.
func (v Service) ApplyLines(ctx context.Context, in io.Reader) (PendingSummary, error) {
	schemas, err := query.SchemasAt(ctx, v.repo, "")
	if err != nil {
		return PendingSummary{}, err
	}
	var lines []int
	var transactions [][]table.Spec
	err = oplines.Read(in, schemas.CurrentKeyTypes, func(line int, specs []table.Spec) error {
		lines = append(lines, line)
		transactions = append(transactions, specs)
		return nil
	})
	if err != nil {
		return PendingSummary{}, err
	}
	out, err := v.Apply(ctx, "apply", transactions)
	if at, ok := errors.AsType[*ApplyError](err); ok {
		err = fmt.Errorf("line %d: %w", lines[at.Index], at.Err)
	}
	return out, err
}
