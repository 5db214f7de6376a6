// Package database presents a repository as a Postgres database: it resolves database names, gives each
// transaction its view, and writes its changes. It handles no protocol messages and checks no rights; the
// code that opens the repository does.
package database

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"aergo/internal/problem"
	"aergo/ops/edit"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/sql/sqledit"
	"aergo/sql/sqlquery"
	"aergo/table"
)

var (
	// ErrReadOnly is wrapped by errors about changes on a read-only connection.
	ErrReadOnly = errors.New("the connection is read-only")
	// ErrUnknown is wrapped when a transaction has been submitted, and its outcome is not known yet.
	ErrUnknown = errors.New("the transaction was submitted, and may still be committed")
)

// Name is a repository, with the branch or revision that a database name selects.
type Name struct {
	Repository string
	Branch     ref.Name // from REPOSITORY/BRANCH
	Revision   string   // from REPOSITORY@REVISION
}

// ParseName returns the possible meanings of a database name, longest repository name first. Both
// repositories and branches may have slashes in their names.
func ParseName(name string) []Name {
	if repository, revision, ok := strings.Cut(name, "@"); ok {
		return []Name{{Repository: repository, Revision: revision}}
	}

	const maxParts = 16
	parts := strings.SplitN(name, "/", maxParts)
	all := make([]Name, 0, len(parts))
	for n := len(parts); n > 0; n-- {
		all = append(all, Name{Repository: strings.Join(parts[:n], "/"), Branch: ref.Name(strings.Join(parts[n:], "/"))})
	}
	return all
}

// Database is the repository that one connection uses.
type Database struct {
	Name
	User string
	// Open opens the repository for a transaction, as the user, and fails if the user may no longer read it.
	Open func(ctx context.Context) (r *repo.Repo, release func(), err error)
	// Allow returns an error if the user has lost read access to a repository that Open has returned. It is
	// nil if that cannot happen.
	Allow func(ctx context.Context, r *repo.Repo) error
	// Others lists all repositories that the user may read, including this one.
	Others func(ctx context.Context) ([]string, error)
	Writer Writer
	// Log is shared by all connections of a server. If it is nil, the connection has its own.
	Log *WriteLog
	// IsOwn is set if the user owns the repository. Such a user also sees uncommitted changes, the states
	// before earlier operations, and remote branches.
	IsOwn bool
	// BeforeCommit, unless nil, prepares the uncommitted changes of the checked-out branch for aergo_commit.
	BeforeCommit func(ctx context.Context, r repo.API) error

	MemoryBytes, WriteBytes int64         // see sqledit.Options
	MaxTime                 time.Duration // time limit of a statement; 0 for none

	// Reserve is passed on to transactions: see sqledit.Options.
	Reserve func(moreBytes int64) error

	spare  sqlquery.SessionCache
	opened *Name // the name before the first aergo_switch; nil if there was none
}

// IsSwitched reports whether aergo_switch has moved the connection.
func (db *Database) IsSwitched() bool { return db.opened != nil }

// SwitchBack returns a connection that IsSwitched to the branch or revision that it was opened on.
func (db *Database) SwitchBack() { db.Name, db.opened = *db.opened, nil }

func (db *Database) switchTo(name Name) {
	if db.opened == nil {
		db.opened = new(db.Name)
	}
	db.Name = name
}

// Close frees the resources that are cached between transactions.
func (db *Database) Close() { db.spare.Close() }

// Writer writes the changes of transactions to a repository. It is safe for concurrent use.
type Writer interface {
	// May returns nil if the branch can be written, and otherwise an error that wraps ErrReadOnly.
	May(ctx context.Context, r *repo.Repo, branch ref.Name) error
	// Write calls fn with a script on the current state of the branch, and applies fn's changes atomically.
	Write(ctx context.Context, r *repo.Repo, branch ref.Name, message string, fn func(s *edit.Script) error) (CommitResult, error)
	// Operate calls fn with a repository that signs as the user, if the user may write the named branch or
	// tag, which fn changes. name is empty if fn checks the rights itself. fn may run several times.
	Operate(ctx context.Context, r *repo.Repo, name ref.Name, fn func(r *repo.Repo) (any, error)) (any, error)
}

