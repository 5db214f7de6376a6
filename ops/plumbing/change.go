package plumbing

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"

	"aergo/branch"
	"aergo/branch/journal"
	"aergo/branch/wal"
	"aergo/repo/object"
	"aergo/repo/oplog"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// A Change collects the edits of one operation: new objects, ref moves, pool edits and a new configuration.
// Readers see none of them until Update applies the change, which is atomic even across a crash. See
// Change.apply for the order of the writes.
type Change struct {
	Repo   *Repository
	Ledger *branch.Ledger
	Writer store.Writer

	Branches []RefEdit[ref.Branch]
	tags     []RefEdit[ref.Tag]
	remotes  []RefEdit[ref.RemoteBranch]
	head     *RefEdit[ref.Head]
	Pools    []PoolEdit
	Config   *Config

	Delegated bool // the network's delegates have agreed on the change
	Proposing bool // the change may move ProposalsBranch
	// Reinstates declares that the change brings back lost blocks, of the Directory or of protected branches,
	// and that these branches have been checked.
	Reinstates bool

	// Discards declares that the transactions of the blocks that the change removes from a branch are thrown
	// away: they are neither made pending nor signed again.
	Discards bool
	// DiscardsAcknowledged declares that the user has asked to throw away pending transactions, whoever made
	// them. See ErrAcknowledged.
	DiscardsAcknowledged bool
	// Force allows the change to remove blocks from a branch even if other repositories may have them.
	Force bool
	// AppendsOnly declares that the change only adds to one pool. That write is atomic by itself, so the
	// intent is not synced. A power failure may then leave the whole change without its line in the log. A
	// client's transaction may do without both; see resident.go.
	AppendsOnly bool
	// Repeatable declares that the function which prepares the change may be called again, after others have
	// written: it uses up no input, resets its results, and its request still means the same. Only such a
	// change waits for a locked row; see rowlocks.go.
	Repeatable bool

	firsts    []*Change // see CommitFirst
	notes     []string  // for the user, if the change succeeds
	undone    []rewind  // set by Undo; checked instead of the moves in Branches
	isUpgrade bool      // the change upgrades the repository unasked; see outdated.go
	committed bool      // Writer has committed its objects to the store

	resumed *clientRun // nil unless UpdateResident has found its run open
	guard   *rowGuard  // nil if no client can have locked a row

	baseBoundary map[object.Hash]bool // set by SetBoundary in an overlay
}

// A RefEdit replaces the record of a ref. A zero Old creates the ref, and a zero New deletes it.
type RefEdit[T any] struct{ Old, New T }

// A PoolEdit changes the pool of a branch, which holds its pending transactions. It adds transactions,
// empties the pool, or restores an earlier state.
type PoolEdit struct {
	Branch   ref.Name
	From     journal.Contents
	Pending  *branch.PendingBatch // the new pool; nil to empty it
	Sealed   *journal.Commit      // set if a commit empties the pool
	position *wal.Position        // the earlier journal position that an undo restores

	// IsRewrite is set if Pending replaces the transactions of From rather than adds to them. The pool then
	// starts a new file, in which the replaced transactions leave no trace.
	IsRewrite bool
	// IsSettled is set if the transactions that leave the pool are kept elsewhere, or cancel each other out.
	IsSettled bool
	clients   clientEffect // for the operation log

	End wal.Position // the journal's new position; set when the change is applied
}

// Update takes the repository lock, calls fn to prepare a change, and applies it. The change is recorded in
// the operation log under the name op, such as "commit". If Update fails, nothing has changed.
//
// If the change meets a row that a Postgres client has locked, Update fails with ErrRowLocked. If the change
// is Repeatable, it first waits for the row, and calls fn again.
func (r *Repository) Update(ctx context.Context, op string, fn func(c *Change) error) error {
	return r.RespectRowLocks(ctx, fn, func(fn func(*Change) error) error {
		unlock, err := r.Acquire(ctx)
		if err != nil {
			return err
		}
		defer unlock()
		return (&Change{Repo: r}).commit(ctx, changeLock, op, fn)
	})
}

