package branch

import (
	"context"
	"fmt"
	"slices"

	"aergo/consensus/directory"
	"aergo/internal/hint"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/table/execution"
)

// The Directory, which holds identities and permissions, is a chain of blocks like a branch, with these
// differences:
//
//   - Its blocks have a zero branch ID. Each names its own parent as its Directory, so a block is subject to
//     the permissions that held before it.
//   - Its blocks contain no orders. Their batches are scoped to the Directory's genesis and signed by
//     administrators or, in a network, by members who change only their own rows.
//   - The resulting state must pass directory.Check.

// MaxDirectoryTransactions is the maximum number of transactions in a block of the Directory. Every clone
// reads all of these blocks, so they must stay small.
const MaxDirectoryTransactions = 1024

// checkDirectoryHeader is checkProducer for a block of a Directory.
func (l *Ledger) checkDirectoryHeader(ctx context.Context, p *preparedBlock) error {
	if p.Parent.IsZero() || p.Directory != p.Parent || p.MergeMode != object.ModeExclude ||
		slices.ContainsFunc(p.Extensions, isBranchOnly) {
		return fmt.Errorf("%w: it belongs to neither a branch nor a Directory", FaultDirectoryForm)
	}
	var err error
	if p.cited, err = l.DirectoryAt(ctx, p.Parent); err != nil {
		return err
	}
	switch {
	case p.cited.Lineage != p.Lineage:
		return fmt.Errorf("%w: %w: its Directory has lineage %s", FaultLineage, ErrForeign, p.cited.Lineage.Short())
	case !p.cited.Produces(p.Producer.Key, p.TimeMillis):
		return fmt.Errorf("%w: producer %x is not the Directory's delegate", FaultDirectoryProducer, p.Producer.Key[:4])
	case p.Header.Delegates != directory.Delegates(p.Producer):
		return fmt.Errorf("%w: its list of delegates does not match its producer", FaultDelegates)
	}
	return l.checkFollowed(ctx, p)
}

// checkFollowed checks the absorbed head (the second parent) of a Directory block, if any. Only a clone's
// Directory may have one: a block of its upstream Directory, whose names and limits then apply.
func (l *Ledger) checkFollowed(ctx context.Context, p *preparedBlock) error {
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
	return fmt.Errorf("%w: a block of a Directory can only merge the Directory that it was cloned from",
		FaultDirectoryForm)
}

// FollowDirectory seals an empty block on top of head, the newest block of this repository's Directory. The
// new block records source, a block of the upstream repository's Directory, as merged. The ledger's edition
// must allow such blocks, and the repository must not be run by a network.
func (l *Ledger) FollowDirectory(ctx context.Context, w store.Writer, head, source Block, now uint64, owner Signer) (Block, error) {
	x := l.NewExecutor(w, NextBlock{Parent: &head, Absorbed: &source, Now: now})
	return l.Seal(ctx, w, Draft{Run: x, next: l.Directory.Owner}, owner)
}

// isBranchOnly reports whether the header extension e is forbidden in a Directory block. A Directory block
// may have only two extensions: its edition and, if it removes a grant or a setting, the opaque extension
// (see object.ExtensionOpaque).
func isBranchOnly(e object.Extension) bool {
	return e.ID != object.ExtensionEdition && e.ID != object.ExtensionOpaque
}

// checkDirectory checks the body of a Directory block and the state after it.
func (p *preparedBlock) checkDirectory(ctx context.Context, after state.Tree) error {
	n := p.body.Transactions()
	if n > MaxDirectoryTransactions {
		return hint.With(fmt.Errorf("%w: a block of a Directory has %d transactions, and the limit is %d",
			FaultDirectorySize, n, MaxDirectoryTransactions), "change fewer users or permissions at a time")
	}
	if err := checkNoneExcluded(p.body.Entries); err != nil {
		return err
	}
	next, err := nextDelegate(ctx, p.cited, p.edition, p.TimeMillis, after, p.Producer)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	if p.NextDelegates != directory.Delegates(next) {
		return fmt.Errorf("%w: its next delegates do not match the Directory", FaultNextDelegates)
	}
	return nil
}