// Transaction is a transaction on a database. It keeps the repository open until Close.
type Transaction struct {
	*sqledit.Transaction
	db        *Database
	repo      *repo.Repo
	revisions *revisionResolver
	release   func()
	retained  int      // number of extra Close calls that Retain requires
	branch    ref.Name // empty for a revision
	began     uint64   // the WriteLog's clock when the state was read
}

// Begin begins a transaction on the current state of the database. ctx governs the whole transaction.
func (db *Database) Begin(ctx context.Context) (*Transaction, error) {
	r, release, err := db.Open(ctx)
	if err != nil {
		return nil, err
	}

	if db.Log == nil {
		db.Log = new(WriteLog)
	}
	if db.IsOwn && db.IsSwitched() && db.Branch != "" { // the owner works there as if it were checked out
		r = onBranch(r, db.Branch)
	}
	at := &revisionResolver{repo: r, isOwn: db.IsOwn}
	t := &Transaction{db: db, repo: r, revisions: at, release: release}
	opts := sqledit.Options{
		Repo: r.Inside(), Spare: &db.spare, MayWrite: t.MayWrite, MemoryBytes: db.MemoryBytes, WriteBytes: db.WriteBytes, Reserve: db.Reserve,
	}
	if opts.Base, err = t.resolveBase(ctx); err == nil {
		opts.Source = sqlquery.WithResolver(source{r, t.branch}, at.resolve, at.state)
		t.Transaction, err = sqledit.Begin(ctx, opts)
	}
	if err != nil {
		release()
		return nil, err
	}
	return t, nil
}

// resolveBase sets the transaction's branch, and the block to which HEAD refers when a statement of the
// transaction names a revision. It returns the state that the transaction starts from.
func (t *Transaction) resolveBase(ctx context.Context) (on edit.Base, err error) {
	in, at := t.repo.Inside(), t.revisions
	at.head, at.blocks = "", map[string]string{}
	t.began = t.db.Log.now()
	if err := in.RefreshConfig(); err != nil {
		return on, err
	}
	if on.Ledger, err = in.Ledger(ctx); err != nil {
		return on, err
	}
	checkout, err := in.CheckoutState(ctx)
	if err != nil {
		return on, err
	}

	switch name := t.db.Name; {
	case name.Revision != "" || name.Branch == "" && checkout.Head.Tag != "":
		at.head, err = at.resolve(ctx, cmp.Or(name.Revision, "HEAD"))
	case name.Branch == "" || name.Branch == checkout.Branch.Name:
		t.branch, at.head = checkout.Branch.Name, checkout.Branch.Head.String()
		if t.db.IsOwn {
			on.Pending = checkout.Pending
		}
	default:
		var b ref.Branch
		if err = name.Branch.Check(); err == nil {
			b, err = in.Refs.Branch(ctx, name.Branch)
		}
		t.branch, at.head = b.Name, b.Head.String()
	}
	if err != nil {
		return on, err
	}

	on.Head, err = t.repo.Resolve(ctx, at.head)
	return on, err
}

// Advance moves the transaction to the current state of its branch: see sqledit.Transaction.Rebase.
func (t *Transaction) Advance(ctx context.Context, upTo sqledit.Savepoint) error {
	oldBranch := t.branch
	on, err := t.resolveBase(ctx)
	if err != nil {
		return err
	}
	if t.branch != oldBranch {
		t.branch = oldBranch
		return fmt.Errorf("%w: another branch has been checked out", sqledit.ErrOvertaken)
	}
	return t.Rebase(on, upTo)
}

// Scope returns a name for the transaction's branch that is unique across repositories.
func (t *Transaction) Scope() string { return t.db.Repository + "@" + string(t.branch) }

// IsWrittenSince reports whether another transaction of the server has written any row in keys since this
// transaction read its state.
func (t *Transaction) IsWrittenSince(keys [][]byte) bool {
	return t.db.Log.isWrittenSince(t.began, t.Scope(), keys)
}

// IsBehind reports whether any transaction of the server has committed since this transaction's state.
func (t *Transaction) IsBehind() bool { return t.db.Log.now() != t.began }

// MayRead fails if the user has lost the right to read since the transaction began.
func (t *Transaction) MayRead(ctx context.Context) error {
	if t.db.Allow == nil {
		return nil
	}
	return t.db.Allow(ctx, t.repo)
}

