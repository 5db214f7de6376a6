package walk

import (
	"context"

	"aergo/branch"
	"aergo/branch/ancestry"
	"aergo/consensus/directory"
	"aergo/repo/object"
)

// CanFollow is like [Validator.CanBeHead] for a head of the repository's origin, which has judged its blocks
// when they arrived. So the blocks that its owner has made in other clones count under any of the owner's
// keys, and not only under the key that was current when this clone was made.
func (v *Validator) CanFollow(ctx context.Context, b branch.Block, now func() uint64) (bool, error) {
	own, err := v.IsOwn(ctx, b)
	if err != nil {
		return false, err
	}
	if own {
		return v.CanBeHead(ctx, b, now)
	}

	_, added, err := v.listAdded(ctx, b)
	if err != nil {
		return false, err
	}
	local := v.Ledger.Directory
	for _, a := range added {
		cited, err := v.Ledger.DirectoryAt(ctx, a.Directory)
		if err != nil || !local.Native(cited, a.Header) && !isByUpstreamOwner(local, cited, a) {
			return false, err
		}
	}
	err = v.CheckAdded(ctx, b)
	return err == nil, err
}

// isByUpstreamOwner reports whether the owner of a Directory upstream of local has made b in a clone of their
// own. local knows that person's earlier keys, and cited, the clone's Directory, may know later ones.
func isByUpstreamOwner(local, cited *directory.Directory, b branch.Block) bool {
	if cited.ByWriter(b.Header) || !cited.Sealed(b.Header) {
		return false
	}
	for _, from := range []*directory.Directory{local, cited} {
		for at := from.Source(); at != nil; at = at.Source() {
			record, isKnown := at.Record(b.Producer.Key)
			isOwner := isKnown && record.Identity == at.Owner.Name || at.Founder.Key == b.Producer.Key
			if isOwner && local.Upstream.Answers(at.Genesis) != nil && (at.Network() == nil || b.TimeMillis < at.Founding.TimeMillis) {
				return true
			}
		}
	}
	return false
}

// CheckAdded validates the foreign blocks that a move to b would add to the local branches, each by its own
// Directory.
func (v *Validator) CheckAdded(ctx context.Context, b branch.Block) error {
	held, added, err := v.listAdded(ctx, b)
	if err != nil || v.ByProof {
		return err
	}
	blocks := make(map[object.Hash]ancestry.Block, len(added))
	for _, a := range added {
		blocks[a.ID] = a.Node()
	}
	return v.Ledger.CheckForeign(ctx, []ancestry.Block{held.Node()}, blocks)
}

// listAdded walks back along the chain of b to held, the first block that is on a local branch's chain.
func (v *Validator) listAdded(ctx context.Context, b branch.Block) (held branch.Block, added []branch.Block, _ error) {
	if err := v.readAllHeads(ctx); err != nil {
		return held, nil, err
	}
	for {
		isHeld, err := v.onOwnChain(ctx, b)
		if err != nil || isHeld || b.Parent.IsZero() {
			return b, added, err
		}
		added = append(added, b)
		if b, err = v.Ledger.Block(ctx, b.Parent); err != nil {
			return b, nil, err
		}
	}
}
