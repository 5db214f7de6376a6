package edit

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"aergo/branch"
	"aergo/contract/vm"
	"aergo/format"
	"aergo/format/oplines"
	"aergo/internal/problem"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/table"
	"aergo/table/execution"
)

// ErrRefused says that a transaction cannot be applied to the present rows.
var ErrRefused = problem.New("repo.refused", "transaction refused")

// Prepared counts the transactions that Apply or Import has made pending. Commit signs them.
type Prepared struct {
	Branch       ref.Name
	Transactions uint64 // transactions added by this call
	Unchanged    uint64 // transactions left out, since they would change nothing
	Pending      uint64 // all pending transactions of the branch
	// Grown are the columns that got another type, since a value did not fit the one they had.
	Grown []Grown
	// Exceptions are the values that did not fit their columns, and are stored as texts.
	Exceptions []table.Exceptions `json:",omitempty"`
	// Counters says, for each edited counter, whether differences were added or numbers were set.
	Counters table.Tallies `json:",omitempty"`
}

// Apply adds pending transactions to the checked out branch. Each element of transactions is one atomic
// transaction, on top of the ones before it. Either all are added or none; then an *ApplyError names the
// first one that cannot be applied. An edit of a counter adds its difference: see Counter.
func Apply(ctx context.Context, r *plumbing.Repository, verb string, transactions [][]table.Spec) (Prepared, error) {
	var out Prepared
	err := r.Update(ctx, verb, func(c *plumbing.Change) error {
		return Prepare(ctx, r, c, &out, func(l *branch.Ledger, p *branch.Pending, head branch.Block) error {
			return Author(ctx, c, Base{Ledger: l, Head: head, Pending: p}, transactions, &out)
		})
	})
	return out, err
}

// ApplyError says which transaction of a call cannot be applied, and why.
type ApplyError struct {
	Index     int               // from 0
	Exclusion *object.Exclusion // nil if the transaction is malformed
	Err       error
}

func (e *ApplyError) Error() string {
	if e.Exclusion != nil && e.Exclusion.Reason == object.ReasonRule {
		if where := placeOf(e.Exclusion); where != "" {
			return fmt.Sprintf("%s: %v", where, e.Err)
		}
	}
	return fmt.Sprintf("transaction %d: %v", e.Index+1, e.Err)
}

func (e *ApplyError) Unwrap() error { return e.Err }

// Prepare calls fn with a copy of the checked out branch's pending transactions, and stores the result.
func Prepare(ctx context.Context, r *plumbing.Repository, c *plumbing.Change, out *Prepared, fn func(*branch.Ledger, *branch.Pending, branch.Block) error) error {
	if err := r.MayExecute(); err != nil {
		return err
	}
	b, err := r.CurrentBranch(ctx)
	if err != nil {
		return err
	}
	l, err := r.Ledger(ctx)
	if err != nil {
		return err
	}
	head, err := l.Block(ctx, b.Head)
	if err != nil {
		return err
	}
	contents, err := r.LoadPending(ctx, b)
	if err != nil {
		return err
	}
	p := plumbing.ClonePending(plumbing.PendingOrNew(contents, head))
	before := p.Count()
	if err := fn(l, p, head); err != nil {
		return err
	}
	out.Branch, out.Transactions, out.Pending = b.Name, p.Count()-before, p.Count()
	if p.Count() == before {
		return nil
	}
	if err := checkMixed(ctx, l, p, head); err != nil {
		return err
	}
	if p.Count()-p.Done.Count > branch.MaterialiseTransactions || len(p.Closed) > 0 {
		_, w, err := c.Begin(ctx)
		if err != nil {
			return err
		}
		if err := p.CloseChunk(w, p.Open.SizeBytes() > object.ChunkTargetBytes/8); err != nil {
			return err
		}
		if p.Done.Count < p.Count() {
			if err := l.Materialise(ctx, w, p, head); err != nil {
				return err
			}
		}
	}
	c.Pools = append(c.Pools, plumbing.PoolEdit{Branch: b.Name, From: contents, Pending: p})
	return nil
}

// checkMixed refuses, in edition 1, a transaction that changes tables with and without rules. Only executing
// it shows that, and once it was pending, no row could be read.
func checkMixed(ctx context.Context, l *branch.Ledger, p *branch.Pending, head branch.Block) error {
	rules := editions.Of(l.Edition)
	if !rules.TableRules || rules.MixedTransactions || p.Count()-p.Done.Count > branch.MaterialiseTransactions || len(p.Closed) > 0 {
		return nil // Prepare executes larger pools anyway
	}

	// Other errors say nothing: the pool may name objects that this change has not stored yet.
	if _, err := l.PendingState(ctx, p, head); errors.Is(err, execution.ErrUndeclared) {
		return fmt.Errorf("a transaction changes tables with and without rules, which edition 1 cannot execute: %w", branch.ErrUpgrade)
	}
	return nil
}