// UpdateLocked is like Update, but the caller holds the lock.
func (r *Repository) UpdateLocked(ctx context.Context, op string, fn func(c *Change) error) error {
	return (&Change{Repo: r}).commit(ctx, "", op, fn)
}

// commit prepares and applies a change, and then calls Options.Changed of the handle that Open
// returned. The parameter releases is the name of a lock in the object store that is released together with
// the change; see transactionalFS.Whole.
func (c *Change) commit(ctx context.Context, releases, op string, fn func(c *Change) error) error {
	r := c.Repo
	err := r.atomically(ctx, releases, func() error { return c.run(ctx, op, fn) })
	if changed := r.opener.Opts.Changed; changed != nil && err == nil && !c.isEmpty() && r.Capabilities().Persists {
		changed()
	}
	for i := 0; err == nil && i < len(c.notes); i++ {
		r.Opts.Note(c.notes[i])
	}
	return err
}

func (c *Change) run(ctx context.Context, op string, fn func(c *Change) error) (err error) {
	r := c.Repo
	if c.resumed == nil && r.blockRun() == nil {
		if err := r.Recover(ctx); err != nil {
			return err
		}
	}
	if err := r.RefreshConfig(); err != nil { // another process may have changed the file before we got the lock
		return err
	}
	if err := c.admit(ctx, op); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.rollback()) }()
	r.CallMemory().Open()
	defer r.CallMemory().Close()
	if err := fn(c); err != nil {
		return err
	}
	c.joinFirsts()
	if err := c.checkAcknowledged(ctx, op); err != nil {
		return err
	}
	if err := c.lockRows(ctx, op); err != nil {
		return err
	}
	if err := c.apply(ctx, op); err != nil {
		return err
	}
	c.joinPacks(ctx)
	return nil
}

// joinPacks keeps a long series of small changes from leaving ever more small, unsorted packs.
func (c *Change) joinPacks(ctx context.Context) {
	if r := c.Repo; c.committed && r.JoinsAtOnce() && r.Store.IsJoinDue() {
		_ = r.Store.JoinSmall(ctx) // the change is durable, and a failed join loses nothing
	}
}

// JoinsAtOnce reports whether a writer joins small packs itself. A daemon does that in the background, and in
// an object store they would have to be downloaded and uploaded.
func (r *Repository) JoinsAtOnce() bool {
	return r.Capabilities().Persists && r.Capabilities().Attended && r.IsDurableWhenSynced()
}

// Begin returns the ledger and an object writer that is committed with the change. Repeated calls return the
// same values.
func (c *Change) Begin(ctx context.Context) (*branch.Ledger, store.Writer, error) {
	if c.Writer != nil {
		return c.Ledger, c.Writer, nil
	}
	if c.resumed != nil { // the change will not fit the run, and may take long while readers wait for its end
		c.resumed = nil
		c.Repo.tryEndRun(ctx)
	}
	l, err := c.Repo.Ledger(ctx)
	if err != nil {
		return nil, nil, err
	}
	w, err := c.Repo.Store.Begin(ctx)
	if err != nil {
		return nil, nil, err
	}
	if !c.Repo.Capabilities().WholeHistory {
		w = partialWriter{w, partialReader{w, c.Repo}}
	}
	c.Ledger = l
	c.Writer = w
	return l, w, nil
}

// BeginOn is like Begin, and also loads the block named id, on which the change builds or which it merges.
func (c *Change) BeginOn(ctx context.Context, id object.Hash) (*branch.Ledger, store.Writer, branch.Block, error) {
	l, w, err := c.Begin(ctx)
	if err != nil {
		return nil, nil, branch.Block{}, err
	}
	b, err := l.Block(ctx, id)
	return l, w, b, err
}

