package erase

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/internal/hint"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// A recommit makes a clone's unpushed work again after an erasure. A block or a batch is stale if every
// repository with the erasure refuses it. Each stale block is made again in its place, on the erased state,
// so branches keep their shape, and the next merge finds the same conflicts as before.
//
// Merges recognize a transaction by its batch, and nothing may count twice. So a batch is signed again only
// if it is stale, and only in the clone where it was first committed. Other clones set it aside on a branch.
type recommit struct {
	change     *plumbing.Change
	ledger     *branch.Ledger // reads the erased history
	writer     store.Writer
	redactions []*redaction
	abandoned  *erasure.Set // tags that are in effect here, and that the origin refuses
	from       Sender
	heads      []branch.Block       // the stored heads of the sender
	shared     map[object.Hash]bool // their history

	stale     map[object.Hash]bool
	hasStale  bool
	hasClones bool                   // a stale block was made in a clone of this repository
	authors   map[object.Hash]string // for each batch that was first committed here, the identity that signs it

	on         ref.Branch                   // the branch that is being made again
	replaced   map[object.Hash]branch.Block // the new block for each stale one
	batches    map[object.Hash]branch.Batch // the new batch for each stale one
	isUsed     map[object.Hash]bool         // the batches that are committed or postponed, and so are never signed again
	postponed  map[object.Hash][]postponed  // the commits that the new block for each stale one still lacks
	finished   map[object.Hash]branch.Block // the results of remakeHead that have them
	leftOut    []branch.Batch               // stale batches of other clones that are not set aside yet
	hasGaps    bool                         // some batch has been left out
	isOnOrigin bool                         // some work has been put on newer commits of the origin
	notes      []string
}

func newRecommit(ctx context.Context, c *plumbing.Change, erased *erasure.Set, redactions []*redaction, from Sender) (*recommit, error) {
	x := &recommit{
		change: c, redactions: redactions, from: from, shared: map[object.Hash]bool{}, stale: map[object.Hash]bool{},
		authors: map[object.Hash]string{}, replaced: map[object.Hash]branch.Block{}, batches: map[object.Hash]branch.Batch{},
		isUsed: map[object.Hash]bool{}, postponed: map[object.Hash][]postponed{}, finished: map[object.Hash]branch.Block{},
	}
	x.readBy(erased)

	stored, err := walk.SelectStored(ctx, c.Writer, from.Heads)
	if err != nil {
		return nil, err
	}
	for _, id := range stored {
		head, err := x.ledger.Block(ctx, id)
		if err != nil {
			return nil, err
		}
		x.heads = append(x.heads, head)
	}
	ids, err := walk.Ancestors(ctx, x.ledger.Chain, stored)
	for _, id := range ids {
		x.shared[id] = true
	}
	return x, err
}

// readBy makes x read the history as the given erasures leave it.
func (x *recommit) readBy(erased *erasure.Set) {
	c := x.change
	x.ledger, x.writer = View(c.Repo, c.Repo.WithoutIndexes(c.Ledger), c.Writer, erased)
}

func (x *recommit) notef(format string, args ...any) {
	x.notes = append(x.notes, fmt.Sprintf(format, args...))
}

// ownTrailer ends the message of a pick that takes the place of one of this clone's commits.
const ownTrailer = "\n\nCommitted again by its own clone."

// isFirstCommit reports whether an entry commits a new batch, rather than picks one that was committed
// elsewhere. The author's key cannot tell, since one person may have two clones.
func (x *recommit) isFirstCommit(ctx context.Context, body *object.Body, entry object.Entry, batch branch.Batch) bool {
	if entry.Order == 0 {
		return true
	}
	order, err := x.ledger.Order(ctx, body.Orders[entry.Order-1])
	if err != nil || order.Kind != object.OrderPick {
		return false
	}
	isOfDecision := len(body.Orders) > 1
	return isOfDecision || order.TimeMillis == batch.TimeMillis || strings.HasSuffix(order.Message, ownTrailer)
}

// noteAuthor records who signs a batch again that the local block b has committed, if their key is here.
func (x *recommit) noteAuthor(ctx context.Context, b branch.Block, batch branch.Batch) {
	for _, name := range [...]string{"", batch.Author.Name, b.Producer.Name} {
		if _, s, err := edit.Signers(ctx, x.change.Repo, x.ledger, name); err == nil && s.Identity.Key == batch.Author.Key {
			x.authors[batch.ID] = name
			return
		}
	}
	if batch.Author.Key == b.Producer.Key || batch.Author.Name == b.Producer.Name { // the clone's owner has a new key
		x.authors[batch.ID] = ""
	}
}

const hintRedo = "note the changes that aergo log -p shows, drop them with aergo reset --hard REV, pull, and make them again"

