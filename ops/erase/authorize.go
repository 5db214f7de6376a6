package erase

import (
	"context"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/consensus/directory"
	"aergo/internal/hint"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// HintAdministrator says how to push commits that need an erasure which the remote refuses.
const HintAdministrator = "run aergo pull with aergo 0.5 or later, and push again; if that fails too, run aergo reset REV, " +
	"where REV is the commit before the erased ones, and commit again"

// Authorize fails with ErrNotYours unless a new erasure counts here, and in the repository of each of its
// blocks. It also fails if the erasure replaces an object of a block that it does not list. It considers only
// local blocks and objects: the ones reachable from refs or from the blocks in received.
func Authorize(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, e erasure.SignedRecord, received ...object.Hash) error {
	mayErase := func(d *directory.Directory) bool { return counts(ctx, l, e, d, e.TimeMillis) }
	if !mayErase(l.Directory) {
		return fmt.Errorf("%w: key %x is not an administrator's", ErrNotYours, e.Tagger.Key[:4])
	}
	return authorize(ctx, r, l, e, received, mayErase)
}

// AuthorizeStored is like Authorize for an erasure that is in effect, here or at the origin. It suffices that
// it has counted once: the values are gone, and up to aergo 0.4 no Directory listed it.
func AuthorizeStored(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, e erasure.SignedRecord, received ...object.Hash) error {
	return authorize(ctx, r, l, e, received, func(d *directory.Directory) bool { return hasCounted(ctx, l, e, d) })
}

// authorize implements Authorize. mayErase judges the signer by the Directory that a block cites.
func authorize(
	ctx context.Context, r *plumbing.Repository, l *branch.Ledger, e erasure.SignedRecord, received []object.Hash,
	mayErase func(cited *directory.Directory) bool,
) error {
	known := map[object.Hash]bool{} // results of mayErase, by Directory
	mayEraseFrom := func(b branch.Block) bool {
		if _, ok := known[b.Directory]; !ok {
			cited, err := l.DirectoryAt(ctx, b.Directory)
			known[b.Directory] = err == nil && mayErase(cited)
		}
		return known[b.Directory]
	}
	stored, err := walk.SelectStored(ctx, l.Objects, e.Record.Blocks)
	if err != nil {
		return err
	}

	covered := map[object.Hash]bool{{}: true} // states and chunks of the listed blocks
	isComplete := true                        // false if a partial clone lacks some of them
	for _, id := range stored {
		b, err := l.Block(ctx, id)
		switch {
		case err != nil:
			return err
		case b.Branch.IsZero():
			return madeUpError(id) // nothing is erased from a Directory
		case !mayEraseFrom(b):
			return fmt.Errorf("commit %s: %w: key %x is not an administrator's", id.Short(), ErrNotYours, e.Tagger.Key[:4])
		}
		err = addObjects(ctx, l.Chain, b, covered)
		if plumbing.IgnoreLacking(err) != nil {
			return err
		}
		isComplete = isComplete && err == nil
	}
	others := slices.DeleteFunc(e.Record.Replacements(), func(p erasure.Replacement) bool {
		has, err := l.Objects.Has(ctx, p.Object) // also true if only the replacement is stored, for another reason
		return covered[p.Object] || !has && err == nil
	})
	if !isComplete || len(others) == 0 {
		return nil // executing the local blocks will detect any other replacement
	}

	// A listed block that never arrives may have been committed again with the same batch. The new block is
	// not listed, so it must execute as signed with the replaced chunk.
	hasAbsent := len(stored) < len(e.Record.Blocks)
	blocks, err := readHistory(ctx, r, l.Chain, received...)
	if err != nil {
		return err
	}
	inUse := map[object.Hash]bool{}
	for _, b := range blocks {
		if hasAbsent && !b.Branch.IsZero() && mayEraseFrom(b) {
			inUse[b.Header.State] = true
		} else if err := addObjects(ctx, l.Chain, b, inUse); plumbing.IgnoreLacking(err) != nil {
			return err
		}
	}
	for _, p := range others {
		if inUse[p.Object] {
			return hint.With(fmt.Errorf("object %s: %w: it belongs to another commit", p.Object.Short(), ErrNotYours),
				"nothing was erased here, since the erasure would also remove data from a commit that it does not cover; tell "+
					"the administrator who ran aergo erase")
		}
	}
	return nil
}

// addObjects adds the state of a block, its access lists, its tree and the chunks of its batches to a set.
func addObjects(ctx context.Context, c branch.Chain, b branch.Block, to map[object.Hash]bool) error {
	to[b.Header.State], to[b.Header.Access], to[b.Header.Tree] = true, true, true
	batches, _, err := c.Batches(ctx, b)
	for _, batch := range batches {
		for _, chunk := range batch.Chunks {
			to[chunk.Hash] = true
		}
	}
	return err
}

// Sign signs the tags of an erasure and adds them to c. The tags cite the newest block of the Directory, and
// are dated so that the erasure is ordered after the erasures in known.
func Sign(
	ctx context.Context, c *plumbing.Change, known *erasure.Set, signer branch.Signer, reason string, all erasure.Record,
) ([]erasure.SignedRecord, error) {
	l, w, err := c.Begin(ctx)
	if err != nil {
		return nil, err
	}
	now := known.After(c.Repo.Now())
	signed := erasure.SignedRecord{Tag: &object.Tag{Block: l.Directory.ID, Tagger: signer.Identity, TimeMillis: now}, Record: &all}
	if err := Authorize(ctx, c.Repo, l, signed); err != nil {
		return nil, err
	}
	var out []erasure.SignedRecord
	for _, part := range all.Split() {
		t := object.Tag{
			Lineage: l.Directory.Lineage, Block: l.Directory.ID, Tagger: signer.Identity,
			Message: reason, TimeMillis: now, Extensions: part.Extensions(),
		}
		t.Name = erasure.Prefix + object.Sum(t.Encode()).Short()
		id, err := putTag(w, &t, signer)
		if err != nil {
			return nil, err
		}
		c.SetTag(ref.Tag{}, ref.Tag{Name: ref.Name(t.Name), Object: id, Block: t.Block})
		out = append(out, erasure.SignedRecord{ID: id, Tag: &t, Record: &part})
	}
	return out, nil
}

// putTag signs and stores a tag, and returns its hash.
func putTag(w store.Writer, t *object.Tag, signer branch.Signer) (object.Hash, error) {
	data := t.Encode()
	id := object.Sum(data)
	sig := signer.Private.Sign(key.DomainTag, t.Lineage, id)
	return id, w.PutSealed(object.KindTag, id, data, sig[:])
}
