package branch

import (
	"context"
	"fmt"
	"slices"

	"aergo/consensus/directory"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/table/execution"
)

// The blocks of a Directory differ from other blocks as follows. They have no
// branch id, and cite their parent: the rights before a block judge it. They take batches by the Directory's
// administrators, scoped to it by its genesis, and no orders; in a network, also those by which others write
// rows of their own. What they lead to must pass the Directory's contract (directory.Check).

// MaxDirectoryTransactions is how many transactions one block of a Directory takes: they stay
// small, since everybody reads all of them.
const MaxDirectoryTransactions = 1024

// checkDirectoryHeader is checkProducer for a block of a Directory.
func (l *Ledger) checkDirectoryHeader(ctx context.Context, p *prepared) error {
	if p.Parent.IsZero() || p.Directory != p.Parent || p.MergeMode != object.ModeExclude || slices.ContainsFunc(p.Extensions, isOfBranches) {
		return fmt.Errorf("%w: it has no branch, and is no block of a Directory", FaultDirectoryForm)
	}
	var err error
	if p.cited, err = l.DirectoryAt(ctx, p.Parent); err != nil {
		return err
	}
	switch {
	case p.cited.Lineage != p.Lineage:
		return fmt.Errorf("%w: %w: its Directory is of lineage %s", FaultLineage, ErrForeign, p.cited.Lineage.Short())
	case !p.cited.Produces(p.Producer.Key, p.TimeMillis):
		return fmt.Errorf("%w: producer %x is not the Directory's delegate", FaultDirectoryProducer, p.Producer.Key[:4])
	case p.Header.Delegates != directory.Delegates(p.Producer):
		return fmt.Errorf("%w: its delegates are not its producer", FaultDelegates)
	}
	return l.checkFollowed(ctx, p)
}

// checkFollowed checks what a block of a Directory absorbs: nothing, or a block of the Directory that a clone
// was forked from, whose names and limits hold from then on.
func (l *Ledger) checkFollowed(ctx context.Context, p *prepared) error {
	if p.Absorbed.IsZero() {
		return nil
	}
	edition, err := EditionOf(p.Block)
	if err != nil {
		return err
	}
	if editions.Of(edition).FollowsUpstream && p.cited.Upstream != nil {
		source, err := l.DirectoryAt(ctx, p.Absorbed)
		if err != nil || p.cited.MayFollow(source) {
			return err
		}
	}
	return fmt.Errorf("%w: it absorbs what no block of a Directory does: only a clone's follows the one that it came from", FaultDirectoryForm)
}

// FollowDirectory seals an empty block of the Directory, whose head is given, that absorbs a block of the
// upstream Directory. The ledger is of an edition that has such blocks, and its owner runs it alone.
func (l *Ledger) FollowDirectory(ctx context.Context, w store.Writer, head, source Block, now uint64, owner Signer) (Block, error) {
	x := l.NewExecutor(w, Next{Parent: &head, Absorbed: &source, Now: now})
	return l.Seal(ctx, w, Draft{Run: x, next: l.Directory.Owner}, owner)
}

// isOfBranches says whether only blocks of branches have an extension. One of a Directory names its edition,
// and is opaque if it takes a grant or a setting away.
func isOfBranches(e object.Extension) bool {
	return e.ID != object.ExtensionEdition && e.ID != object.ExtensionOpaque
}

// checkDirectory checks what a block of a Directory leads to.
func (p *prepared) checkDirectory(ctx context.Context, after state.Tree) error {
	if n := p.body.Transactions(); n > MaxDirectoryTransactions {
		return fmt.Errorf("%w: a block of a Directory with %d transactions, at most %d", FaultDirectorySize, n, MaxDirectoryTransactions)
	}
	if err := checkNoneExcluded(p.body.Entries); err != nil {
		return err
	}
	next, err := nextDelegate(ctx, p.cited, p.edition, p.TimeMillis, after, p.Producer)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	if p.NextDelegates != directory.Delegates(next) {
		return fmt.Errorf("%w: its next delegates are not who the Directory says", FaultNextDelegates)
	}
	return nil
}

// checkNoneExcluded refuses a block of a Directory that leaves a change out. Its signer relies on the rights
// that it sets: so either it takes effect, or no block decides it and it can be signed again.
func checkNoneExcluded(entries []object.Entry) error {
	for _, e := range entries {
		if len(e.Excluded) > 0 {
			x := &e.Excluded[0]
			return fmt.Errorf("%w: change %d of batch %s contradicts what was changed meanwhile: %s", FaultDirectoryConflict, x.Index, e.Batch.Short(), x.Reason)
		}
	}
	return nil
}

