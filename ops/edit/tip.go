package edit

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"sync"

	"aergo/branch"
	"aergo/branch/journal"
	"aergo/internal/cache"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/state"
)

// A tip is a branch with its pool and the state after that pool. It is immutable.
//
// A server that runs many small transactions keeps its tips in memory, so that none has to read or execute
// the pool. Every change of a repository appends to the operation log, except for this process's own run of
// transactions. So a tip is up to date for as long as the log has the same stamp.
type tip struct {
	stamp plumbing.LogStamp
	head  branch.Block
	pool  journal.Contents
	state memoryState
}

// tipCache holds the tips of a repository, and the decoded nodes of their states.
type tipCache struct {
	tips cache.LRU[ref.Name, *tip]
	// writing is held from before a change of RunOnTip appears in the log until its tip is cached.
	writing sync.Mutex

	nodes state.LastingCache
}

const (
	cachedTips    = 8
	tipCacheBytes = 32 << 20
)

func tipsOf(r *plumbing.Repository) *tipCache {
	return plumbing.Shared(r, func(*plumbing.Repository) *tipCache { return &tipCache{tips: cache.NewLRU[ref.Name, *tip](cachedTips)} })
}

// nodeCache returns a cache that holds no node from before the last erasure.
func (c *tipCache) nodeCache(r *plumbing.Repository, head object.Hash) *state.Cache {
	return c.nodes.For(head, r.ErasureChanges(), tipCacheBytes)
}

// find returns the tip of a branch if it is cached and up to date, and the stamp that it must have.
func (c *tipCache) find(r *plumbing.Repository, name ref.Name) (*tip, plumbing.LogStamp, error) {
	stamp, err := r.LogStamp()
	if t, _ := c.tips.Get(name); t != nil && err == nil && t.stamp == stamp {
		return t, stamp, nil
	}
	return nil, stamp, err
}

// load reads the tip of a branch from the folder. The stamp must have been taken before.
func (c *tipCache) load(ctx context.Context, r *plumbing.Repository, name ref.Name, stamp plumbing.LogStamp) (*tip, error) {
	t := &tip{stamp: stamp}
	var b ref.Branch
	err := r.ReadConsistent(ctx, func() (err error) {
		if b, err = r.Refs.Branch(ctx, name); err != nil {
			return err
		}
		t.pool, err = r.LoadPending(ctx, b)
		return err
	})
	if err != nil {
		return nil, err
	}

	l, head, err := r.LedgerAndBlock(ctx, b.Head)
	if err != nil {
		return nil, err
	}
	t.head = head
	t.state.cache = c.nodeCache(r, b.Head)
	if old, _ := c.tips.Get(name); old != nil && old.isSameAs(t) { // as after the end of a run
		t.state = old.state
	}
	on, err := t.base(l).Load(ctx, r)
	if err != nil {
		return nil, err
	}
	t.state = on.state
	if !r.MayGrowUnlogged(ctx, name) {
		c.tips.Add(name, t)
	}
	return t, nil
}

// isSameAs reports whether other has the same head and pool, with no erasure in between.
func (t *tip) isSameAs(other *tip) bool {
	a, b := plumbing.PendingIn(t.pool), plumbing.PendingIn(other.pool)
	return a != nil && b != nil && t.head.ID == other.head.ID && t.pool.Position == other.pool.Position &&
		t.state.cache == other.state.cache && slices.Equal(a.Closed, b.Closed) &&
		slices.EqualFunc(a.Open.Encoded(), b.Open.Encoded(), bytes.Equal)
}

func (t *tip) base(l *branch.Ledger) Base {
	return Base{Ledger: l, Head: t.head, Pending: plumbing.PendingIn(t.pool), state: t.state}
}

// ReadTip returns the head of a branch with its pending transactions, loaded. The caller must not modify
// them. Unless the repository has changed other than by RunOnTip, it reads no file.
func ReadTip(ctx context.Context, r *plumbing.Repository, name ref.Name) (Base, error) {
	c := tipsOf(r)
	t, stamp, err := c.find(r, name)
	if t == nil {
		c.writing.Lock()
		t, stamp, err = c.find(r, name)
		c.writing.Unlock()
	}
	if err != nil {
		return Base{}, err
	}

	if t == nil {
		fresh, err := r.As(ctx, r.Opts)
		if err != nil {
			return Base{}, err
		}
		fresh.RefreshErasures(ctx)
		if t, err = c.load(ctx, fresh, name, stamp); err != nil {
			return Base{}, err
		}
	}
	if err := r.RefreshConfig(); err != nil {
		return Base{}, err
	}
	l, err := r.Ledger(ctx)
	return t.base(l), err
}

// ReadBlock is like ReadTip, for a block without pending transactions.
func ReadBlock(ctx context.Context, r *plumbing.Repository, head branch.Block) (Base, error) {
	l, err := r.Ledger(ctx)
	if err != nil {
		return Base{}, err
	}
	return Base{Ledger: l, Head: head, state: memoryState{cache: tipsOf(r).nodeCache(r, head.ID)}}.Load(ctx, r)
}

