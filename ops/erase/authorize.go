package erase

import (
	"context"
	"errors"
	"fmt"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/consensus/directory"
	"aergo/internal/hint"
	"aergo/ops/access"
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

// MaySign reports whether the signer of e now administers the repository of d, or one that it was cloned
// from.
func MaySign(d *directory.Directory, e erasure.SignedRecord, nowMillis uint64) bool {
	e.Tag = &object.Tag{Tagger: e.Tagger, TimeMillis: nowMillis}
	return canAdminister(e, d, d)
}

// Authorize fails with ErrNotYours if the signer of a new erasure may not erase from one of its blocks, or if
// the erasure replaces an object of a block that it does not list. It considers only local blocks and
// objects: the ones reachable from refs or from the blocks in received.
//
// The newest version of each Directory decides, whether that comes from this repository or from the tag. So a
// clone accepts an erasure by an administrator who was appointed after the clone was made, and a former
// administrator gains nothing by citing an old version.
func Authorize(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, e erasure.SignedRecord, received ...object.Hash) error {
	signers, err := signersDirectory(ctx, l, e)
	if err != nil {
		return err
	}
	if !canAdminister(e, l.Directory, l.Directory, signers) {
		return fmt.Errorf("%w: key %x is not an administrator's", ErrNotYours, e.Tagger.Key[:4])
	}
	return authorize(ctx, r, l, e, received, func(cited *directory.Directory) bool {
		return canAdminister(e, cited, l.Directory, signers)
	})
}

// AuthorizeStored is like Authorize, but for an erasure that is already in effect, in this repository or in
// its origin. Such an erasure stays valid after its signer stops being an administrator: the values
// are gone, so the history could otherwise never be cloned or verified again.
func AuthorizeStored(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, e erasure.SignedRecord, received ...object.Hash) error {
	signers, err := signersDirectory(ctx, l, e)
	if err != nil {
		return err
	}
	return authorize(ctx, r, l, e, received, func(cited *directory.Directory) bool {
		return wasAdministrator(e, signers, cited) || canAdminister(e, cited, signers) || canAdminister(e, cited, l.Directory)
	})
}

// signersDirectory returns the Directory that an erasure's tag cites, or nil if it is not available locally.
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
	known := map[object.Hash]bool{}           // results of mayErase, by Directory
	covered := map[object.Hash]bool{{}: true} // states and chunks of the listed blocks
	isComplete := true                        // false if a partial clone lacks some of them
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
		if b.Branch.IsZero() {
			return madeUpError(id) // nothing is erased from a Directory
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
		err = addObjects(ctx, l.Chain, b, covered)
		if plumbing.IsLacking(err) {
			isComplete = false
		} else if err != nil {
			return err
		}
	}
	if !isComplete {
		return nil // executing the local blocks will detect any other replacement
	}
	var others map[object.Hash]bool
	for _, list := range [...][]erasure.Replacement{e.Record.States, e.Record.Chunks} {
		for _, p := range list {
			if covered[p.Object] {
				continue
			}
			// Objects.Has also returns true for an object that is absent, if the object that replaces it
			// happens to be stored for another reason. So confirm that a local block really uses the original
			// object.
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

// localObjects returns the states, access lists and chunks of all local blocks.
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
		if err == nil {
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

// canAdminister reports whether the signer of e is an administrator in the Directory cited, or in the
// Directory of any repository that the repository of cited was cloned from. If the argument others contains a
// newer version of one of these Directories, the newer version decides.
func canAdminister(e erasure.SignedRecord, cited *directory.Directory, others ...*directory.Directory) bool {
	for at := cited; at != nil; at = at.Upstream {
		if access.Allows(newestVersion(at, others), e.Tagger.Key, access.Administer, access.AllBranches, e.TimeMillis) {
			return true
		}
	}
	return false
}

// newestVersion returns the newest known version of the Directory d. It looks for newer versions in others,
// and in the Directories of the repositories that these were cloned from.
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

// wasAdministrator reports whether signers, the Directory that e cites, shows e's signer as an administrator
// of the repository of d, or of one that it was cloned from.
func wasAdministrator(e erasure.SignedRecord, signers, d *directory.Directory) bool {
	for at := signers; at != nil; at = at.Source() {
		if d.Answers(at.Genesis) != nil && canAdminister(e, at, signers) {
			return true
		}
	}
	return false
}

// putTag signs and stores a tag, and returns its hash.
func putTag(w store.Writer, t *object.Tag, signer branch.Signer) (object.Hash, error) {
	data := t.Encode()
	id := object.Sum(data)
	sig := signer.Private.Sign(key.DomainTag, t.Lineage, id)
	return id, w.PutSealed(object.KindTag, id, data, sig[:])
}
