package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"aergo/ops/mempool"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// maxGroupCommits limits a commitGroup, since each commit reads the changes of all before it.
const maxGroupCommits = 64

// commitGroup is the commits that have waited for the same turn. They are one call, and share a block and
// its fate. If that block is refused, each tries again alone, so that the error reaches the one that caused
// it.
type commitGroup struct {
	groupKind
	cancel context.CancelFunc

	// commitGroups.mu guards these fields. commits grows only while the group is open.
	commits []*commit
	waiting int

	// The turns own these fields until the call has been decided.
	series  *mempool.Series // nil before the first turn
	blocks  []object.Hash   // the group is final if its branch has any of them
	refusal string

	done    chan struct{} // closed once outcome and err are set
	outcome repo.SubmitResult
	err     error
}

// groupKind says which turn a commitGroup needs; see borrow.go.
type groupKind struct {
	branch      ref.Name
	isBorrowing bool // that of another delegate
	isLent      bool // this node's, for a borrower
}

// commitGroups holds, for each kind, the group that takes further commits.
type commitGroups struct {
	mu   sync.Mutex
	open map[groupKind]*commitGroup
}

// joinGroup adds a commit to the open group of a kind, or to a new one. The caller must leave it.
func (n *Node) joinGroup(kind groupKind, c *commit, isAlone bool) *commitGroup {
	all := &n.groups
	all.mu.Lock()
	defer all.mu.Unlock()

	g := all.open[kind]
	if g == nil || isAlone || len(g.commits) == maxGroupCommits || g.waiting == 0 {
		ctx, cancel := context.WithCancel(context.Background())
		g = &commitGroup{groupKind: kind, cancel: cancel, done: make(chan struct{})}
		go func() {
			defer close(g.done)
			g.outcome, g.err = n.decideGroup(ctx, g)
		}()
	}
	if !isAlone {
		all.open[kind] = g
	}
	g.commits = append(g.commits, c)
	g.waiting++
	return g
}

// leave withdraws a group once nobody waits for it.
func (all *commitGroups) leave(g *commitGroup) {
	all.mu.Lock()
	defer all.mu.Unlock()
	g.waiting--
	if g.waiting == 0 {
		g.cancel()
	}
}

// close lets no further commit join a group, and returns its commits.
func (all *commitGroups) close(g *commitGroup) []*commit {
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.open[g.groupKind] == g {
		delete(all.open, g.groupKind)
	}
	return g.commits
}

// decideGroup takes a group through this node's turns, or through a borrowed one.
func (n *Node) decideGroup(ctx context.Context, g *commitGroup) (_ repo.SubmitResult, err error) {
	if g.isBorrowing {
		err = n.borrowTurn(ctx, g)
	} else {
		err = n.submitCall(ctx, &call{isLent: g.isLent, isUrgent: n.HasTurns(), fn: func(r *repo.Repo) error { return n.runGroup(ctx, g, r) }})
	}
	isShared := len(n.groups.close(g)) > 1
	if err != nil && isShared && !errors.Is(err, ErrUndecided) && !errors.Is(err, ErrNoSeat) {
		return repo.SubmitResult{}, errGroupFailed
	}
	if err != nil {
		return repo.SubmitResult{}, err
	}

	out, err := n.opts.Repo.FindOutcome(ctx, g.branch, g.blocks)
	if err != nil {
		return out, fmt.Errorf("%w: %w", ErrUndecided, err)
	}
	if out.Held() {
		return out, nil
	}
	if isShared {
		return repo.SubmitResult{}, errGroupFailed
	}
	out.Refusal = cmp.Or(g.refusal, "the delegates have abandoned the commit that it was made on")
	return out, nil
}

// runGroup is a group's part of a turn. A refusal is no error, so it is answered only once its cause is
// final.
func (n *Node) runGroup(ctx context.Context, g *commitGroup, sandbox *repo.Repo) (err error) {
	if g.series == nil {
		if !g.isLent { // receipts come first, but a borrower could not see their block
			if _, err := mempool.SealSubmissions(ctx, sandbox.Inside(), g.branch); err != nil {
				return err
			}
		}
		if g.series, err = mempool.NewSeries(ctx, sandbox.Inside(), g.branch); err != nil {
			return err
		}
		if err := n.signAll(g); err != nil {
			return err
		}
	}
	batches := g.series.Batches
	if len(batches) == 0 {
		g.blocks = []object.Hash{g.series.Head()}
		return nil
	}

	out, err := mempool.SealAtomically(ctx, sandbox.Inside(), batches[0], batches[1:]...)
	if out.Held() {
		g.blocks = append(g.blocks, out.Block)
	}
	g.refusal = out.Refusal
	return err
}

// signAll closes a group, and adds its commits to its series until that is full or the time is up. It passes
// over the others.
func (n *Node) signAll(g *commitGroup) (err error) {
	began, wait := time.Now(), signWait
	if g.isLent {
		wait = lendWait
	}
	commits := slices.SortedStableFunc(slices.Values(n.groups.close(g)), func(a, b *commit) int { return cmp.Compare(a.place, b.place) })
	for i, c := range commits {
		isIn := false
		if i == 0 || err == nil && !g.series.IsFull() && time.Since(began) < n.submissionTime() {
			isIn, err = c.signIn(g.series, wait)
		}
		if !isIn {
			close(c.passed)
		}
	}
	return err
}