// MayWrite returns nil if the transaction may make changes. Otherwise the error wraps ErrReadOnly and gives
// the reason.
func (t *Transaction) MayWrite(ctx context.Context) error {
	if t.branch == "" {
		return ReadOnlyError("connect to "+t.db.Repository+"/BRANCH", "a revision cannot be changed")
	}
	return t.db.Writer.May(ctx, t.repo, t.branch)
}

// Tables returns the tables as the transaction sees them.
func (t *Transaction) Tables(ctx context.Context) ([]repo.Table, error) {
	ctx, err := t.Context(ctx)
	if err != nil {
		return nil, err
	}
	return t.repo.Tables(ctx, "")
}

// Schema returns the schema of a table as the transaction sees it, nil if there is none.
func (t *Transaction) Schema(ctx context.Context, name string) (*table.Schema, error) {
	ctx, err := t.Context(ctx)
	if err != nil {
		return nil, err
	}
	return t.repo.Schema(ctx, name, "")
}

// CommitResult is the outcome of a commit.
type CommitResult struct {
	repo.PendingSummary
	Block object.Hash // the block with the changes; zero if they are pending
	Split bool        // the changes were split into several ledger transactions
}

// CommitOptions say how a transaction is committed.
type CommitOptions struct {
	sqledit.WriteOptions
	Message string // used if the Writer makes a block
	// Redo, if not nil, is called when the transaction conflicts with a concurrent commit. It runs the
	// statements again, after the transaction has restarted on a state that no other writer can change.
	Redo func() error
}

// Commit writes the changes, if there are any.
func (t *Transaction) Commit(ctx context.Context, opts CommitOptions) (out CommitResult, err error) {
	if !t.HasChanges() {
		return out, nil
	}
	if err := t.MayWrite(ctx); err != nil {
		return out, err
	}

	writeOpts := opts.WriteOptions
	writeOpts.AsOne = writeOpts.AsOne || !t.db.IsOwn
	writeOpts.Guarded = !t.db.IsOwn && t.repo.IsDelegated() // other nodes accept transactions at the same time

	log, commit, split := t.db.Log, new(loggedCommit), false
	defer log.finish(commit)
	attempts := 0
	write := func(s *edit.Script) (err error) {
		if attempts == 1 {
			writeOpts.Serializable = writeOpts.Serializable || t.IsWrittenSince(t.WrittenKeys())
			split, err = t.WriteTo(ctx, s, writeOpts)
		}
		if attempts > 1 || errors.Is(err, sqledit.ErrOvertaken) && opts.Redo != nil {
			split, err = t.redo(ctx, s, writeOpts, opts.Redo)
		}
		if err != nil {
			return err
		}
		log.add(commit, t.Scope(), t.WrittenKeys())
		return nil
	}
	for {
		attempts++
		out, err = t.db.Writer.Write(ctx, t.repo, t.branch, opts.Message, write)
		if !errors.Is(err, errRejected) || opts.Redo == nil || attempts == maxAttempts {
			out.Split = split
			return out, err
		}
	}
}

// maxAttempts limits how often a transaction is submitted when concurrent submissions keep conflicting with
// it.
const maxAttempts = 16

// redo restarts the transaction on the state on which the script s is based, calls run to repeat the
// transaction's statements, and writes the resulting changes to s.
func (t *Transaction) redo(ctx context.Context, s *edit.Script, writeOpts sqledit.WriteOptions, run func() error) (split bool, err error) {
	if err := t.Rebase(s.Base(), sqledit.Savepoint{}); err != nil {
		return false, err
	}
	if err := run(); err != nil || !t.HasChanges() {
		return false, err
	}
	return t.WriteTo(ctx, s, writeOpts)
}

// Retain increments the transaction's reference count: its state stays readable until Close has been called
// one additional time.
func (t *Transaction) Retain() *Transaction {
	t.retained++
	return t
}

// Close ends the transaction, unless it is still retained. Uncommitted changes are discarded.
func (t *Transaction) Close() {
	t.retained--
	if t.retained < 0 {
		t.Transaction.Close()
		t.release()
	}
}

// ReadOnlyError returns an error that wraps ErrReadOnly.
func ReadOnlyError(hint, format string, args ...any) error {
	return problem.WithHint(hint, fmt.Errorf("%w: %s", ErrReadOnly, fmt.Sprintf(format, args...)))
}
