package plumbing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/branch/ancestry"
	"aergo/contract/link/handover"
	"aergo/contract/link/message"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/merge"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/state"
	"aergo/repo/store"
	"aergo/table/migration"
)

// This file has the one rule that protects shared history: no change drops a published block from a branch.
//
// Merges recognize a transaction by the batch that holds it. Suppose a sale of 2 out of 20 is committed as
// batch A and pushed. If the commit is taken back and the sale is committed again as batch B, the remote
// cannot tell that A and B are the same sale, and the next push leaves 16. Messages between ledgers have the
// same problem, and a dropped delivery is a payment that has left one ledger and is in no other.
//
// A block is published if
//
//   - a remote-tracking branch or a recorded publication contains it, or another repository made it; or
//   - it sends, delivers or settles a message, or hands over rows.
//
// A block that only local branches and tags contain may be dropped, as long as its transactions cannot be
// signed a second time: the change discards them, or the new head holds the same batches.

// ErrPublished means that a change would drop a block that other repositories may rely on.
var ErrPublished = problem.New("repo.published", "it is published")

// rewind describes a change of a branch's head that may remove blocks from the branch's history.
type rewind struct {
	from ref.Branch
	to   object.Hash // the new head; zero if the branch is deleted
	undo bool        // the move takes back an operation
	push bool        // that operation was a push to this repository
}

// rewinds returns the moves and deletions of existing branches in c, except the moves that only advance a
// branch by one block.
func (c *Change) rewinds(ctx context.Context, chain branch.Chain) ([]rewind, error) {
	if c.undone != nil {
		return c.undone, nil
	}
	var all []rewind
	for _, e := range c.Branches {
		if e.Old.Head.IsZero() || e.Old.Head == e.New.Head {
			continue
		}
		if e.New.ID != e.Old.ID { // another branch takes the name, so the old one is deleted
			e.New = ref.Branch{}
		}
		if !e.New.Head.IsZero() {
			head, err := chain.Block(ctx, e.New.Head)
			if err != nil {
				return nil, err
			}
			if head.Parent == e.Old.Head {
				continue
			}
		}
		all = append(all, rewind{from: e.Old, to: e.New.Head})
	}
	return all, nil
}

// CheckPublished fails with ErrPublished if the change, as prepared so far, drops a published block. Every
// change is checked when it is applied; callers use this to refuse before they do costly work.
func (c *Change) CheckPublished(ctx context.Context) error {
	_, err := c.checkPublished(ctx, "")
	return err
}

// checkPublished fails with ErrPublished if the change drops a published block. It reports whether the change
// drops any block at all.
func (c *Change) checkPublished(ctx context.Context, op string) (drops bool, err error) {
	r := c.Repo
	hasOldHead := func(e RefEdit[ref.Branch]) bool { return !e.Old.Head.IsZero() }
	if c.Force || c.Delegated || !r.Capabilities().Persists || len(c.undone) == 0 && !slices.ContainsFunc(c.Branches, hasOldHead) {
		return false, nil
	}
	g, err := c.newRewindGuard(ctx, op)
	if err != nil {
		return false, err
	}
	rewinds, err := c.rewinds(ctx, g.chain)
	if err != nil {
		return false, err
	}

	for _, w := range rewinds {
		dropped, err := g.findDropped(ctx, w)
		if err == nil && len(dropped) > 0 {
			drops = true
			err = g.check(ctx, w, dropped)
		}
		if err != nil {
			return false, err
		}
	}
	return drops, nil
}

// rewindGuard checks each [rewind] in one [Change].
type rewindGuard struct {
	change *Change
	repo   *Repository
	op     string
	chain  branch.Chain         // reads the objects of the change, too
	seen   map[object.Hash]bool // heads that were dropped by an earlier rewind of the change
	heads  []holder             // cached result of holders
}

func (c *Change) newRewindGuard(ctx context.Context, op string) (*rewindGuard, error) {
	l, err := c.Repo.Ledger(ctx)
	if err != nil {
		return nil, err
	}
	g := &rewindGuard{change: c, repo: c.Repo, op: op, chain: l.Chain, seen: map[object.Hash]bool{}}
	if c.Writer != nil && !c.committed {
		g.chain = branch.Chain{Objects: c.Repo.Reader(c.Writer)}
	}
	return g, nil
}

// findDropped returns the blocks that a rewind removes from the branch's own chain, newest first.
func (g *rewindGuard) findDropped(ctx context.Context, w rewind) ([]branch.Block, error) {
	if w.to.IsZero() {
		return g.findLost(ctx, w.from)
	}
	if g.seen[w.from.Head] {
		return nil, nil
	}
	dropped, err := g.chainSince(ctx, w.to, w.from.Head)
	for _, b := range dropped {
		g.seen[b.ID] = true
	}
	return dropped, err
}