// OnCurrentBranch calls Begin for a change that adds a block to the checked-out branch. It returns that
// branch and its head block.
func (c *Change) OnCurrentBranch(ctx context.Context) (ref.Branch, branch.Block, error) {
	if err := c.Repo.CheckCanExecute(); err != nil {
		return ref.Branch{}, branch.Block{}, err
	}
	b, err := c.Repo.CurrentBranch(ctx)
	if err != nil {
		return ref.Branch{}, branch.Block{}, err
	}
	_, _, head, err := c.BeginOn(ctx, b.Head)
	return b, head, err
}

// rollback discards the objects that were written but not committed.
func (c *Change) rollback() error {
	if c.Writer == nil {
		return nil
	}
	if err := c.Writer.Rollback(); err != nil {
		return &RollbackError{err}
	}
	return nil
}

// SetBranch moves, creates or deletes a branch as part of the change. See RefEdit.
func (c *Change) SetBranch(old, new ref.Branch) {
	c.Branches = append(c.Branches, RefEdit[ref.Branch]{old, new})
}

// SetTag creates or deletes a tag as part of the change. See RefEdit.
func (c *Change) SetTag(old, new ref.Tag) { c.tags = append(c.tags, RefEdit[ref.Tag]{old, new}) }

// SetHead checks out a branch or a tag as part of the change.
func (c *Change) SetHead(old, new ref.Head) { c.head = &RefEdit[ref.Head]{old, new} }

// SetRemote moves, adds or removes the branch of a remote as part of the change. See RefEdit.
func (c *Change) SetRemote(old, new ref.RemoteBranch) {
	c.remotes = append(c.remotes, RefEdit[ref.RemoteBranch]{old, new})
}

func (c *Change) isEmpty() bool {
	return len(c.Branches)+len(c.tags)+len(c.remotes)+len(c.Pools) == 0 && c.head == nil && c.Config == nil
}

// MovePending moves the contents of branch from's pool to the pool of branch to, as part of the change. It
// overwrites any pool that a deleted branch of the same name has left behind.
func (c *Change) MovePending(from ref.Name, contents journal.Contents, to ref.Name) error {
	stale, err := c.Repo.PendingJournal(to).Load()
	if err != nil {
		return err
	}
	stale.Sealed = &journal.Commit{}
	c.Pools = append(c.Pools, PoolEdit{Branch: to, From: stale, Pending: contents.Pending}, PoolEdit{Branch: from, From: contents})
	return nil
}

// apply checks the change against the repository's rules and makes it durable. It writes in four steps:
//
//   - the objects, which no ref points to yet;
//   - the intent, which lists the old and new value of everything that is about to change;
//   - the pools, the configuration and the refs;
//   - the entry in the operation log, which is the commit point.
//
// A crash before the intent leaves only unreachable objects. A crash between the intent and the log entry
// leaves an intent whose number is above the log's last, and Recover restores the old values from it. Either
// way the repository is as it was before the change.
func (c *Change) apply(ctx context.Context, op string) error {
	if err := c.checkDelegated(); err != nil {
		return err
	}
	if err := c.checkProtections(ctx, op); err != nil {
		return err
	}
	if err := c.checkMergeLogic(ctx, op); err != nil {
		return err
	}
	if err := c.checkQuota(op); err != nil {
		return err
	}
	if err := c.enforceEdition(ctx); err != nil {
		return err
	}
	drops, err := c.checkPublished(ctx, op)
	if err != nil {
		return err
	}

	if c.Writer != nil {
		if err := c.Writer.Commit(ctx); err != nil {
			return err
		}
		c.committed = true
	}
	if err := c.notifyBase(ctx); err != nil {
		return err
	}
	if c.isEmpty() {
		return nil
	}

	if c.resumed != nil && c.fitsRun() && c.resumed.branch == c.Pools[0].Branch {
		return c.appendToRun(ctx)
	}
	return c.writeLogged(ctx, op, drops)
}

