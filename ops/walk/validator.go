package walk

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/ops/plumbing"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/state"
)

// Validator checks blocks that came from another repository.
//
// A block is "own" if it and all its first-parent ancestors may be part of this repository's chains (see
// directory.Directory.Native). Such a block is executed again, and then counts as if it had been made here.
// Any other block is foreign: its transactions can enter only through a merge, which runs them again. So for
// a foreign block the Validator checks only the things that a merge relies on: hashes, links, and the
// signatures of batches.
type Validator struct {
	Ledger *branch.Ledger
	// HeadersOnly, if not nil, reports whether only the header of a block is stored. Such a block is not
	// executed.
	HeadersOnly func(object.Hash) bool
	// ByProof is set in a filtered clone, which executes only Directory blocks.
	ByProof bool

	own     map[object.Hash]bool  // cached results of IsOwn
	checked map[object.Hash]bool  // cached results of bypassesRevocation
	tips    []plumbing.DatedBlock // heads of the local branches
	heads   []plumbing.DatedBlock // current positions of the walks back along the local branches
	onChain map[object.Hash]bool  // the blocks that these walks have passed
	unread  *ref.Store            // has the branches, as long as only the main one is known; see confirm
	asked   int                   // counts the calls of onOwnChain
}

// executes reports whether the validator checks the block id by executing it again. The answer applies only
// to blocks that may join a local branch as they are, without a merge; see [Validator].
func (v *Validator) executes(id object.Hash) bool {
	return !v.ByProof && (v.HeadersOnly == nil || !v.HeadersOnly(id))
}

// NewValidator returns a Validator that reads through l. The Validator assumes that the blocks on the chains
// of this repository's branches are "own" blocks, which are allowed on its chains without a merge (see
// [Validator]). It does not check their ancestors.
func NewValidator(ctx context.Context, r *plumbing.Repository, l *branch.Ledger) (*Validator, error) {
	v := newValidator(l)
	if l.Nodes == nil {
		v.Ledger = withNodeCache(l)
	}
	var err error
	if !r.Capabilities().Persists {
		v.heads, err = r.Lower.Heads(ctx, l)
		v.tips = slices.Clone(v.heads)
		return v, err
	}
	v.unread = r.Refs
	main, err := r.Refs.Branch(ctx, plumbing.DefaultBranch)
	if err != nil {
		main, err = r.CurrentBranch(ctx)
	}
	if err != nil { // listing the branches reports any damage
		return v, v.readAllHeads(ctx)
	}
	return v, v.addHeads(ctx, main)
}

func (v *Validator) addHeads(ctx context.Context, branches ...ref.Branch) error {
	for _, b := range branches {
		head, err := v.Ledger.Block(ctx, b.Head)
		if err != nil {
			return err
		}
		at := plumbing.DatedBlock{ID: head.ID, TimeMillis: head.TimeMillis}
		v.heads, v.tips = append(v.heads, at), append(v.tips, at)
	}
	return nil
}

// readAllHeads makes v know all local branches, and not only the main one.
func (v *Validator) readAllHeads(ctx context.Context) error {
	if v.unread == nil {
		return nil
	}
	branches, err := v.unread.Branches(ctx)
	if err != nil {
		return err
	}
	v.unread = nil
	return v.addHeads(ctx, branches...)
}

// confirm runs a check of the blocks that a chain would add to the local branches. A host may have thousands
// of branches, and most chains soon meet the main one. Knowing fewer branches only checks more blocks, so a
// check is repeated with all of them only if it fails.
func (v *Validator) confirm(ctx context.Context, check func() (bool, error)) (bool, error) {
	knowsAll := v.unread == nil
	if passes, err := check(); passes && err == nil || knowsAll {
		return passes, err
	}
	if err := v.readAllHeads(ctx); err != nil {
		return false, err
	}
	clear(v.own)
	return check()
}

// NewFullValidator returns a Validator that checks every block, even if it is already on a branch of this
// repository.
func NewFullValidator(l *branch.Ledger) *Validator { return newValidator(withNodeCache(l)) }

func newValidator(l *branch.Ledger) *Validator {
	return &Validator{Ledger: l, own: map[object.Hash]bool{}, checked: map[object.Hash]bool{}, onChain: map[object.Hash]bool{}}
}

// validatorCacheBytes limits the cache of the nodes that the states and verdict trees of successive blocks
// share.
const validatorCacheBytes = 192 << 20

// withNodeCache returns a copy of l that caches tree nodes from one block to the next.
func withNodeCache(l *branch.Ledger) *branch.Ledger {
	with := *l
	with.Nodes = state.NewCache(l.Objects, validatorCacheBytes)
	return &with
}

// maxAskedOfMain is the number of blocks after which listing the branches may be cheaper than a longer walk.
const maxAskedOfMain = 64