// Author adds transactions to on.Pending, which must not be nil. It counts those that change nothing, and
// leaves them out.
func Author(ctx context.Context, c *plumbing.Change, on Base, transactions [][]table.Spec, out *Prepared) error {
	r, l, p, head := c.Repo, on.Ledger, on.Pending, on.Head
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
		return a.all(transactions, r.Workers.Workers())
	}

	_, w, err := c.Begin(ctx)
	if err != nil {
		return err
	}
	store.Hurry(w)
	ahead, err := l.NewAhead(ctx, w, p, head, len(transactions))
	if err != nil {
		return err
	}
	defer ahead.Abort()
	a, err := newAuthor(ctx, c, on, ahead.State(), out)
	if err != nil {
		return err
	}
	a.write.ahead = ahead
	if err := a.all(transactions, r.Workers.Workers()); err != nil {
		return err
	}
	return ahead.Finish()
}

func isCall(specs []table.Spec) bool { return len(specs) == 1 && specs[0].Call != nil }

// specAuthor writes transactions as their tables do, and adds them to pending ones, each on top of the ones
// before it.
type specAuthor struct {
	speller *Speller
	counter *Counter
	write   *specWriter
	out     *Prepared
}

// newAuthor returns an author on top of the pending state.
func newAuthor(ctx context.Context, c *plumbing.Change, on Base, tree state.Tree, out *Prepared) (*specAuthor, error) {
	overlay := branch.NewOverlay(ctx, on.Ledger.Runtime, tree).In(on.Pending.Next(on.Head))
	write, err := newSpecWriter(ctx, c, on, tree, overlay)
	speller := NewSpeller(ctx, on.Ledger.Edition, tree, overlay)
	speller.exceptions = out.Exceptions
	return &specAuthor{speller: speller, counter: NewCounter(ctx, speller, tree), out: out, write: write}, err
}

// all adds transactions. It first reads all of their rows, in parallel.
func (a *specAuthor) all(transactions [][]table.Spec, workers int) error {
	if err := a.write.overlay.Prefetch(rowKeys(transactions), workers); err != nil {
		return err
	}
	for i, specs := range transactions {
		if err := a.add(i, specs); err != nil {
			return err
		}
	}
	a.finish()
	return nil
}

// add adds a transaction, the i-th that was asked for.
func (a *specAuthor) add(i int, specs []table.Spec) error {
	before, specs, err := a.speller.Spell(specs)
	if errors.Is(err, ErrColumns) || errors.Is(err, ErrComma) {
		return &ApplyError{Index: i, Err: err}
	}
	if err != nil {
		return err
	}
	for _, define := range before {
		if _, err := a.write.write(i, []table.Spec{define}); err != nil {
			return err
		}
	}
	changed, err := a.counter.Write(specs, func(specs []table.Spec) (bool, error) { return a.write.write(i, specs) })
	if err == nil && !changed {
		a.out.Unchanged++
	}
	return err
}

// finish notes which columns have grown, the exceptions, and what counters have got.
func (a *specAuthor) finish() {
	a.out.Counters.Join(a.counter.Take())
	a.out.Grown = append(a.out.Grown, a.speller.grown...)
	a.speller.grown, a.out.Exceptions = nil, a.speller.exceptions
}

// specWriter adds transactions to pending ones, each on top of the ones before it.
type specWriter struct {
	ctx       context.Context
	change    *plumbing.Change
	ledger    *branch.Ledger
	pending   *branch.Pending
	overlay   *branch.Overlay
	undecided *undecided
	short     Shortener

	ahead   *branch.Ahead // nil for a few transactions
	author  *table.Author
	names   int // in the dictionary
	dict    any
	payload []byte
}

// newSpecWriter returns a writer of transactions on a state, of which the overlay has nothing yet.
func newSpecWriter(ctx context.Context, c *plumbing.Change, on Base, tree state.Tree, overlay *branch.Overlay) (*specWriter, error) {
	l := on.Ledger
	open, err := newUndecided(ctx, l, tree)
	return &specWriter{ctx: ctx, change: c, ledger: l, pending: on.Pending, overlay: overlay, undecided: open, short: NewShortener(ctx, c, l.Edition)}, err
}