// writeLogged takes the steps of apply that follow the objects. drops is the result of checkPublished.
func (c *Change) writeLogged(ctx context.Context, op string, drops bool) error {
	r := c.Repo
	if run := r.blockRun(); run != nil && movedBranch(c.describe(op)).Name == run.branch {
		return c.appendBlock(ctx)
	}
	if err := r.endRun(ctx); err != nil {
		return err
	}
	c.fitVersion()
	entry, err := c.newLogEntry(ctx, op)
	if err != nil {
		return err
	}
	run := c.planRun(entry)
	if err := c.writeIntent(entry, !c.AppendsOnly || run.isOpen()); err != nil {
		return err
	}

	if drops {
		// Another process may have read and published the blocks to be dropped since the first check, so
		// check again. Readers now wait, because the record that announces this change (the intent) has been
		// written.
		_, err = c.checkPublished(ctx, op)
	}
	if err == nil {
		err = c.writeFiles(ctx, entry)
	}
	if err == nil {
		_, err = r.Log.Append(ctx, *entry)
	}
	if err != nil {
		if undoErr := r.undoIntent(ctx, entry); undoErr != nil {
			// Leave the record of this change in IntentFile, so that the next operation finishes the
			// rollback.
			return c.explainFailure(ctx, errors.Join(err, undoErr))
		}
		r.clearIntent()
		return err
	}

	c.finishIntent(run)
	if r.Opts.Command != "" {
		r.firstOperation.CompareAndSwap(0, entry.N)
	}
	if c.Config != nil {
		r.SetConfig(*c.Config)
	}
	return nil
}

// checkDelegated fails with ErrDelegated if the repository is run by delegates and the change needs their
// agreement: it touches a branch, a tag, the Directory or the heads under NetworkRemote. In any repository,
// it fails with ErrErasure if the change deletes an erasure tag.
func (c *Change) checkDelegated() error {
	if err := c.checkErasureTags(); err != nil {
		return err
	}
	now := c.Repo.Config()
	if c.Delegated || c.Repo.Capabilities().MovesRefs {
		return nil
	}
	accepted := func(e RefEdit[ref.RemoteBranch]) bool { return NetworkRemote == cmp.Or(e.Old.Remote, e.New.Remote) }
	movesRefs := len(c.Branches)+len(c.tags) > 0 || slices.ContainsFunc(c.remotes, accepted)
	changesGovernance := c.Config != nil && (!c.Config.Network || c.Config.DirectoryHead() != now.DirectoryHead())
	if movesRefs || changesGovernance {
		return ErrDelegated
	}
	return nil
}

// newLogEntry describes the change for the operation log. It cannot yet record the new positions in the
// journals of uncommitted transactions; applyPools fills them in.
func (c *Change) newLogEntry(ctx context.Context, op string) (*oplog.Entry, error) {
	r := c.Repo
	last, err := r.Log.Last(ctx)
	if err := Ignore(err, oplog.ErrNotFound); err != nil {
		return nil, err
	}
	entry := c.describe(op)
	entry.N, entry.Time, entry.Who, entry.Args = last.N+1, r.Opts.Clock().UTC(), r.Opts.Who, r.Opts.Args
	entry.Daemon = !r.Capabilities().Attended
	if first := r.firstOperation.Load(); first != 0 && first < entry.N {
		entry.First = first
		entry.Command = r.Opts.Command
	}
	return entry, nil
}

// describe returns an entry with the change's refs and pools.
func (c *Change) describe(op string) *oplog.Entry {
	entry := &oplog.Entry{Verb: op}
	for _, e := range c.Branches {
		appendChange(&entry.Refs, "branches/"+string(cmp.Or(e.Old.Name, e.New.Name)), e.Old, e.New)
	}
	for _, e := range c.tags {
		appendChange(&entry.Refs, "tags/"+string(cmp.Or(e.Old.Name, e.New.Name)), e.Old, e.New)
	}
	for _, e := range c.remotes {
		name := path.Join("remotes", string(cmp.Or(e.Old.Remote, e.New.Remote)), string(cmp.Or(e.Old.Name, e.New.Name)))
		appendChange(&entry.Refs, name, e.Old, e.New)
	}
	if c.head != nil {
		appendChange(&entry.Refs, "HEAD", c.head.Old, c.head.New)
	}
	if c.Config != nil {
		entry.Refs = append(entry.Refs, oplog.Change{Name: ConfigFile, Before: encode(c.Repo.Config()), After: encode(*c.Config)})
	}
	for _, p := range c.Pools {
		appendChange(&entry.Pools, string(p.Branch), p.From.Position, p.From.Position)
	}
	return entry
}