// onOwnChain reports whether b is on the chain of one of the known branches. It walks the chains back as far
// as the time of b.
func (v *Validator) onOwnChain(ctx context.Context, b branch.Block) (bool, error) {
	v.asked++
	if v.asked > maxAskedOfMain {
		if err := v.readAllHeads(ctx); err != nil {
			return false, err
		}
	}
	if v.onChain[b.ID] || slices.ContainsFunc(v.heads, func(t plumbing.DatedBlock) bool { return t.ID == b.ID }) {
		return true, nil
	}
	left := v.heads[:0]
heads:
	for _, at := range v.heads {
		for at.TimeMillis >= b.TimeMillis {
			// If the walk back from another head has already reached this block, end this walk here.
			if v.onChain[at.ID] {
				continue heads
			}
			v.onChain[at.ID] = true
			block, err := v.Ledger.Block(ctx, at.ID)
			if err != nil {
				return false, err
			}
			if block.Parent.IsZero() {
				continue heads
			}
			next, err := v.Ledger.Block(ctx, block.Parent)
			if err != nil {
				return false, err
			}
			at = plumbing.DatedBlock{ID: next.ID, TimeMillis: next.TimeMillis}
		}
		left = append(left, at)
	}
	v.heads = left
	return v.onChain[b.ID], nil
}

// IsOwn reports whether b and all its first-parent ancestors may become part of this repository's branches as
// they are, without a merge; see [Validator].
func (v *Validator) IsOwn(ctx context.Context, b branch.Block) (bool, error) {
	if cited, err := v.Ledger.DirectoryAt(ctx, b.Directory); err != nil || !v.Ledger.Directory.Native(cited, b.Header) {
		return false, err
	}
	return v.confirm(ctx, func() (bool, error) { return v.hasOwnChain(ctx, b) })
}

func (v *Validator) hasOwnChain(ctx context.Context, b branch.Block) (bool, error) {
	var path []object.Hash
	var verdict bool
	for {
		if known, ok := v.own[b.ID]; ok {
			verdict = known
			break
		}
		path = append(path, b.ID)
		cited, err := v.Ledger.DirectoryAt(ctx, b.Directory)
		if err != nil {
			return false, err
		}
		verdict = v.Ledger.Directory.Native(cited, b.Header)
		if !verdict || b.Parent.IsZero() {
			break
		}
		done, err := v.onOwnChain(ctx, b)
		if err != nil {
			return false, err
		}
		if done {
			break
		}
		if b, err = v.Ledger.Block(ctx, b.Parent); err != nil {
			return false, err
		}
	}
	for _, id := range path {
		v.own[id] = verdict
	}
	return verdict, nil
}

// CanBeHead reports whether a branch may be moved to b, or begin there. b must not be a foreign block (see
// [Validator]). Also, none of the blocks that this would add to the local branches may be sealed by a writer
// who has since lost the right to seal. Such a block could have been made after the right was revoked, so its
// transactions must enter through a merge. The same holds for a clone's block that applies the transactions
// of a revoked key or of a demoted administrator, and for a block that cites a lost part of the Directory.
func (v *Validator) CanBeHead(ctx context.Context, b branch.Block, now func() uint64) (bool, error) {
	if own, err := v.IsOwn(ctx, b); err != nil || !own {
		return false, err
	}
	return v.confirm(ctx, func() (bool, error) { return v.mayAddChain(ctx, b, now) })
}

func (v *Validator) mayAddChain(ctx context.Context, b branch.Block, now func() uint64) (bool, error) {
	for {
		if held, err := v.onOwnChain(ctx, b); err != nil || held {
			return held, err
		}

		cited, err := v.Ledger.DirectoryAt(ctx, b.Directory)
		if err != nil || v.Ledger.Directory.Outlived(cited, b.Header, now) {
			return false, err
		}
		isLost, err := v.isLost(ctx, cited)
		if err != nil {
			return false, err
		}
		if isLost {
			return false, nil
		}
		if bypasses, err := v.bypassesRevocation(ctx, b, cited); err != nil || bypasses {
			return false, err
		}
		if b.Parent.IsZero() {
			return true, nil
		}
		if b, err = v.Ledger.Block(ctx, b.Parent); err != nil {
			return false, err
		}
	}
}

// isLost reports whether cited is a version of this repository's Directory that the present one does not
// follow, as after a restore from a backup. No valid block could be made on top of one that cites it. A
// network's node is exempt, since its Directory is the final one, and accepted blocks cite later ones.
func (v *Validator) isLost(ctx context.Context, cited *directory.Directory) (bool, error) {
	own := v.Ledger.Directory
	if cited.Genesis != own.Genesis || own.Network() != nil {
		return false, nil
	}
	follows, err := own.Follows(ctx, v.Ledger.Objects, cited)
	return !follows, err
}

// ClassifiedBlock is a block together with a Validator's finding: the block is either own (it may be in a
// branch of this repository) or foreign (a branch can take its transactions only by a merge).
type ClassifiedBlock struct {
	branch.Block
	Body   *object.Body
	Own    bool
	Origin *directory.Directory // the Directory of a foreign block; nil for an own block
}