// findLost returns the blocks that deleting a branch would lose, because no other branch has them. A deletion
// signs no transaction again, so a block matters only if a linked ledger may have seen it. That is the case
// if the deleted branch, or the branch that made the block, has been published. A tag does not count as
// keeping a block, since the tag can be deleted without this check.
func (g *rewindGuard) findLost(ctx context.Context, deleted ref.Branch) ([]branch.Block, error) {
	known, err := g.repo.publications()
	if err != nil || len(known) == 0 {
		return nil, err
	}
	head, err := g.chain.Block(ctx, deleted.Head)
	if err != nil {
		return nil, nil // a damaged branch can always be deleted
	}
	exchange, err := g.describeExchange(ctx, state.EmptyRoot(), head.State)
	if exchange == "" {
		return nil, Ignore(err, store.ErrCorrupt)
	}

	lost, err := g.findUnmerged(ctx, deleted.Head)
	isPublished := func(b ref.Branch) bool {
		return slices.ContainsFunc(known, func(p publication) bool { return p.branch == publicationKey(b) })
	}
	if isPublished(deleted) {
		return lost, err
	}
	return slices.DeleteFunc(lost, func(b branch.Block) bool { return !isPublished(ref.Branch{ID: b.Branch}) }), err
}

// findUnmerged returns the first-parent chain of head, newest first, down to the first block that a local
// branch contains after the change.
func (g *rewindGuard) findUnmerged(ctx context.Context, head object.Hash) ([]branch.Block, error) {
	holders, err := g.holders(ctx)
	if err != nil {
		return nil, err
	}
	var shortest []branch.Block
	for _, h := range holders {
		if h.name == "" {
			continue
		}
		missing, err := g.chainSince(ctx, h.head.ID, head)
		if isAbsent(err) { // a shallow clone cannot compare these heads
			continue
		}
		if err != nil || len(missing) == 0 {
			return nil, err
		}
		if shortest == nil || len(missing) < len(shortest) {
			shortest = missing
		}
	}
	return shortest, nil
}

// chainSince returns the first-parent chain of head, newest first, down to the first block that base
// contains.
func (g *rewindGuard) chainSince(ctx context.Context, base, head object.Hash) ([]branch.Block, error) {
	missing, err := g.blocksSince(ctx, base, head)
	if err != nil {
		return nil, err
	}
	var blocks []branch.Block
	for id := head; missing[id].ID == id && !id.IsZero(); id = missing[id].Parent {
		b, err := g.chain.Block(ctx, id)
		if err != nil {
			return nil, err
		}
		blocks = append(blocks, b)
	}
	return blocks, nil
}

// blocksSince returns the blocks that head contains and base does not.
func (g *rewindGuard) blocksSince(ctx context.Context, base, head object.Hash) (map[object.Hash]ancestry.Block, error) {
	ours, err := g.chain.Node(ctx, base)
	if err != nil {
		return nil, err
	}
	theirs, err := g.chain.Node(ctx, head)
	if err != nil {
		return nil, err
	}
	_, missing, err := ancestry.Common(ctx, g.chain.Node, ancestry.Head{Block: ours}, ancestry.Head{Block: theirs})
	return missing, err
}

// check fails with ErrPublished if any block in dropped, the blocks that w would remove from a branch, must
// stay on that branch.
func (g *rewindGuard) check(ctx context.Context, w rewind, dropped []branch.Block) error {
	refuse := func(b branch.Block, reason, advice string) error {
		err := fmt.Errorf("cannot drop commit %s from %s: %w: %s", b.ID.Short(), w.from.Name, ErrPublished, reason)
		return hint.With(err, advice)
	}

	// Undoing a fast-forward drops blocks that were made elsewhere, and leaves them where they came from.
	own := dropped
	if w.undo || w.to.IsZero() {
		own = nil
		for _, b := range dropped {
			madeHere, err := g.isMadeHere(ctx, b)
			if err != nil {
				return err
			}
			if madeHere && (b.Branch == w.from.ID || w.to.IsZero()) {
				own = append(own, b)
			}
		}
	}

	for _, b := range own {
		exchange, err := g.findExchange(ctx, b)
		if err != nil {
			return err
		}
		if exchange != "" {
			return refuse(b, "it "+exchange, exchangeAdvice(exchange))
		}
	}
	if w.to.IsZero() {
		return nil
	}

	if !w.undo {
		var err error
		if dropped, err = g.withoutPulls(ctx, w.to, dropped); err != nil || len(dropped) == 0 {
			return err
		}
		own = dropped
	}
	block, reason, err := g.findPublished(ctx, w, dropped, own)
	if err != nil {
		return err
	}
	if reason != "" {
		return refuse(block, reason, g.revertAdvice(ctx, w, dropped, own))
	}
	if w.undo || g.change.Discards {
		return nil
	}

	block, reason, err = g.findDuplicate(ctx, w, dropped)
	if err != nil || reason == "" {
		return err
	}
	return refuse(block, reason, "use aergo reset --hard, aergo commit --amend, or "+g.revertAdvice(ctx, w, dropped, own))
}