// nextDelegate checks the state that a block of an edition and a time on top of d leads to, and returns whom
// its header names as the next delegate: the owner by then, or the block's producer if a network runs the
// repository. In a network, the Directory does not say who makes the next block.
func nextDelegate(ctx context.Context, d *directory.Directory, edition, atMillis uint64, after state.Tree, producer object.Identity) (object.Identity, error) {
	view, err := directory.ReadView(ctx, after)
	if err != nil {
		return object.Identity{}, FaultDirectoryRows.Of(err)
	}
	if err := directory.Check(d.Founder.Key, &d.View, &view, d.Height+1); err != nil {
		return object.Identity{}, FaultDirectoryRule.Of(err)
	}
	if err := d.CheckEdition(edition, &view); err != nil {
		return object.Identity{}, FaultDirectoryRule.Of(err)
	}
	if err := d.CheckAmendments(edition, atMillis, &view); err != nil {
		return object.Identity{}, FaultDirectoryRule.Of(err)
	}
	if view.Network() != nil {
		return producer, nil
	}
	return view.Owner(d.Founder), nil
}

// place returns what a batch that is scoped to where a block belongs names: the branch's id,
// or the genesis of the Directory.
func (p *prepared) place() object.Hash {
	if p.Branch.IsZero() {
		return p.cited.Genesis
	}
	return p.Branch
}

// checkDirectoryAuthor checks that the author of a batch may change the Directory d in a block of time
// atMillis: an administrator all of it; in a network, anybody whom it knows and who may read, their own rows.
// What a transaction touches it declares, and running it confines it to that. c holds the batch's chunks.
func (l *Ledger) checkDirectoryAuthor(ctx context.Context, c Chain, d *directory.Directory, batch Batch, atMillis uint64) error {
	author := batch.Author.Key
	if batch.Scope != d.Genesis {
		return fmt.Errorf("%w: it is not scoped to the Directory", FaultDirectoryScope)
	}
	if d.Permission(author, directory.AnyBranch, atMillis) >= directory.Admin {
		return nil
	}
	isOwn := d.WritesOwn(author, atMillis)
	if isOwn == nil {
		return fmt.Errorf("%w: its author may not change the Directory", FaultDirectoryAuthor)
	}
	if batch.Count > MaxDirectoryTransactions {
		return fmt.Errorf("%w: it has %d transactions, at most %d", FaultDirectorySize, batch.Count, MaxDirectoryTransactions)
	}

	return c.Transactions(ctx, batch, 0, batch.Count, WithNames(l.Runtime, func(index uint64, tx *object.Transaction, dict any) error {
		own := true
		l.Runtime.Declare(tx, dict, nil, func(a execution.Access) {
			own = own && (isOwn(a.Key) || readsSchema(&a))
		})
		if !own {
			return fmt.Errorf("%w: transaction %d touches what is not %s's own", FaultDirectoryAuthor, index, d.Holder(author, atMillis).Name)
		}
		return nil
	}))
}

// readsSchema says whether an access is to a table's schema, which every transaction reads and a
// Directory does not have.
func readsSchema(a *execution.Access) bool {
	kind, _, _, err := rowkey.Split(a.Key)
	return err == nil && kind == rowkey.KindSchema && a.Mode == execution.Read
}

// CommitDirectory signs everything pending as one batch, and seals one block of the Directory
// with it. The commitment's head is the Directory's. The error wraps directory.ErrInvalid if
// the Directory may not become what the transactions make of it.
func (l *Ledger) CommitDirectory(ctx context.Context, w store.Writer, p *Pending, c Commitment) (Block, Batch, error) {
	if p.Count() > MaxDirectoryTransactions {
		return Block{}, Batch{}, fmt.Errorf("directory: %w: %d changes at once, at most %d", FaultDirectorySize, p.Count(), MaxDirectoryTransactions)
	}
	x, err := l.runPending(ctx, p.at(c.Now), c.Head, w, c.Author.Identity)
	if err != nil {
		return Block{}, Batch{}, err
	}
	next, err := nextDelegate(ctx, l.Directory, l.Edition, x.next.TimeMillis(), x.State(), c.Sealer.Identity)
	if err != nil {
		return Block{}, Batch{}, err
	}
	batch, err := l.SignDirectory(w, p, c)
	if err != nil {
		return Block{}, Batch{}, err
	}
	if err := l.checkDirectoryAuthor(ctx, Chain{Objects: w}, l.Directory, batch, x.next.TimeMillis()); err != nil {
		return Block{}, Batch{}, err
	}
	x.name(batch, 0)
	block, err := l.Seal(ctx, w, Draft{Run: x, next: next}, c.Sealer)
	return block, batch, err
}

// lineageOf returns the lineage of a block: the first genesis of a lineage names none.
func lineageOf(b Block) object.Hash {
	if b.Lineage.IsZero() {
		return b.ID
	}
	return b.Lineage
}