// Classify reads a block and determines whether the rules of [Validator] count it as the repository's own
// block or as a foreign block. It fails for a foreign block whose producer may not sign it according to the
// block's Directory.
func (v *Validator) Classify(ctx context.Context, id object.Hash) (out ClassifiedBlock, err error) {
	if out.Block, err = v.Ledger.Block(ctx, id); err != nil {
		return out, err
	}
	out.Body = (&object.Body{})
	if out.Branch.IsZero() || v.HeadersOnly == nil || !v.HeadersOnly(id) {
		out.Body, err = v.Ledger.Body(ctx, out.Block)
	}
	if err != nil || out.Branch.IsZero() {
		return out, err
	}
	if out.Own, err = v.IsOwn(ctx, out.Block); err != nil || out.Own {
		return out, err
	}
	if out.Origin, err = v.checkProducer(ctx, out.Block); err != nil {
		return out, fmt.Errorf("block %s at height %d: %w", id.Short(), out.Height, err)
	}
	return out, nil
}

// Check validates a block that [Validator.Classify] has returned. It may be called concurrently.
func (v *Validator) Check(ctx context.Context, b ClassifiedBlock) error {
	switch {
	case b.Branch.IsZero() && b.Parent.IsZero(): // the first block of a Directory, which names its owner
		return v.checkGenesis(ctx, b.ID)
	case b.Own && v.executes(b.ID), b.Branch.IsZero():
		err := v.Ledger.Validate(ctx, b.Block)
		if err == nil || !v.Ledger.IsVouchedFor(ctx, b.Block) || ctx.Err() != nil {
			return err
		}
	}
	if err := v.checkForeign(ctx, b); err != nil {
		return fmt.Errorf("block %s at height %d: %w", b.ID.Short(), b.Height, err)
	}
	return nil
}

// checkGenesis checks the first block of a Directory.
func (v *Validator) checkGenesis(ctx context.Context, id object.Hash) error {
	_, err := directory.Load(ctx, v.Ledger.Objects, id)
	if errors.Is(err, directory.ErrInvalid) || errors.Is(err, key.ErrBadSignature) {
		err = fmt.Errorf("genesis %s: %w: %w", id.Short(), branch.FaultGenesis, err)
	}
	return err
}

// checkForeign checks a block without executing it. It checks only the properties on which a merge of the
// block relies.
func (v *Validator) checkForeign(ctx context.Context, b ClassifiedBlock) error {
	if err := branch.CheckExtensions(b.Block); err != nil {
		return err
	}
	if err := branch.CheckAccess(b.Block); err != nil {
		return err
	}
	if !b.Parent.IsZero() {
		parent, err := v.Ledger.Block(ctx, b.Parent)
		if err != nil {
			return err
		}
		if err := branch.CheckFollows(b.Block, parent); err != nil {
			return err
		}
	}
	if !b.Absorbed.IsZero() {
		absorbed, err := v.Ledger.Block(ctx, b.Absorbed)
		if err != nil {
			return err
		}
		if b.TimeMillis <= absorbed.TimeMillis {
			return fmt.Errorf("%w: its time is not later than that of the block that it merges", branch.FaultAbsorbedTime)
		}
		if err := branch.CheckEdition(b.Block, absorbed); err != nil {
			return err
		}
	}
	if err := v.checkBatches(ctx, b.Body); err != nil || v.HeadersOnly != nil && v.HeadersOnly(b.ID) {
		return err
	}

	cited, err := v.Ledger.DirectoryAt(ctx, b.Directory)
	if err != nil {
		return err
	}
	return v.Ledger.ProtectionChecker().CheckBlock(ctx, b.Block, cited)
}

// checkProducer returns the Directory of a foreign block, whose transactions this repository can take only by
// a merge. It checks that this Directory lets the block's producer seal the block.
func (v *Validator) checkProducer(ctx context.Context, b branch.Block) (*directory.Directory, error) {
	d, err := v.Ledger.DirectoryAt(ctx, b.Directory)
	if err != nil {
		return nil, err
	}
	if d.Lineage != v.Ledger.Directory.Lineage || b.Lineage != d.Lineage {
		return nil, fmt.Errorf("%w: %w: its Directory has lineage %s", branch.FaultLineage, branch.ErrForeign, d.Lineage.Short())
	}
	if !d.Sealed(b.Header) {
		return nil, fmt.Errorf("%w: producer %x is not a delegate in its Directory", branch.FaultProducer, b.Producer.Key[:4])
	}
	return d, nil
}

// checkBatches checks the batches of a foreign block, which is a block whose transactions can enter a local
// branch only through a merge.
func (v *Validator) checkBatches(ctx context.Context, body *object.Body) error {
	ids := make([]object.Hash, len(body.Entries))
	for i := range body.Entries {
		ids[i] = body.Entries[i].Batch
	}
	batches, err := v.Ledger.CheckBatches(ctx, ids)
	if err != nil {
		return err
	}
	for i := range body.Entries {
		for _, run := range body.Entries[i].Runs {
			if run.First+run.Count > batches[i].Count {
				return fmt.Errorf("%w: batch %s has no transaction %d", branch.FaultNoTransaction, ids[i].Short(), run.First+run.Count-1)
			}
		}
	}
	return nil
}