// writeFiles writes the pools, the configuration and the refs. Pools that gain transactions are written
// before the refs move. Pools that a commit empties are written after the refs move. So a reader finds every
// transaction either pending or committed.
func (c *Change) writeFiles(ctx context.Context, entry *oplog.Entry) error {
	// Mark each pool whose transactions a new block commits. The mark has no effect until the branch moves to
	// that block; see LoadPending.
	for i := range c.Pools {
		if p := &c.Pools[i]; p.Sealed != nil {
			if err := c.Repo.PendingJournal(p.Branch).MarkSealed(p.From, *p.Sealed); err != nil {
				return err
			}
		}
	}
	if err := c.applyPools(entry, false); err != nil {
		return err
	}
	// A shallow clone's boundary must be on disk before a ref points to the blocks above it.
	if c.Config != nil {
		if err := WriteConfig(c.Repo.FS, *c.Config); err != nil {
			return err
		}
	}
	if err := c.applyRefs(ctx, ref.Durable); err != nil {
		return err
	}
	return c.applyPools(entry, true)
}

// applyPools applies the pool edits that belong to a commit (PoolEdit.Sealed is set) if sealed is true, and
// the other pool edits if it is false. It records the new journal positions in entry.
func (c *Change) applyPools(entry *oplog.Entry, sealed bool) error {
	for i := range c.Pools {
		p := &c.Pools[i]
		if (p.Sealed != nil) != sealed {
			continue
		}
		place, err := c.applyPool(p)
		if err != nil {
			return fmt.Errorf("uncommitted changes of %s: %w", p.Branch, err)
		}
		p.End = place
		entry.Pools[i].After = encodeState(loggedPool{Position: place, Clients: p.clients})
	}
	return nil
}

func (c *Change) applyPool(p *PoolEdit) (wal.Position, error) {
	j := c.Repo.PendingJournal(p.Branch)
	switch {
	case p.position != nil:
		return j.Restore(*p.position)
	case p.Pending == nil:
		return j.Restore(wal.Position{})
	case p.IsRewrite:
		return j.Update(journal.Contents{Position: p.From.Position}, p.Pending)
	}
	return j.Update(p.From, p.Pending)
}

// applyRefs writes the refs, HEAD last.
func (c *Change) applyRefs(ctx context.Context, how ref.Syncing) error {
	refs := c.Repo.Refs
	if err := applyRefEdits(ctx, refs, how, c.Branches); err != nil {
		return err
	}
	if err := applyRefEdits(ctx, refs, how, c.tags); err != nil {
		return err
	}
	if err := applyRefEdits(ctx, refs, how, c.remotes); err != nil {
		return err
	}
	if c.head == nil {
		return nil
	}
	return refs.SetHead(ctx, c.head.Old, c.head.New)
}

func applyRefEdits[T ref.Record[T]](ctx context.Context, refs *ref.Store, how ref.Syncing, edits []RefEdit[T]) error {
	for _, e := range edits {
		if err := ref.Edit(ctx, refs, how, e.Old, e.New); err != nil {
			return err
		}
	}
	return nil
}

// appendChange appends an old and a new value to a log entry's list. A zero value is recorded as absent.
func appendChange[T comparable](to *[]oplog.Change, name string, before, after T) {
	*to = append(*to, oplog.Change{Name: name, Before: encodeState(before), After: encodeState(after)})
}

// encodeState is like encode, but returns nil for the zero value.
func encodeState[T comparable](v T) json.RawMessage {
	var none T
	if v == none {
		return nil
	}
	return encode(v)
}

func encode(v any) json.RawMessage {
	data, _ := json.Marshal(v) // no type recorded here can fail to encode
	return data
}
