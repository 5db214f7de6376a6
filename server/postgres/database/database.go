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
	"aergo/ops/plumbing"
	"aergo/ops/spill"
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/sql/builtin"
	"aergo/sql/sqledit"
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
	Branch     ref.Name // from REPOSITORY/BRANCH or REPOSITORY:BRANCH
	Revision   string   // from REPOSITORY@REVISION
	IsPinned   bool     // by the colon: the branch can be written even if it is not checked out
}

// Maintenance is the database that tools open to list the others. Unless a repository has this name, it is
// the Beginning of one that the user may read.
const Maintenance = "postgres"

// Beginning returns the name of a repository's first block, which has no tables.
func Beginning(repository string) Name { return Name{Repository: repository, Revision: "HEAD@0"} }

// ParseName returns the possible meanings of a database name, longest repository name first. Both
// repositories and branches may have slashes in their names.
func ParseName(name string) []Name {
	if repository, revision, ok := strings.Cut(name, "@"); ok {
		return []Name{{Repository: repository, Revision: revision}}
	}

	if repository, branch, _ := strings.Cut(name, ":"); branch != "" {
		return []Name{{Repository: repository, Branch: ref.Name(branch), IsPinned: true}}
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
	Node   Node // used only if a network runs the repository; may be nil
	// Log is shared by all connections of a server. If it is nil, the connection has its own.
	Log *WriteLog
	// LocksOf, unless nil, returns the server's row locks of a repository, for its other writers.
	LocksOf func(repository string) plumbing.RowLocks
	// CallerLocks takes the rows that the connection's procedures change, beside the locks that it has.
	CallerLocks plumbing.RowLocks
	// IsOwn is set if the user owns the repository. Such a user also sees uncommitted changes, the states
	// before earlier operations, and remote branches.
	IsOwn bool
	// Commit, unless nil, commits the uncommitted changes of the checked-out branch for aergo_commit.
	Commit func(ctx context.Context, r repo.API, req repo.CommitRequest) (repo.CommitResult, error)

	MemoryBytes, WriteBytes int64         // see sqledit.Options
	Spills                  bool          // changes beyond WriteBytes go to a temporary file, and are not refused
	MaxTime                 time.Duration // time limit of a statement; 0 for none

	// Reserve is passed on to transactions: see sqledit.Options.
	Reserve func(moreBytes int64) error

	tables sqledit.TableCache
	trail  sqledit.Trail // on the branch handleBranch
	opened *Name         // the name before the first aergo_switch; nil if there was none
	// checkout is the repository's HEAD at the first transaction. A later aergo checkout moves no connection.
	checkout *ref.Head
	// handle is a result of Open, parent, moved to the branch handleBranch.
	handle, parent *repo.Repo
	handleBranch   ref.Name
	// unmark ends the mark that the connection has set on the branch served; see markServed.
	served ref.Name
	unmark func()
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

// A Change is a transaction that is ready to be written.
type Change struct {
	Branch  ref.Name
	Message string // used if the Writer makes a block
	// Write writes to a script on the current state of the branch. Only its last call counts.
	Write func(s *edit.Script) error

	commit *commit // nil unless it comes from Transaction.Commit
}

// Writer writes the changes of transactions to a repository. It is safe for concurrent use.
type Writer interface {
	// May returns nil if the branch can be written, and otherwise an error that wraps ErrReadOnly.
	May(ctx context.Context, r *repo.Repo, branch ref.Name) error
	// Write applies a change atomically.
	Write(ctx context.Context, r *repo.Repo, c Change) (CommitResult, error)
	// Operate calls fn with a repository that signs as the user, if the user may write the named branch or
	// tag, which fn changes. name is empty if fn checks the rights itself. fn may run several times.
	Operate(ctx context.Context, r *repo.Repo, name ref.Name, fn func(r *repo.Repo) (any, error)) (any, error)
}

// Transaction is a transaction on a database. It keeps the repository open until Close.
type Transaction struct {
	*sqledit.Transaction
	db          *Database
	opened      *repo.Repo // as Open has returned it
	repo        *repo.Repo // on the branch
	revisions   *revisionResolver
	release     func()
	spill       *spill.File // may be nil
	retained    int         // number of extra Close calls that Retain requires
	branch      ref.Name    // empty for a revision
	scope       string
	hasPool     bool // the transaction sees the branch's uncommitted changes, and adds to them
	seen        viewpoint
	firstHeight uint64 // of the branch's head when the transaction began

	// The following fields are used only in a network; see node.go and queue.go.
	doubt       string          // see Node.Doubt, at the beginning
	confirmedAt time.Time       // when Node.AwaitCurrent last returned
	isConfirmed bool            // the state was read after that
	looksAhead  bool            // Newest includes the queued commits
	builtOn     []*loggedCommit // the queued commits that it has seen, except those that are known to be kept
	shown       []*loggedCommit // the part of builtOn on which the client's results so far rest
}

// Begin begins a transaction on the current state of the database. ctx governs the whole transaction.
func (db *Database) Begin(ctx context.Context) (*Transaction, error) {
	r, release, err := db.Open(ctx)
	if err != nil {
		return nil, err
	}
	t := &Transaction{db: db, opened: r, repo: r, release: release}
	if err := t.begin(ctx); err != nil {
		release()
		return nil, err
	}
	return t, nil
}

func (t *Transaction) begin(ctx context.Context) (err error) {
	db := t.db
	if db.Log == nil {
		db.Log = new(WriteLog)
	}
	if db.checkout == nil {
		head, err := t.repo.Inside().Head(ctx)
		if err != nil {
			return err
		}
		db.checkout = &head
	}
	if db.Revision == "" {
		t.branch = cmp.Or(db.Branch, db.checkout.Branch)
	}
	t.scope = ScopeOf(db.Repository, t.branch)
	t.bindWriters()

	t.hasPool = db.IsOwn && t.branch != "" && (db.IsPinned || db.IsSwitched() || t.branch == db.checkout.Branch)
	if t.branch != "" { // the connection works there as if it were checked out
		if db.handleBranch != t.branch {
			db.trail = sqledit.Trail{}
		}
		if db.parent != t.repo || db.handleBranch != t.branch {
			db.handle, db.parent, db.handleBranch = t.onBranch(t.repo), t.repo, t.branch
		}
		t.repo = db.handle
	}

	if t.branch != "" && t.isInNetwork() {
		t.doubt = db.Node.Doubt()
	}
	at := &revisionResolver{repo: t.repo, isOwn: db.IsOwn, blocks: map[string]string{}}
	t.revisions = at
	now, err := t.Newest(ctx)
	if err != nil {
		return err
	}
	t.markServed()
	t.firstHeight = now.Head.Height
	t.moveTo(now)
	if db.Spills {
		t.spill = spill.NewFile(t.repo.Inside().Cipher())
	}
	source := builtin.Source{Repo: t.repo.Inside(), State: at.state, Block: at.resolve, Branch: &t.branch, HidesOtherWork: !db.IsOwn}
	t.Transaction, err = sqledit.Begin(ctx, sqledit.Options{
		Repo: t.repo.Inside(), Base: now.Base, Source: source,
		MayWrite: t.MayWrite, MemoryBytes: db.MemoryBytes, WriteBytes: db.WriteBytes, Reserve: db.Reserve,
		Spill: t.spill, Tables: &db.tables, Trail: &db.trail, IsCommit: !t.hasPool,
	})
	return err
}

// A Version is a state of a database.
type Version struct {
	edit.Base
	seen  viewpoint
	queue []*loggedCommit // the undecided commits whose changes it has
}

// Newest returns the current state of the transaction's branch, or the state of its revision.
func (t *Transaction) Newest(ctx context.Context) (v Version, err error) {
	if !t.looksAhead {
		v.seen.clock = t.db.Log.now()
		v.Base, err = t.readHead(ctx)
		return v, err
	}

	clock, queue, edits, err := t.db.Log.readQueue(ctx, t.Scope())
	if err != nil {
		return v, err
	}
	head, err := t.readHead(ctx)
	if err != nil {
		return v, err
	}
	v.seen, v.queue = viewpoint{clock: clock, seesQueue: true}, queue
	v.Base, err = head.WithEdits(ctx, edits)
	return v, err
}

func (t *Transaction) readHead(ctx context.Context) (none edit.Base, _ error) {
	in := t.repo.Inside()
	if t.hasPool {
		return edit.ReadTip(ctx, in, t.branch)
	}

	if err := in.RefreshConfig(); err != nil {
		return none, err
	}
	if t.db.IsOwn { // another process may have erased values that are cached here
		in.RefreshErasures(ctx)
	}
	id, err := t.findHead(ctx)
	if err != nil {
		return none, err
	}
	head, err := t.repo.Resolve(ctx, id)
	if err != nil {
		return none, err
	}
	return edit.ReadBlock(ctx, in, head)
}

func (t *Transaction) findHead(ctx context.Context) (id string, err error) {
	switch {
	case t.branch == "" && t.revisions.head != "":
		return t.revisions.head, nil
	case t.branch == "":
		return t.revisions.resolve(ctx, cmp.Or(t.db.Revision, string(t.db.checkout.Tag)))
	}
	if err := t.branch.Check(); err != nil {
		return "", err
	}
	b, err := t.repo.Inside().CurrentBranch(ctx)
	return b.Head.String(), err
}

// moveTo makes the transaction resolve revisions, and look for later writes, from v on.
func (t *Transaction) moveTo(v Version) {
	t.seen, t.revisions.head, t.isConfirmed = v.seen, v.Head.ID.String(), !t.confirmedAt.IsZero()
	clear(t.revisions.blocks)
	t.builtOn = t.db.Log.addQueue(t.shown, v.queue)
}

// Advance moves a transaction that has read nothing yet to the current state of its branch.
func (t *Transaction) Advance(ctx context.Context) error {
	now, err := t.Newest(ctx)
	if err != nil {
		return err
	}
	t.NoteShown() // the old state stays if the restart fails
	t.moveTo(now)
	return t.Restart(now.Base)
}

// Follow moves the transaction to a result of Newest: see sqledit.Transaction.Follow.
func (t *Transaction) Follow(to Version, isWritten func(key []byte) bool) error {
	if err := t.Transaction.Follow(to.Base, isWritten); err != nil {
		return err
	}
	t.moveTo(to)
	return nil
}

// Scope returns a name for the transaction's branch that is unique across repositories.
func (t *Transaction) Scope() string { return t.scope }

// ScopeOf returns the Scope of the transactions on a branch.
func ScopeOf(repository string, branch ref.Name) string { return repository + "@" + string(branch) }

// IsWrittenSince reports whether another transaction of the server has written any row in keys since this
// transaction read its state. If that one is queued, Newest looks ahead from now on.
func (t *Transaction) IsWrittenSince(keys [][]byte) bool {
	isWritten, isQueued := t.db.Log.findUnseen(t.seen, t.Scope(), keys, nil)
	t.looksAhead = t.looksAhead || isQueued
	return isWritten
}

// IsBehind reports whether any transaction of the server may have committed since this transaction's state.
func (t *Transaction) IsBehind() bool { return t.db.Log.hasUnseen(t.seen, t.Scope()) }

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
		return ReadOnlyError("connect to "+t.db.Repository+":BRANCH", "a revision cannot be changed")
	}
	if t.db.IsOwn && !t.hasPool {
		advice := fmt.Sprintf("connect to %s:%s, or run SELECT aergo_switch('%[2]s')", t.db.Repository, t.branch)
		return ReadOnlyError(advice, "%s was not checked out when the connection began", t.branch)
	}
	return t.db.Writer.May(ctx, t.repo, t.branch)
}

// Schema returns the schema of a table as the transaction sees it, nil if there is none.
func (t *Transaction) Schema(ctx context.Context, name string) (*table.Schema, error) {
	ctx, err := t.Context(ctx)
	if err != nil {
		return nil, err
	}
	return t.repo.Schema(ctx, name, "")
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
		t.spill.Close()
		t.release()
	}
}

// ReadOnlyError returns an error that wraps ErrReadOnly.
func ReadOnlyError(hint, format string, args ...any) error {
	return problem.WithHint(hint, fmt.Errorf("%w: %s", ErrReadOnly, fmt.Sprintf(format, args...)))
}