// withoutPulls returns dropped without its oldest blocks that only merge what the new head contains. They
// hold no work, so nothing can count twice, whoever has them.
func (g *rewindGuard) withoutPulls(ctx context.Context, to object.Hash, dropped []branch.Block) ([]branch.Block, error) {
	for i, b := range slices.Backward(dropped) {
		if b.Absorbed.IsZero() || b.MergeMode != object.ModeExclude {
			return dropped[:i+1], nil
		}
		if missing, err := g.blocksSince(ctx, to, b.Absorbed); err != nil || len(missing) > 0 {
			return dropped[:i+1], err
		}
	}
	return nil, nil
}

// findPublished looks among the blocks that a rewind would drop for a block that another repository may have.
// It returns that block, and the reason to believe that it has been published. The reason is empty if there
// is no such block.
func (g *rewindGuard) findPublished(ctx context.Context, w rewind, dropped, own []branch.Block) (branch.Block, string, error) {
	if w.push {
		return dropped[0], "another repository pushed it here", nil
	}
	holders, err := g.holders(ctx)
	if err != nil {
		return branch.Block{}, "", err
	}
	for _, h := range holders {
		candidates := own
		if h.branch == publicationKey(w.from) {
			candidates = dropped
		}
		if h.local || len(candidates) == 0 {
			continue
		}
		// The blocks in candidates form a chain, so a head whose history contains any of them also contains
		// the oldest.
		oldest := candidates[len(candidates)-1]
		if has, err := merge.IsAncestor(ctx, g.chain, oldest, h.head); err != nil || has {
			return oldest, h.description + " has it", err
		}
	}
	for _, b := range own {
		madeHere, err := g.isMadeHere(ctx, b)
		if err != nil || !madeHere {
			return b, "it was made in another repository", err
		}
	}
	return branch.Block{}, "", nil
}

// findDuplicate returns a dropped block with a batch that would disappear from the rewound branch but stay
// under another head. It also returns the reason for refusing the rewind, which is empty if there is no such
// block.
func (g *rewindGuard) findDuplicate(ctx context.Context, w rewind, dropped []branch.Block) (branch.Block, string, error) {
	head, err := g.chain.Block(ctx, w.to)
	if err != nil {
		return branch.Block{}, "", err
	}
	for _, b := range dropped {
		batches, _, err := g.chain.Batches(ctx, b)
		if err != nil {
			return b, "", err
		}
		for _, batch := range batches {
			kept, err := g.hasBatch(ctx, head, batch)
			if err != nil {
				return b, "", err
			}
			if kept {
				continue
			}
			if other, err := g.findBatch(ctx, w.from.Name, batch); err != nil || other != "" {
				return b, other + " has its changes, which would count twice in a merge", err
			}
		}
	}
	return branch.Block{}, "", nil
}

// IsCommitShared reports whether the batch in the head of a branch has also reached another branch, a tag or
// another repository. The transactions of such a batch must not be signed again.
func (c *Change) IsCommitShared(ctx context.Context, b ref.Branch, batch branch.Batch) (bool, error) {
	g, err := c.newRewindGuard(ctx, "")
	if err != nil {
		return false, err
	}
	head, err := g.chain.Block(ctx, b.Head)
	if err != nil {
		return false, err
	}
	madeHere, err := g.isMadeHere(ctx, head)
	if err != nil || !madeHere {
		return true, err
	}
	other, err := g.findBatch(ctx, b.Name, batch)
	return other != "", err
}

// findBatch returns the description of a [holder] whose history contains batch, or "" if there is none. It
// ignores the local branch named by except.
func (g *rewindGuard) findBatch(ctx context.Context, except ref.Name, batch branch.Batch) (string, error) {
	holders, err := g.holders(ctx)
	if err != nil {
		return "", err
	}
	for _, h := range holders {
		if h.name == except {
			continue
		}
		if has, err := g.hasBatch(ctx, h.head, batch); err != nil || has {
			return h.description, err
		}
	}
	return "", nil
}

func (g *rewindGuard) hasBatch(ctx context.Context, head branch.Block, batch branch.Batch) (bool, error) {
	runs, err := g.chain.Verdicts(head).Runs(ctx, batch.Mark.Height, batch.ID)
	if isAbsent(err) { // a partial clone has only the headers of old heads
		return false, nil
	}
	return len(runs) > 0, err
}

