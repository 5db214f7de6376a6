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
	"aergo/repo/oplog"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// Change is an operation while it is prepared. Readers see nothing of it before apply, which
// commits objects first, and then the refs that lead to them, in an order in which stopping
// anywhere leaves the repository as it was before or after.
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

	Delegated bool // the delegates have agreed on the change
	Proposing bool // package proposal makes it, so that it may move ProposalsBranch

	// Discards promises that the transactions of dropped blocks are neither made pending nor signed again.
	Discards bool
	// Force allows the change to drop published blocks.
	Force bool

	undone    []rewind // of an undo, in place of the moves in Branches
	committed bool     // the objects of Writer are in the store
}

// RefEdit moves a ref from one record to another. The zero record stands for none: it creates or deletes
// the ref.
type RefEdit[T any] struct{ Old, New T }

// PoolEdit changes the pool of a branch: it gets new transactions, is emptied, or returns to an earlier
// state.
type PoolEdit struct {
	Branch  ref.Name
	From    journal.Contents
	Pending *branch.Pending // the new pool; nil to empty it
	Sealed  *journal.Sealed // the commit that empties the pool, if it is one
	place   *wal.Place      // the earlier state that an undo returns to
}

// Update runs an operation under the lock, and records it by the verb. fn prepares the change; if fn or
// Update fails, nothing has changed.
func (r *Repository) Update(ctx context.Context, verb string, fn func(c *Change) error) error {
	unlock, err := r.Acquire(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	return r.commitChange(ctx, changeLock, verb, fn)
}

// UpdateLocked is Update for a caller who holds the lock.
func (r *Repository) UpdateLocked(ctx context.Context, verb string, fn func(c *Change) error) error {
	return r.commitChange(ctx, "", verb, fn)
}

// commitChange makes a change atomically, and then calls Changed of the options that opened the repository.
func (r *Repository) commitChange(ctx context.Context, releases, verb string, fn func(c *Change) error) error {
	c := &Change{Repo: r}
	err := r.whole(ctx, releases, func() error { return c.run(ctx, verb, fn) })
	if changed := r.opener.Opts.Changed; changed != nil && err == nil && !c.empty() && r.Lower == nil {
		changed()
	}
	return err
}

func (c *Change) run(ctx context.Context, verb string, fn func(c *Change) error) (err error) {
	r := c.Repo
	if err := r.Recover(ctx); err != nil {
		return err
	}
	if err := r.RefreshConfig(); err != nil { // another process may have changed it while this one waited
		return err
	}
	defer func() { err = errors.Join(err, c.rollback()) }()
	if err := fn(c); err != nil {
		return err
	}
	return c.apply(ctx, verb)
}

// Begin returns the ledger and a writer of objects, which commits with the change. Later calls return the
// same ones.
func (c *Change) Begin(ctx context.Context) (*branch.Ledger, store.Writer, error) {
	if c.Writer != nil {
		return c.Ledger, c.Writer, nil
	}
	l, err := c.Repo.Ledger(ctx)
	if err != nil {
		return nil, nil, err
	}
	w, err := c.Repo.Store.Begin(ctx)
	if err != nil {
		return nil, nil, err
	}
	if c.Repo.Lacking() != nil {
		w = partialWriter{w, partialReader{w, c.Repo}}
	}
	c.Ledger, c.Writer = l, w
	return l, w, nil
}

// OnCurrentBranch begins a change that adds a block to the branch that is checked out, and returns the
// branch and its head.
func (c *Change) OnCurrentBranch(ctx context.Context) (ref.Branch, branch.Block, error) {
	if err := c.Repo.MayExecute(); err != nil {
		return ref.Branch{}, branch.Block{}, err
	}
	b, err := c.Repo.CurrentBranch(ctx)
	if err != nil {
		return ref.Branch{}, branch.Block{}, err
	}
	if _, _, err = c.Begin(ctx); err != nil {
		return ref.Branch{}, branch.Block{}, err
	}
	head, err := c.Ledger.Block(ctx, b.Head)
	return b, head, err
}

// rollback removes objects that were written and not committed.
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

func (c *Change) empty() bool {
	return len(c.Branches)+len(c.tags)+len(c.remotes)+len(c.Pools) == 0 && c.head == nil && c.Config == nil
}

// MovePending moves the pending transactions of a branch, given as contents, to the pool of another name as
// part of the change. It overwrites what a deleted branch of that name has left there.
func (c *Change) MovePending(from ref.Name, contents journal.Contents, to ref.Name) error {
	stale, err := c.Repo.PendingJournal(to).Load()
	if err != nil {
		return err
	}
	stale.Sealed = &journal.Sealed{}
	c.Pools = append(c.Pools, PoolEdit{Branch: to, From: stale, Pending: contents.Pending}, PoolEdit{Branch: from, From: contents})
	return nil
}

// apply makes the change, durably and as a whole. If it fails or is stopped, everything
// stays as it was.
func (c *Change) apply(ctx context.Context, verb string) error {
	r := c.Repo
	if err := c.mayApply(); err != nil {
		return err
	}
	if err := c.keepProtections(ctx, verb); err != nil {
		return err
	}
	if err := c.keepMergeLogic(ctx, verb); err != nil {
		return err
	}
	if err := c.keepQuota(verb); err != nil {
		return err
	}
	if err := c.keepEdition(ctx); err != nil {
		return err
	}
	drops, err := c.checkPublished(ctx, verb)
	if err != nil {
		return err
	}
	if c.Writer != nil {
		if err := c.Writer.Commit(ctx); err != nil {
			return err
		}
		c.committed = true
	}
	if c.empty() {
		return nil
	}
	if err := c.raiseVersion(ctx); err != nil {
		return err
	}
	entry, err := c.entry(ctx, verb)
	if err != nil {
		return err
	}
	if err := r.writeIntent(entry); err != nil {
		return err
	}
	if drops {
		// A reader may have published the blocks since the first check. From now on readers wait.
		_, err = c.checkPublished(ctx, verb)
	}
	if err == nil {
		err = c.perform(ctx, entry)
	}
	if err == nil {
		_, err = r.Log.Append(ctx, *entry)
	}
	if err != nil {
		if undoErr := r.rollBack(ctx, entry); undoErr != nil {
			// The intent stays, so that the next operation rolls back the rest.
			return errors.Join(err, undoErr)
		}
		r.clearIntent()
		return err
	}
	r.clearIntent()
	if r.Opts.Command != "" {
		r.firstOperation.CompareAndSwap(0, entry.N)
	}
	if c.Config != nil {
		r.SetConfig(*c.Config)
	}
	return nil
}

// mayApply fails with ErrDelegated if only the delegates of the repository may make the change: one of its
// branches, tags or Directory, or of the heads that the delegates have accepted. Every change of an overlay
// is allowed.
func (c *Change) mayApply() error {
	if err := c.keepsErasures(); err != nil {
		return err
	}
	now := c.Repo.Config()
	if !now.Network || c.Delegated || c.Repo.Lower != nil {
		return nil
	}
	accepted := func(e RefEdit[ref.RemoteBranch]) bool { return NetworkRemote == cmp.Or(e.Old.Remote, e.New.Remote) }
	if len(c.Branches)+len(c.tags) > 0 || slices.ContainsFunc(c.remotes, accepted) || c.Config != nil && (!c.Config.Network || c.Config.DirectoryHead() != now.DirectoryHead()) {
		return ErrDelegated
	}
	return nil
}

// entry describes the change for the operation log. The states of pools after the change are not
// known yet: applyPools adds them.
func (c *Change) entry(ctx context.Context, verb string) (*oplog.Entry, error) {
	r := c.Repo
	last, err := r.Log.Last(ctx)
	if err := Ignore(err, oplog.ErrNotFound); err != nil {
		return nil, err
	}
	entry := &oplog.Entry{N: last.N + 1, Time: r.Opts.Clock().UTC(), Who: r.Opts.Who, Verb: verb, Args: r.Opts.Args, Daemon: r.Opts.Daemon}
	if first := r.firstOperation.Load(); first != 0 && first < entry.N {
		entry.First = first
		entry.Command = r.Opts.Command
	}
	for _, e := range c.Branches {
		record(&entry.Refs, "branches/"+string(cmp.Or(e.Old.Name, e.New.Name)), e.Old, e.New)
	}
	for _, e := range c.tags {
		record(&entry.Refs, "tags/"+string(cmp.Or(e.Old.Name, e.New.Name)), e.Old, e.New)
	}
	for _, e := range c.remotes {
		name := path.Join("remotes", string(cmp.Or(e.Old.Remote, e.New.Remote)), string(cmp.Or(e.Old.Name, e.New.Name)))
		record(&entry.Refs, name, e.Old, e.New)
	}
	if c.head != nil {
		record(&entry.Refs, "HEAD", c.head.Old, c.head.New)
	}
	if c.Config != nil {
		entry.Refs = append(entry.Refs, oplog.Change{Name: ConfigFile, Before: encode(r.Config()), After: encode(*c.Config)})
	}
	for _, p := range c.Pools {
		record(&entry.Pools, string(p.Branch), p.From.Place, p.From.Place)
	}
	return entry, nil
}

// perform changes the files, in an order in which readers see the change happen at once:
// pools that get new transactions, the configuration, then refs, then pools that a commit has emptied.
func (c *Change) perform(ctx context.Context, entry *oplog.Entry) error {
	// The mark that a commit has sealed a pool has no effect until the branch moves.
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
	// The boundary of a shallow clone is written before refs lead to the blocks that it bounds.
	if c.Config != nil {
		if err := WriteConfig(c.Repo.FS, *c.Config); err != nil {
			return err
		}
	}
	if err := c.applyRefs(ctx); err != nil {
		return err
	}
	return c.applyPools(entry, true)
}

// applyPools changes the pools that a commit has sealed, or the others, and notes their new states in the
// entry.
func (c *Change) applyPools(entry *oplog.Entry, sealed bool) error {
	for i := range c.Pools {
		p := &c.Pools[i]
		if (p.Sealed != nil) != sealed {
			continue
		}
		place, err := c.applyPool(p)
		if err != nil {
			return fmt.Errorf("pool of %s: %w", p.Branch, err)
		}
		entry.Pools[i].After = encodeState(place)
	}
	return nil
}

func (c *Change) applyPool(p *PoolEdit) (wal.Place, error) {
	kept := c.Repo.PendingJournal(p.Branch)
	switch {
	case p.place != nil:
		return kept.Return(*p.place)
	case p.Pending == nil:
		return kept.Return(wal.Place{})
	}
	return kept.Update(p.From, p.Pending)
}

// applyRefs moves refs: branches and tags first, what is checked out last.
func (c *Change) applyRefs(ctx context.Context) error {
	refs := c.Repo.Refs
	for _, e := range c.Branches {
		if err := move(ctx, e, refs.SetBranch, refs.DeleteBranch); err != nil {
			return err
		}
	}
	for _, e := range c.tags {
		if err := move(ctx, e, refs.SetTag, refs.DeleteTag); err != nil {
			return err
		}
	}
	for _, e := range c.remotes {
		if err := move(ctx, e, refs.SetRemoteBranch, refs.DeleteRemoteBranch); err != nil {
			return err
		}
	}
	if c.head != nil {
		return refs.SetHead(ctx, c.head.Old, c.head.New)
	}
	return nil
}

// move sets a ref, or deletes it if the new record is zero.
func move[T comparable](ctx context.Context, e RefEdit[T], set func(context.Context, T, T) error, remove func(context.Context, T) error) error {
	var none T
	if e.New == none {
		return remove(ctx, e.Old)
	}
	return set(ctx, e.Old, e.New)
}

// record adds a value before and after the change to a list; the zero value stands for none.
func record[T comparable](to *[]oplog.Change, name string, before, after T) {
	*to = append(*to, oplog.Change{Name: name, Before: encodeState(before), After: encodeState(after)})
}

// encodeState is encode that returns nil for the zero value.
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