// write adds a transaction, the i-th that was asked for, unless it would change nothing.
func (w *specWriter) write(i int, specs []table.Spec) (changed bool, err error) {
	l, p := w.ledger, w.pending
	if isCall(specs) {
		if _, err := w.call(specs[0].Call); err != nil {
			return false, &ApplyError{Index: i, Err: err}
		}
		return true, nil
	}
	before, specs := w.undecided.bringBack(specs)
	for _, spec := range before {
		if _, err := w.write(i, []table.Spec{spec}); err != nil {
			return false, err
		}
	}
	for j := range specs {
		anew, err := w.short.anew(w.overlay, &specs[j])
		if err != nil {
			return false, &ApplyError{Index: i, Err: err}
		}
		if anew == nil {
			continue
		}
		// It is a transaction of its own, so that what is added merges by itself.
		if _, err := w.write(i, []table.Spec{*anew}); err != nil {
			return false, err
		}
	}
	if specs, err = w.short.specs(w.overlay, specs); err != nil {
		return false, &ApplyError{Index: i, Err: err}
	}
	if w.author == nil {
		w.author, w.dict = table.NewAuthor(p.Open).Follow(l.Edition), nil
	}
	if w.payload, err = w.author.AppendUntried(w.payload[:0], w.overlay, specs); err != nil {
		return false, &ApplyError{Index: i, Err: RefusalOf(NameRow(specs, err))}
	}
	if n := len(p.Open.Names()); w.dict == nil || n != w.names {
		w.dict, w.names = l.Runtime.Prepare(p.Open.Names()), n
	}
	if specs[0].Code == table.Define || specs[0].Table == vm.ContractTable { // which may take an administrator
		if k, err := w.calls().caller(); err == nil {
			w.overlay.By(k, l.Directory)
		}
	}
	tx := object.Transaction{Payload: w.payload}
	changed, excluded, err := w.overlay.Try(&tx, w.dict)
	if err != nil || excluded != nil { // the author gives the better explanation
		if _, err := w.author.AppendPayload(nil, w.overlay, specs); err != nil {
			return false, &ApplyError{Index: i, Err: RefusalOf(NameRow(specs, err))}
		}
	}
	switch {
	case err != nil:
		return false, err
	case excluded != nil:
		return false, &ApplyError{Index: i, Exclusion: excluded, Err: refused{Exclusion: excluded}}
	case !w.undecided.decides(&tx, w.dict, w.overlay.Effects()) && !changed:
		return false, nil
	}
	p.Open.Add(&tx)
	return true, w.close()
}

// close closes the chunk of what is written if it is long enough.
func (w *specWriter) close() error {
	if w.pending.Open.SizeBytes() < object.ChunkTargetBytes {
		return nil
	}
	w.author = nil
	if w.ahead != nil {
		return w.ahead.Advance()
	}
	_, sw, err := w.change.Begin(w.ctx)
	if err != nil {
		return err
	}
	return w.pending.CloseChunk(sw, true)
}

// call adds a call of a contract.
func (w *specWriter) call(c *table.Call) (Called, error) {
	out, err := w.calls().Write(c)
	if err == nil {
		err = w.close()
	}
	return out, err
}

func (w *specWriter) calls() *CallWriter {
	return &CallWriter{Ctx: w.ctx, Repo: w.change.Repo, Ledger: w.ledger, Overlay: w.overlay, Pending: w.pending}
}

// NameRow adds the row's name to an error about a row that is too large.
func NameRow(specs []table.Spec, err error) error {
	if len(specs) != 1 || specs[0].Code == table.Define || !errors.Is(err, table.ErrRowTooLarge) {
		return err
	}
	return fmt.Errorf("table %s, row %s: %w", specs[0].Table, format.FormatKey(specs[0].Key), err)
}

// RefusalOf wraps errors that are the fault of a transaction in ErrRefused, so that users get one error code
// for them.
func RefusalOf(err error) error {
	var why *table.RefusedError
	if errors.As(err, &why) || errors.Is(err, table.ErrNoRow) || errors.Is(err, table.ErrRowExists) {
		return fmt.Errorf("%w: %w", ErrRefused, err)
	}
	return err
}

// rowKeys returns the state keys of the rows and schemas that transactions use, ascending and each once.
func rowKeys(transactions [][]table.Spec) [][]byte {
	keys := make([][]byte, 0, len(transactions)+1)
	table := "" // of the schema that was added last
	for _, specs := range transactions {
		for i := range specs {
			if k, err := rowkey.Row(specs[i].Table, specs[i].Key...); err == nil {
				keys = append(keys, k)
			}
			if specs[i].Table == table {
				continue
			}
			if k, err := rowkey.Schema(specs[i].Table); err == nil {
				keys, table = append(keys, k), specs[i].Table
			}
		}
	}
	slices.SortFunc(keys, bytes.Compare)
	return slices.CompactFunc(keys, bytes.Equal)
}

// ApplyLines is Apply for operations in the form of JSON lines.
func ApplyLines(ctx context.Context, r *plumbing.Repository, in io.Reader) (Prepared, error) {
	schemas, err := query.SchemasAt(ctx, r, "")
	if err != nil {
		return Prepared{}, err
	}
	var lines []int
	var transactions [][]table.Spec
	err = oplines.Read(in, schemas.KeyTypes, func(line int, specs []table.Spec) error {
		lines = append(lines, line)
		transactions = append(transactions, specs)
		return nil
	})
	if err != nil {
		return Prepared{}, err
	}
	out, err := Apply(ctx, r, "apply", transactions)
	var at *ApplyError
	if errors.As(err, &at) {
		err = fmt.Errorf("line %d: %w", lines[at.Index], at.Err)
	}
	return out, err
}