// holder is a reference, such as another branch or a tag, whose history still contains the blocks that a
// rewind drops from a branch.
type holder struct {
	description string
	head        branch.Block
	local       bool     // a branch or tag of this repository
	name        ref.Name // set for a local branch
	branch      string   // set for a publication; see publicationKey
}

// holders returns the heads that may contain a block. These are the heads recorded as sent to other
// repositories, the remote-tracking branches and the tags, all as they are before the change, and the local
// branches as they will be after the change.
func (g *rewindGuard) holders(ctx context.Context) ([]holder, error) {
	if g.heads != nil {
		return g.heads, nil
	}
	r := g.repo
	remotes, remotesErr := r.Refs.AllRemoteBranches(ctx)
	published, publishedErr := r.publications()
	branches, branchesErr := r.Refs.Branches(ctx)
	tags, tagsErr := r.Refs.Tags(ctx)
	err := cmp.Or(remotesErr, publishedErr, branchesErr, tagsErr)

	add := func(id object.Hash, h holder) {
		var readErr error
		h.head, readErr = g.chain.Block(ctx, id)
		switch {
		case readErr == nil:
			g.heads = append(g.heads, h)
		case !isAbsent(readErr): // a publication may outlive its block
			err = cmp.Or(err, readErr)
		}
	}
	for _, b := range remotes {
		add(b.Head, holder{description: fmt.Sprintf("%s/%s", b.Remote, b.Name)})
	}
	for _, p := range published {
		description := "a clone, a bundle or a linked ledger"
		if p.pushing {
			description = "a repository that it was pushed to"
		}
		add(p.head, holder{description: description, branch: p.branch})
	}
	for _, e := range g.change.Branches {
		branches = slices.DeleteFunc(branches, func(b ref.Branch) bool { return b.Name == e.Old.Name })
		if !e.New.Head.IsZero() {
			branches = append(branches, e.New)
		}
	}
	for _, b := range branches {
		add(b.Head, holder{description: "branch " + string(b.Name), local: true, name: b.Name})
	}
	for _, t := range tags {
		add(t.Block, holder{description: "tag " + string(t.Name), local: true})
	}
	return g.heads, err
}

func isAbsent(err error) bool { return IsLacking(err) || errors.Is(err, store.ErrNotFound) }

// isMadeHere reports whether a block cites this repository's Directory, as it is before or after the change.
// A clone has a Directory of its own.
func (g *rewindGuard) isMadeHere(ctx context.Context, b branch.Block) (bool, error) {
	cited, err := g.repo.Directories.At(ctx, g.chain.Objects, b.Directory)
	if err != nil {
		return false, err
	}
	next := g.change.Config
	return cited.Genesis == g.repo.Config().Directory || next != nil && cited.Genesis == next.Directory, nil
}

// Phrases for error messages that describe how a block affects another ledger.
const (
	handsOverRows   = "hands over rows between ledgers"
	deliversMessage = "delivers a message from another ledger"
	sendsMessage    = "sends or settles a message to another ledger"
)

// findExchange describes how a block affects another ledger, and returns "" if it does not.
func (g *rewindGuard) findExchange(ctx context.Context, b branch.Block) (string, error) {
	if b.Parent.IsZero() {
		return "", nil
	}
	if !b.Absorbed.IsZero() {
		// A block that merges another repository's head does not itself send or deliver anything to a linked
		// ledger. It only repeats transactions that have already done so in that other repository.
		source, err := g.chain.Block(ctx, b.Absorbed)
		if err != nil {
			return "", err
		}
		madeHere, err := g.isMadeHere(ctx, source)
		if err != nil || !madeHere {
			return "", err
		}
	}
	parent, err := g.chain.Block(ctx, b.Parent)
	if err != nil {
		return "", err
	}
	return g.describeExchange(ctx, parent.State, b.State)
}

// describeExchange compares the tables that record messages and handovers in the states before and after. For
// the first table that differs, it returns a phrase that says how the other ledger is involved, such as that
// a message is sent. It returns "" if no table differs.
func (g *rewindGuard) describeExchange(ctx context.Context, before, after object.Hash) (string, error) {
	for _, t := range [...]struct{ table, description string }{
		{handover.Table, handsOverRows},
		{message.Inbox, deliversMessage},
		{message.Outbox, sendsMessage},
		{message.Sent, sendsMessage},
	} {
		differs, err := migration.RowsDiffer(ctx, t.table, state.New(g.chain.Objects, before), state.New(g.chain.Objects, after))
		if differs {
			return t.description, nil
		}
		if err != nil && !isAbsent(err) {
			return "", err
		}
	}
	return "", nil
}