// RunOnTip is like RunScript, for a server that runs many small scripts on any branch. Its cost does not
// depend on the size of the pool. The rows that fn writes must meet their [plumbing.Constraints]; only calls
// and schema changes are checked.
func RunOnTip(ctx context.Context, r *plumbing.Repository, name ref.Name, op string, fn func(s *Script) error) (PendingSummary, error) {
	out := PendingSummary{Branch: name}
	if err := r.CheckCanExecute(); err != nil {
		return out, err
	}

	tips := tipsOf(r)
	var written *Script
	err := r.UpdateResident(ctx, op, func(c *plumbing.Change) error {
		s, err := tips.extendPool(ctx, c, &out, fn)
		if err == nil && len(c.Pools) > 0 {
			tips.writing.Lock()
			written = s
		}
		return err
	}, func(err error) {
		if written == nil {
			return
		}
		defer tips.writing.Unlock()
		if err != nil {
			tips.forget(name)
		} else if tips.advance(ctx, written) != nil { // the change is durable, and the next reader can load the tip
			tips.forget(name)
		}
	})
	return out, err
}

// forget drops the tip of a branch, whose pool may have changed under the same stamp.
func (c *tipCache) forget(name ref.Name) { c.tips.Add(name, nil) }

// extendPool runs fn on the tip of out.Branch, and records the extended pool in change.
func (c *tipCache) extendPool(ctx context.Context, change *plumbing.Change, out *PendingSummary, fn func(*Script) error) (*Script, error) {
	r := change.Repo
	t, stamp, err := c.find(r, out.Branch)
	if err != nil {
		return nil, err
	}
	if t == nil || !change.PoolEndsAt(out.Branch, t.pool.Position) { // a rollback or a repair is not logged
		if t, err = c.load(ctx, r, out.Branch, stamp); err != nil {
			return nil, err
		}
	}
	l, err := r.Ledger(ctx)
	if err != nil {
		return nil, err
	}

	on := t.base(l)
	on.Pending = plumbing.ClonePending(plumbing.PendingOrNew(t.pool, t.head))
	s := newScript(ctx, change, on, out)
	s.inherited = on.Pending.Count()
	if err := fn(s); err != nil {
		return nil, err
	}
	out.Transactions, out.Pending = on.Pending.Count()-s.inherited, on.Pending.Count()
	if out.Transactions == 0 {
		return s, nil
	}

	if s.isAcknowledged && len(l.Directory.Protections()) > 0 { // no commit could ever take it
		b, err := r.Refs.Branch(ctx, out.Branch)
		if err := cmp.Or(err, plumbing.CheckUnprotected(l.Directory, b)); err != nil {
			return nil, err
		}
	}
	change.Pools = append(change.Pools, plumbing.PoolEdit{Branch: out.Branch, From: t.pool, Pending: on.Pending})
	change.AppendsOnly = true
	if s.isAcknowledged {
		on.Pending.Acknowledge(s.inherited, out.Transactions)
		change.Acknowledge()
	}
	before := plumbing.PendingOrNew(t.pool, t.head)
	needsCheck := len(s.top().schemas) > 0 || on.Pending.Calls != before.Calls // each call replaces Calls

	// Other processes execute what follows the stored result, so that must stay cheap.
	isCostly := change.Writer != nil || on.Pending.Open.SizeBytes() > maxOpenBytes || len(s.top().schemas) > 0
	if isCostly {
		if err := storeTip(ctx, change, on); err != nil {
			return nil, err
		}
	}
	if needsCheck {
		on.state = memoryState{cache: t.state.cache}
		return s, EnforceOnPending(ctx, change, on, before)
	}
	noteChecked(r, before, on)
	return s, nil
}

// maxDefinitionNames limits the names in the open chunk of a tip. Each definition adds some, and stores and
// reads the whole chunk again.
const maxDefinitionNames = 96

// storeTip is like storeResult, for a server that may do so after each of many definitions.
func storeTip(ctx context.Context, c *plumbing.Change, on Base) error {
	_, w, err := c.Begin(ctx)
	if err != nil {
		return err
	}
	if err := on.Pending.CloseChunk(w, len(on.Pending.Open.Names()) > maxDefinitionNames); err != nil {
		return err
	}
	cached := *on.Ledger
	cached.Nodes, on.Ledger = on.state.cache, &cached
	return storeResult(ctx, c, on)
}

// advance caches the tip that the applied change of s has left.
func (c *tipCache) advance(ctx context.Context, s *Script) error {
	r, edit, level := s.repo, s.change.Pools[0], s.top()
	stamp, err := r.LogStamp()
	if err != nil {
		return err
	}
	l, err := r.Ledger(ctx)
	if err != nil {
		return err
	}

	t := &tip{stamp: stamp, head: s.head, pool: edit.From.After(edit.Pending, edit.End)}
	if s.change.Writer != nil || level.changes.isPartial {
		t.state, err = executePending(ctx, t.base(l), level.state.cache)
	} else {
		t.state, err = level.state.apply(ctx, level.changes.edits())
	}
	if err == nil {
		c.tips.Add(edit.Branch, t)
	}
	return err
}
