package maintenance

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"aergo/internal/problem"
	"aergo/ops/plumbing"
	"aergo/ops/proposal"
	"aergo/ops/walk"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// Retention says how much history to keep. A block stays if either field asks for it, and the head of a
// branch always stays.
type Retention struct {
	Age     time.Duration // keep the blocks that are at most this old
	Commits uint64        // keep this many blocks of each branch, counting back from its head
}

const hintRetention = "give an age in hours, days, weeks or years, such as 90d, or a number of commits, such as 1000"

// ParseRetention reads an age such as 12h, 90d, 4w or 7y, or a number of commits. The error wraps
// problem.ErrUsage.
func ParseRetention(text string) (Retention, error) {
	const day = 24 * time.Hour
	digits := strings.TrimRight(text, "hdwy")
	unit, isAge := map[string]time.Duration{"h": time.Hour, "d": day, "w": 7 * day, "y": 365 * day}[text[len(digits):]]
	n, err := strconv.ParseUint(digits, 10, 64)

	switch {
	case err != nil || n == 0:
	case digits == text:
		return Retention{Commits: n}, nil
	case isAge && n <= uint64(math.MaxInt64/unit):
		return Retention{Age: time.Duration(n) * unit}, nil
	}
	return Retention{}, problem.Usagef(hintRetention, "%q is neither an age nor a number of commits", text)
}

// PruneRequest holds the options of Prune.
type PruneRequest struct {
	Keep   Retention
	DryRun bool // report the result without pruning
	// IfNeeded skips the garbage collection if no block is pruned.
	IfNeeded bool
}

// PruneReport is the result of Prune.
type PruneReport struct {
	walk.GCReport               // zero if no garbage was collected
	Commits       uint64        // blocks that have lost their transactions
	Boundary      []object.Hash // the new boundary, sorted; empty if the history is complete
	Holds         []Hold
}

// A Hold is history that stays although it is too old, because a merge will need it.
type Hold struct {
	Source, Target string // branch names; a remote's branch is written REMOTE/BRANCH
	Commits        uint64 // blocks kept, excluding any that an earlier Hold counts
}

// Prune removes the transactions and states of old blocks, and collects garbage while other writers continue.
// The repository becomes shallow: it keeps every header, and the state and the verdict tree of each block on
// the boundary. Earlier operations can no longer be undone.
//
// It keeps the states that tags, stashes and uncommitted changes are based on, and everything needed to merge
// a branch into the main branch, to merge an open proposal, and to push to and pull from the remotes. It
// also keeps the whole branch of proposals.
//
// Moving the boundary is one atomic change. If a crash interrupts the collection, the next one finishes it.
func (v Service) Prune(ctx context.Context, req PruneRequest) (out PruneReport, err error) {
	r := v.repo
	if req.Keep.Age < 0 || req.Keep == (Retention{}) {
		return out, problem.Usagef(hintRetention, "prune: say how much history to keep")
	}
	if err := r.CheckCanExecute(); err != nil {
		return out, err
	}
	if err := walk.EnsureExecuted(ctx, r); err != nil { // pruned blocks cannot be executed later
		return out, err
	}
	if err := finishErasing(ctx, r); err != nil {
		return out, err
	}

	p := &pruneJob{repo: r, keep: req.Keep}
	if req.DryRun {
		err = p.findCut(ctx)
		return p.out, err
	}
	if err := p.moveBoundary(ctx); err != nil || req.IfNeeded && p.out.Commits == 0 && !p.isMoved {
		return p.out, err
	}
	p.out.GCReport, err = collect(ctx, r, walk.MostGarbage)
	return p.out, err
}

// pruneJob is a running Prune.
type pruneJob struct {
	repo       *plumbing.Repository
	keep       Retention
	cut        *walk.Cut
	seenMerges map[[2]object.Hash]bool // the merges already added to cut, by their heads
	isMoved    bool
	out        PruneReport
}

// moveBoundary computes the boundary without the lock. It then takes the lock, accounts for any changes made
// meanwhile, and stores the boundary.
func (p *pruneJob) moveBoundary(ctx context.Context) error {
	isFound := p.findCut(ctx) == nil // a concurrent change can make it fail
	return p.repo.Update(ctx, plumbing.PruneOp, func(c *plumbing.Change) (err error) {
		if isFound && !p.cut.IsOutdated() {
			err = p.extend(ctx)
		} else {
			err = p.findCut(ctx)
		}
		if err != nil {
			return err
		}
		err = c.Prune(p.cut.Boundary())
		p.isMoved = c.Config != nil
		return err
	})
}