// moveRefs moves the branches and tags off the stale blocks, and forgets the remotes' branches that have any.
func (x *recommit) moveRefs(ctx context.Context) error {
	refs := x.change.Repo.Refs
	branches, branchesErr := refs.Branches(ctx)
	tags, tagsErr := refs.Tags(ctx)
	tracked, trackedErr := refs.AllRemoteBranches(ctx)
	if err := errors.Join(branchesErr, tagsErr, trackedErr); err != nil {
		return err
	}

	for _, b := range branches {
		if err := x.moveBranch(ctx, b); err != nil {
			return hint.With(fmt.Errorf("cannot commit the unpushed work of %s again: %w", b.Name, err),
				hintRedo)
		}
	}
	for _, t := range tags {
		if err := x.moveTag(ctx, t); err != nil {
			return fmt.Errorf("tag %s: %w", t.Name, err)
		}
	}
	for _, b := range tracked {
		if x.stale[b.Head] {
			x.change.SetRemote(b, ref.RemoteBranch{})
			x.notef("removed %s/%s, which had erased values; fetch it again if it still exists", b.Remote, b.Name)
		}
	}
	return nil
}

func (x *recommit) moveBranch(ctx context.Context, b ref.Branch) error {
	x.on = b
	if !x.stale[b.Head] {
		return nil
	}
	head, err := x.remakeHead(ctx, b.Head)
	if err != nil {
		return err
	}
	root, err := x.remake(ctx, b.Root)
	if err != nil {
		return err
	}
	moved := b
	moved.Head, moved.Root = head.ID, root.ID
	if err := x.restoreLogic(ctx, b, &moved, head); err != nil {
		return err
	}
	x.change.SetBranch(b, moved)
	x.notef("committed the unpushed work of %s again: %s is now %s", b.Name, b.Head.Short(), moved.Head.Short())
	return x.setAsideLeftOut(ctx, head)
}

// restoreLogic founds a branch anew at head, if the block that gave it its merge logic was stale.
func (x *recommit) restoreLogic(ctx context.Context, old ref.Branch, moved *ref.Branch, head branch.Block) error {
	before, err := x.ledger.Block(ctx, old.Head)
	if err != nil {
		return err
	}
	if keeps, err := x.ledger.KeepsMergeLogic(ctx, old, before, head); err != nil || keeps {
		return err
	}
	logic, err := x.ledger.MergeLogicOf(ctx, before, old)
	if err != nil {
		return err
	}
	sealer, err := x.change.Repo.Sealer(ctx, x.ledger)
	if err != nil {
		return err
	}
	record := branch.FoundingRecord{Name: string(old.Name), Nonce: old.Nonce, Logic: *logic}
	founded, err := x.ledger.FoundBranch(ctx, x.writer, head, record, x.change.Repo.Now(), sealer)
	if err != nil {
		return err
	}
	moved.ID, moved.Root, moved.Head = founded.Branch, head.ID, founded.ID
	return nil
}

func (x *recommit) moveTag(ctx context.Context, t ref.Tag) error {
	if !x.stale[t.Block] {
		return nil
	}
	b, err := x.remakeHead(ctx, t.Block)
	if err != nil {
		return err
	}
	moved := ref.Tag{Name: t.Name, Block: b.ID}
	if !t.Object.IsZero() {
		old, err := plumbing.ReadErasure(ctx, x.writer, t.Object)
		if err != nil {
			return err
		}
		_, signer, err := edit.Signers(ctx, x.change.Repo, x.ledger, "")
		if err != nil {
			return err
		}
		old.Block, old.Tagger = b.ID, signer.Identity
		if moved.Object, err = putTag(x.writer, old.Tag, signer); err != nil {
			return err
		}
	}
	x.change.SetTag(t, moved)
	x.notef("moved the unpushed tag %s to %s", t.Name, b.ID.Short())
	return x.setAsideLeftOut(ctx, b)
}

// setAsideLeftOut commits the batches that were left out on a new branch, in case no other clone has them.
func (x *recommit) setAsideLeftOut(ctx context.Context, head branch.Block) error {
	if len(x.leftOut) == 0 {
		return nil
	}
	for _, old := range x.leftOut {
		batch, err := x.signAgain(ctx, old, head)
		if err != nil {
			return err
		}
		x.authors[batch.ID] = ""
		if head, _, err = x.commit(ctx, head, batch, []object.Run{{Count: batch.Count}}); err != nil {
			return err
		}
		x.notef("left out the unpushed commit %q by %s, whose own clone will bring it", old.Message, old.Author.Name)
	}
	x.leftOut = nil
	x.notef("branch %s has a copy; merge it only if that clone is lost, or its changes count twice", x.setAside(head))
	return nil
}

// setAside makes a branch that keeps a block, and returns its name.
func (x *recommit) setAside(head branch.Block) ref.Name {
	b := ref.Branch{Name: ref.Name("left-out-" + head.ID.Short()), Root: head.ID, Head: head.ID, Nonce: x.change.Repo.Now()}
	b.ID = object.BranchID(x.ledger.Directory.Genesis, b.Root, string(b.Name), b.Nonce)
	if !slices.ContainsFunc(x.change.Branches, func(e plumbing.RefEdit[ref.Branch]) bool { return e.New.Name == b.Name }) {
		x.change.SetBranch(ref.Branch{}, b)
	}
	return b.Name
}