// checkNoneExcluded fails if a Directory block excludes a transaction. The signer of a transaction relies on
// the permissions that the transaction sets. So the transaction must either take effect, or stay out of the
// block and be signed again.
func checkNoneExcluded(entries []object.Entry) error {
	for _, e := range entries {
		if len(e.Excluded) > 0 {
			x := &e.Excluded[0]
			return fmt.Errorf("%w: change %d of batch %s conflicts with a change made in the meantime: %s",
				FaultDirectoryConflict, x.Index, e.Batch.Short(), x.Reason)
		}
	}
	return nil
}

// nextDelegate validates the state of a new Directory block on top of d, and returns the identity that the
// block's header must name as the next delegate. The argument after is that state, and edition and atMillis
// are the block's edition and time. The result is the owner according to the new state. If a network runs the
// repository, the result is the argument producer instead, since consensus then picks the next producer.
func nextDelegate(
	ctx context.Context, d *directory.Directory, edition, atMillis uint64, after state.Tree, producer object.Identity,
) (object.Identity, error) {
	view, err := d.ViewAfter(ctx, after)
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
	if err := d.CheckSettings(atMillis, &view); err != nil {
		return object.Identity{}, FaultDirectoryRule.Of(err)
	}
	if view.Network() != nil {
		return producer, nil
	}
	return view.Owner(d.Founder), nil
}

// scope returns the value that the field Scope has in a batch that may enter only the chain of block p. That
// value is the ID of p's branch or, for a Directory block, the hash of the Directory's first block.
func (p *preparedBlock) scope() object.Hash {
	if p.Branch.IsZero() {
		return p.cited.Genesis
	}
	return p.Branch
}

// checkDirectoryAuthor checks that the author of batch may change the Directory d at time atMillis. An
// administrator may change everything; in a network, a member with read permission may change their own rows.
// It suffices to check the rows that the transactions declare, since execution can access no other rows. c
// holds the batch's chunks.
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
		return hint.With(fmt.Errorf("%w: its author may not change the Directory", FaultDirectoryAuthor),
			"only administrators can change users and permissions; ask one of them (aergo directory show lists them)")
	}
	if batch.Count > MaxDirectoryTransactions {
		return fmt.Errorf("%w: it has %d transactions, and the limit is %d", FaultDirectorySize, batch.Count, MaxDirectoryTransactions)
	}

	return c.Transactions(ctx, batch, 0, batch.Count, WithNames(l.Runtime, func(index uint64, tx *object.Transaction, dict any) error {
		own := true
		l.Runtime.Declare(tx, dict, nil, func(a execution.Access) {
			own = own && (isOwn(a.Key) || readsSchema(&a))
		})
		if !own {
			return hint.With(fmt.Errorf("%w: transaction %d changes entries that do not belong to %s",
				FaultDirectoryAuthor, index, d.Holder(author, atMillis).Name),
				"only administrators can change other users' entries; ask one of them (aergo directory show lists them)")
		}
		return nil
	}))
}

// readsSchema reports whether the access a is a read of a table's schema. Every transaction declares such a
// read, even in the Directory, which has no schemas.
func readsSchema(a *execution.Access) bool {
	kind, _, _, err := rowkey.Split(a.Key)
	return err == nil && kind == rowkey.KindSchema && a.Mode == execution.Read
}

// CommitDirectory is Commit for the Directory, whose head is c.Head. The error wraps directory.ErrInvalid if
// the transactions would make the Directory invalid.
func (l *Ledger) CommitDirectory(ctx context.Context, w store.Writer, p *PendingBatch, c CommitRequest) (Block, Batch, error) {
	if p.Count() > MaxDirectoryTransactions {
		return Block{}, Batch{}, hint.With(fmt.Errorf("directory: %w: %d changes at once, and the limit is %d",
			FaultDirectorySize, p.Count(), MaxDirectoryTransactions),
			"change fewer users or permissions at a time")
	}
	x, err := l.runPending(ctx, p.atTime(c.Now), c.Head, w, c.Author.Identity)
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
	x.setBatchID(batch, 0)
	block, err := l.Seal(ctx, w, Draft{Run: x, next: next}, c.Sealer)
	return block, batch, err
}

// lineageOf returns the lineage of b. The very first block of a repository stores no lineage, because its own
// ID is the lineage.
func lineageOf(b Block) object.Hash {
	if b.Lineage.IsZero() {
		return b.ID
	}
	return b.Lineage
}