// findCut computes from scratch the boundary between the blocks to keep and the blocks to prune.
func (p *pruneJob) findCut(ctx context.Context) (err error) {
	if err := p.repo.RefreshConfig(); err != nil {
		return err
	}
	since := uint64(math.MaxUint64)
	if p.keep.Age > 0 {
		now := p.repo.Now()
		since = now - min(now, uint64(p.keep.Age.Milliseconds()))
	}
	if p.cut, err = walk.NewCut(p.repo, since, p.keep.Commits); err != nil {
		return err
	}

	p.seenMerges = map[[2]object.Hash]bool{}
	p.out = PruneReport{}
	if err := p.extend(ctx); err != nil {
		return err
	}
	p.out.Commits, err = p.cut.CountPruned(ctx)
	return err
}

// extend moves the planned boundary back, so that all history that the current refs need is kept.
func (p *pruneJob) extend(ctx context.Context) error {
	heads, merges, err := p.listMerges(ctx)
	if err != nil {
		return err
	}
	if err := p.cut.KeepHeads(ctx, heads); err != nil {
		return err
	}
	if err := p.keepProposals(ctx); err != nil {
		return err
	}

	for _, m := range merges {
		pair := [2]object.Hash{m.source.Head, m.target.Head}
		if pair[0] == pair[1] || p.seenMerges[pair] && !m.bothWays {
			continue
		}
		p.seenMerges[pair] = true
		held, err := p.cut.KeepMerge(ctx, pair[0], pair[1], m.bothWays)
		if err != nil {
			return fmt.Errorf("branch %s: %w", m.source.Name, err)
		}
		if held > 0 && m.source.Name != "" {
			p.out.Holds = append(p.out.Holds, Hold{string(m.source.Name), string(m.target.Name), held})
		}
	}

	err = p.cut.Extend(ctx)
	p.out.Boundary = slices.SortedFunc(maps.Keys(p.cut.Boundary()), object.Hash.Compare)
	return err
}

// keepProposals keeps the whole branch of proposals. Pull and sync fetch a single branch, so a clone that is
// up to date may never have fetched this branch, and could get past a gap only by trusting the remote's rows.
// The branch's rows record every act in any case.
func (p *pruneJob) keepProposals(ctx context.Context) error {
	b, err := p.repo.Refs.Branch(ctx, plumbing.ProposalsBranch)
	if err != nil {
		return plumbing.Ignore(err, ref.ErrNotFound)
	}
	return p.cut.KeepHistory(ctx, b.Head)
}

// expectedMerge is a merge of two branches that must still be possible after pruning.
type expectedMerge struct {
	source, target ref.Branch
	bothWays       bool
}

// listMerges returns the heads of all branches, and the merges between these branches that are likely to
// happen later.
func (p *pruneJob) listMerges(ctx context.Context) (heads []object.Hash, merges []expectedMerge, err error) {
	r := p.repo
	branches, err := r.Refs.Branches(ctx)
	if err != nil {
		return nil, nil, err
	}
	byName := map[ref.Name]ref.Branch{}
	for _, b := range branches {
		heads = append(heads, b.Head)
		byName[b.Name] = b
	}
	expect := func(source ref.Branch, target ref.Name, bothWays bool) {
		if into, exists := byName[target]; exists && !source.Head.IsZero() {
			merges = append(merges, expectedMerge{source, into, bothWays})
		}
	}

	main := plumbing.MainBranch(branches)
	for _, b := range branches {
		if b.Name != plumbing.ProposalsBranch {
			expect(b, main, false)
		}
	}

	// Other nodes will ask for the blocks on which the delegates have not agreed yet.
	retained, err := walk.NewestRetained(ctx, r)
	if err != nil {
		return nil, nil, err
	}
	for name, head := range retained {
		expect(ref.Branch{Head: head}, cmp.Or(byName[name].Name, main), false)
	}

	open, err := proposal.Of(r).Proposals(ctx, proposal.Query{})
	if err != nil {
		return nil, nil, err
	}
	for _, each := range open {
		expect(byName[each.From], each.Into, false)
	}

	// Keep the blocks that each remote lacks. A remote-tracking branch may also record a push to this
	// repository that has not been merged yet. Such a branch belongs to no configured remote.
	tracked, err := r.Refs.AllRemoteBranches(ctx)
	for _, b := range tracked {
		heads = append(heads, b.Head)
		_, isRemote := r.Config().Remotes[b.Remote]
		expect(ref.Branch{Name: b.Remote + "/" + b.Name, Head: b.Head}, b.Name, isRemote)
	}
	return heads, merges, err
}
