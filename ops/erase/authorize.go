package erase

import (
	"context"
	"errors"
	"fmt"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/consensus/directory"
	"aergo/internal/hint"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// Authorize fails with ErrNotYours if the signer of a new erasure may not erase what one of its blocks holds,
// or if it replaces what another block holds. It looks at the blocks and objects that are here, which are
// those that refs lead to, and received.
//
// The newest version of each Directory decides, whether this repository or the tag knows it. So a clone
// accepts the erasure of an administrator who is newer than the clone, and a former administrator gains
// nothing by citing an old version.
func Authorize(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, e erasure.SignedRecord, received ...object.Hash) error {
	signers, err := signersDirectory(ctx, l, e)
	if err != nil {
		return err
	}
	return authorize(ctx, r, l, e, received, func(cited *directory.Directory) bool {
		return canAdminister(e, cited, l.Directory, signers)
	})
}

// AuthorizeStored is like Authorize for an erasure that is in effect already, here or in the repository that
// is being cloned. It stays valid after its signer has ceased to be an administrator: the values are gone, so
// the history could otherwise never be cloned or verified again.
func AuthorizeStored(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, e erasure.SignedRecord, received ...object.Hash) error {
	signers, err := signersDirectory(ctx, l, e)
	if err != nil {
		return err
	}
	return authorize(ctx, r, l, e, received, func(cited *directory.Directory) bool {
		return canAdminister(e, cited, signers) || canAdminister(e, cited, l.Directory)
	})
}

// signersDirectory returns the Directory that an erasure's tag cites, or nil if that is not here.
func signersDirectory(ctx context.Context, l *branch.Ledger, e erasure.SignedRecord) (*directory.Directory, error) {
	d, err := l.DirectoryAt(ctx, e.Block)
	if errors.Is(err, branch.FaultCitation) {
		return nil, nil
	}
	return d, err
}

// authorize implements Authorize. mayErase judges the signer by the Directory that a block cites.
func authorize(
	ctx context.Context, r *plumbing.Repository, l *branch.Ledger, e erasure.SignedRecord, received []object.Hash,
	mayErase func(cited *directory.Directory) bool,
) error {
	known := map[object.Hash]bool{}         // by Directory
	holds := map[object.Hash]bool{{}: true} // states and chunks of the blocks
	whole := true                           // not a partial clone, which lacks some of them
	for _, id := range e.Record.Blocks {
		if has, err := l.Objects.Has(ctx, id); err != nil {
			return err
		} else if !has {
			continue
		}
		b, err := l.Block(ctx, id)
		if err != nil {
			return err
		}
		may, ok := known[b.Directory]
		if !ok {
			cited, err := l.DirectoryAt(ctx, b.Directory)
			if err != nil {
				return err
			}
			may = mayErase(cited)
			known[b.Directory] = may
		}
		if !may {
			return fmt.Errorf("commit %s: %w: key %x is not an administrator's", id.Short(), ErrNotYours, e.Tagger.Key[:4])
		}
		err = addObjects(ctx, l.Chain, b, holds)
		if plumbing.IsLacking(err) {
			whole = false
		} else if err != nil {
			return err
		}
	}
	if !whole {
		return nil // what was replaced otherwise, executing the blocks that are here finds out
	}
	var others map[object.Hash]bool
	for _, list := range [...][]erasure.Replacement{e.Record.States, e.Record.Chunks} {
		for _, p := range list {
			if holds[p.Object] {
				continue
			}
			// An object that is not here seems to be if what replaces it is here for another reason.
			has, err := l.Objects.Has(ctx, p.Object)
			if err == nil && has && others == nil {
				others, err = localObjects(ctx, r, l, received)
			}
			if err != nil {
				return err
			}
			if others[p.Object] {
				return hint.With(fmt.Errorf("object %s: %w: it belongs to another commit", p.Object.Short(), ErrNotYours),
					"nothing was erased here, since the erasure would also remove data from a commit that it does not cover; tell "+
						"the administrator who ran aergo erase")
			}
		}
	}
	return nil
}

// localObjects returns the states and chunks of all blocks that are here.
func localObjects(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, received []object.Hash) (map[object.Hash]bool, error) {
	heads, err := walk.Heads(ctx, r)
	if plumbing.Ignore(err, plumbing.ErrNoRepository) != nil { // a clone has no refs yet
		return nil, err
	}
	ids, err := walk.Ancestors(ctx, l.Chain, append(heads, received...))
	if err != nil {
		return nil, err
	}
	out := map[object.Hash]bool{}
	for _, id := range ids {
		b, err := l.Block(ctx, id)
		if err == nil && !b.Branch.IsZero() {
			err = ignoreLacking(addObjects(ctx, l.Chain, b, out))
		}
		if err != nil {
			return nil, err
		}
	}
	return out, nil
}

// addObjects adds the state of a block, its access lists and the chunks of its batches to a set.
func addObjects(ctx context.Context, c branch.Chain, b branch.Block, to map[object.Hash]bool) error {
	to[b.Header.State], to[b.Header.Access] = true, true
	body, err := c.Body(ctx, b)
	if err != nil {
		return err
	}
	for i := range body.Entries {
		batch, err := c.Batch(ctx, body.Entries[i].Batch)
		if err != nil {
			return err
		}
		for _, chunk := range batch.Chunks {
			to[chunk.Hash] = true
		}
	}
	return nil
}

// canAdminister reports whether the signer of e may administer the repository of the Directory cited, or a
// repository that it was cloned from. The Directories in others may know newer versions of these.
func canAdminister(e erasure.SignedRecord, cited *directory.Directory, others ...*directory.Directory) bool {
	for at := cited; at != nil; at = at.Upstream {
		if newestVersion(at, others).Permission(e.Tagger.Key, directory.AnyBranch, e.TimeMillis) >= directory.Admin {
			return true
		}
	}
	return false
}

// newestVersion returns the newest version of d among d, others, and the Directories upstream of others.
func newestVersion(d *directory.Directory, others []*directory.Directory) *directory.Directory {
	for _, other := range others {
		for at := other; at != nil; at = at.Source() {
			if at.Genesis == d.Genesis && at.Height > d.Height {
				d = at
			}
		}
	}
	return d
}

// Sign puts the tags of an erasure into a change, which name the newest block of the Directory. It counts
// after those that are known.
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
		data := t.Encode()
		id := object.Sum(data)
		sig := signer.Private.Sign(key.DomainTag, l.Directory.Lineage, id)
		if err := w.PutSealed(object.KindTag, id, data, sig[:]); err != nil {
			return nil, err
		}
		c.SetTag(ref.Tag{}, ref.Tag{Name: ref.Name(t.Name), Object: id, Block: t.Block})
		out = append(out, erasure.SignedRecord{ID: id, Tag: &t, Record: &part})
	}
	return out, nil
}
