package sqledit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"math"

	"aergo/internal/hint"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/ops/spill"
	"aergo/repo/state"
	"aergo/sql/builtin"
	"aergo/table"
	"aergo/table/migration"
	"aergo/table/value"
)

// ErrOvertaken reports that other writers have changed data on which a transaction relied. The transaction
// may succeed if it is retried.
var ErrOvertaken = hint.With(errors.New("others have changed rows since the transaction began"), "run the transaction again")

// Options configures the repository and the resource limits of a transaction.
type Options struct {
	Repo   *plumbing.Repository
	Source builtin.Source // resolves the empty revision from the context; see query.WithCurrentState
	Base   edit.Base
	Trail  *Trail      // shared by one client's successive transactions; may be nil
	Tables *TableCache // likewise
	// IsCommit is set if the transaction will be a commit of its own, as on a daemon.
	IsCommit bool
	// ReportsProgress is set if a person waits for the statements.
	ReportsProgress bool
	// MayWrite is called before the first change, and can refuse it.
	MayWrite func(ctx context.Context) error
	// MemoryBytes bounds each query, and WriteBytes the changes of all statements.
	MemoryBytes, WriteBytes int64
	// Spill, if not nil, lifts the bound on changes: from a quarter of WriteBytes on, they go to this file.
	Spill *spill.File
	// MaxSpilledBytes, if not 0, is the bound on changes that remains with Spill.
	MaxSpilledBytes int64
	// Reserve, if not nil, is called before the transaction uses more memory for its statements and changes.
	// Close calls it with a negative amount to release the memory.
	Reserve func(moreBytes int64) error
}

// Transaction runs statements one at a time for an interactive client. The statements see one snapshot, until
// Follow moves it, plus their own changes, which stay in a draft until WriteTo. It takes no lock.
//
// A Transaction is not safe for concurrent use, but its goroutine may run other statements while the result
// of a query is suspended. After a failed change, it is unusable until RollbackTo.
type Transaction struct {
	ctx  context.Context
	opts Options

	initial query.Snapshot
	draft   *edit.Draft // nil before the first change
	history history
	share   *memoryShare

	point      point    // the draft's current one
	changed    []string // the IDs of the tables that have been written
	changesAll bool     // any table may differ from its initial state

	writes                 uint64 // the rows that were written
	scanned                uint64 // the position in its table of the row that was last reported
	writtenBytes, maxBytes int64  // the size of the changes, and its limit

	replaced map[string]*replacedRows // by table ID; see HiddenKeys

	deferred    Check // nil if no check is deferred until the commit
	checksReads bool  // see Workspace.DependOnReads
	checksRules bool  // see Workspace.DependOnRules
	hasFollowed bool  // Follow has moved the changes to another state

	isIdleStep bool // it is a data step that has matched no row

	isWritten bool              // set by WriteTo
	written   *migration.Record // the record that it has written, if any
}

// Begin starts a transaction. ctx applies to its whole lifetime.
func Begin(ctx context.Context, opts Options) (_ *Transaction, err error) {
	if opts.Base, err = opts.Base.Load(ctx, opts.Repo); err != nil {
		return nil, err
	}
	return &Transaction{
		ctx: ctx, opts: opts, initial: opts.Base.State().Shared(),
		history: history{seed: maphash.MakeSeed()}, share: &memoryShare{Reservation: Reservation{Reserve: opts.Reserve}},
	}, nil
}

// Close ends the transaction, and releases the memory that it has reserved.
func (t *Transaction) Close() {
	t.leaveTrail()
	t.share.Release()
}

// openDraft creates the [edit.Draft] that keeps the transaction's changes in memory, if it does not exist
// yet.
func (t *Transaction) openDraft(ctx context.Context) error {
	if t.draft != nil {
		return nil
	}
	if err := t.opts.MayWrite(ctx); err != nil {
		return err
	}
	spilling := edit.Spilling{File: t.opts.Spill, AfterBytes: t.opts.WriteBytes / 4, MaxHeldBytes: t.opts.WriteBytes}
	draft, err := edit.NewSpillingDraft(t.ctx, t.opts.Repo, t.opts.Base, spilling)
	if err != nil {
		return err
	}
	draft.Savepoint()
	t.draft = draft
	t.maxBytes, t.share.maxChangeBytes = t.opts.WriteBytes, t.opts.WriteBytes
	if spilling.File != nil {
		t.maxBytes, t.share.maxChangeBytes = cmp.Or(t.opts.MaxSpilledBytes, math.MaxInt64), spilling.AfterBytes
	}
	return nil
}

// Savepoint is a point in a transaction. The zero Savepoint is its beginning.
type Savepoint struct{ mark, steps int }

// Save returns a savepoint for the current state of the transaction.
func (t *Transaction) Save() Savepoint {
	at := Savepoint{steps: len(t.history.steps)}
	if t.draft != nil {
		at.mark, t.point = t.draft.Savepoint(), point{}
	}
	return at
}

// RollbackTo rolls back the changes since a savepoint. They still count towards WriteBytes. Later savepoints
// become invalid.
func (t *Transaction) RollbackTo(to Savepoint) {
	t.history.truncate(to.steps)
	t.point = point{}
	if t.draft != nil {
		t.draft.RollbackTo(max(to.mark, 1))
	}
}

// Release frees all savepoints after the given one.
func (t *Transaction) Release(after Savepoint) {
	t.point = point{}
	if t.draft != nil {
		t.draft.ReleaseAfter(max(after.mark, 1))
	}
}

// HasChanges reports whether the transaction has anything to write. Setting a row to its current values
// counts, because another writer may have changed the row since. So does the record of a data step.
func (t *Transaction) HasChanges() bool {
	return t.draft != nil && (!t.draft.IsEmpty() || t.isIdleStep)
}

// HasTriedToWrite reports whether a statement that may write has run, whatever it has matched.
func (t *Transaction) HasTriedToWrite() bool { return t.draft != nil }

// ListEdits returns the changes of a small transaction: see [edit.Draft.ListEdits].
func (t *Transaction) ListEdits(maxBytes int) (edits []state.Edit, ok bool, err error) {
	if t.draft == nil || t.writtenBytes > value.MaxBytes { // it may have long values
		return nil, false, nil
	}
	return t.draft.ListEdits(maxBytes)
}

// HasSpilled reports whether the transaction's changes have outgrown memory.
func (t *Transaction) HasSpilled() bool { return t.draft != nil && t.draft.HasSpilled() }

// WrittenKeys returns the state keys of the rows that the transaction writes, changed or not. If it
// HasSpilled, most of them are missing.
func (t *Transaction) WrittenKeys() [][]byte {
	if t.draft == nil {
		return nil
	}
	return t.draft.WrittenKeys()
}

// countWrite adds the operations on one row to the changes so far, and fails if these exceed the limit.
func (t *Transaction) countWrite(specs []table.Spec) error {
	t.noteChanged(specs)
	t.writtenBytes += edit.WriteBytes(specs)
	if t.writtenBytes > t.maxBytes {
		return hint.With(fmt.Errorf("%w: a transaction's changes are limited to %d MiB here", plumbing.ErrTooLarge, t.maxBytes>>20),
			"use smaller transactions, or make the changes in a clone with aergo sql --serve, and push them")
	}
	t.writes++
	if t.opts.ReportsProgress && t.writes%progressRows == 0 {
		t.reportProgress(specs)
	}
	t.share.changeBytes = min(t.writtenBytes, t.share.maxChangeBytes)
	return t.share.grow()
}
