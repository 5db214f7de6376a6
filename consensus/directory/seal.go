package directory

import (
	"context"
	"slices"

	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/store"
)

// Produces reports whether a key belongs to a delegate at the given time. Such a key may seal every block
// whose header refers to this Directory, including the Directory's own next block. Without a network, only
// the owner's key counts as a delegate's. In a network, the key of any valid candidate counts; the consensus
// engine decides which candidate is elected and has its turn.
func (d *Directory) Produces(k Key, atMillis uint64) bool {
	if d.network == nil {
		return k == d.Owner.Key
	}

	who := d.Holder(k, atMillis)
	return who != nil && d.candidates[who.Name] != nil
}

// Seals reports whether a key may seal (sign as producer) branch blocks that cite this Directory and have the
// given edition and time. A delegate's key may. From edition 2 on, so may the key of a client who can write
// on every branch of a repository without a network.
func (d *Directory) Seals(k Key, edition, atMillis uint64) bool {
	return d.Produces(k, atMillis) || editions.Of(edition).WritersSeal && d.isWriter(k, atMillis)
}

// isWriter reports whether two conditions hold: no network runs the repository, and k is a current key of a
// client who may write on every branch. A grant for only some branches is not enough, because a block does
// not state its branch's name.
func (d *Directory) isWriter(k Key, atMillis uint64) bool {
	who := d.Holder(k, atMillis)
	return d.network == nil && who != nil && who.Kind == Client && d.MayWrite(k, atMillis)
}

// Sealed reports whether this Directory allows the producer named in h to sign that block. h is the header of
// a branch's block that cites this Directory.
func (d *Directory) Sealed(h *object.Header) bool {
	return d.Seals(h.Producer.Key, editionOfHeader(h), h.TimeMillis)
}

// ByWriter reports whether a branch's block, which cites this Directory, is sealed by a writer who is no
// delegate.
func (d *Directory) ByWriter(h *object.Header) bool {
	return d.Sealed(h) && !d.Produces(h.Producer.Key, h.TimeMillis)
}

// OwnerFor returns the identity that has the role "owner" in the merge logic of a block that cites this
// Directory. That is normally the block's producer. If clients with write permission may sign blocks too, it
// is the repository's owner, so that a client cannot win conflicts merely by producing the merge block.
func (d *Directory) OwnerFor(producer object.Identity, edition uint64) object.Identity {
	if d.network == nil && editions.Of(edition).WritersSeal {
		return d.Owner
	}
	return producer
}

// Native reports whether the block with header h may be in a branch of this repository. cited is the
// Directory that the block cites. The block is allowed in two cases:
//   - cited belongs to the chain of d or of a Directory upstream of d, and lets the block's producer seal it.
//   - The block was made in another clone by the owner of d or of an upstream Directory, before that
//     Directory had a network. It does not count if that owner sealed it merely as a writer in another
//     person's clone.
//
// All other blocks are foreign: a branch takes their transactions only by a merge.
func (d *Directory) Native(cited *Directory, h *object.Header) bool {
	if d.Answers(cited.Genesis) != nil {
		return cited.Sealed(h)
	}
	if cited.ByWriter(h) {
		return false
	}

	for at := d; at != nil; at = at.Upstream {
		if at.Owner.Key == h.Producer.Key && (at.network == nil || h.TimeMillis < at.Founding.TimeMillis) {
			return true
		}
	}
	return false
}

// Outlived reports whether a block was sealed by a writer who has since lost the right to seal, as far as
// this Directory knows. The block is still valid, but nothing proves that it was made before the right was
// lost. now returns the time in milliseconds, and is called only if needed.
func (d *Directory) Outlived(cited *Directory, h *object.Header, now func() uint64) bool {
	switch {
	case !cited.ByWriter(h):
		return false
	case cited.Genesis != d.Genesis:
		return d.KeyState(h.Producer.Key) == Revoked
	case cited.Height > d.Height: // this repository is a backup that predates the cited block
		return false
	}
	return !d.Seals(h.Producer.Key, editionOfHeader(h), now())
}

// Unseats reports whether some key has lost the right to sign blocks as a writer: it has that right at the
// given time according to the Directory earlier, but not according to d.
func (d *Directory) Unseats(earlier *Directory, atMillis uint64) bool {
	return slices.ContainsFunc(earlier.KeyRecords(), func(r KeyRecord) bool {
		return earlier.isWriter(r.Key, atMillis) && !d.isWriter(r.Key, atMillis)
	})
}

// LastCited walks back along a branch from the header h, and looks at the Directory that each header names.
// It returns the first such Directory whose chain begins with the given genesis, or nil if there is none.
func (s *Set) LastCited(ctx context.Context, objects store.Reader, h *object.Header, genesis object.Hash) (*Directory, error) {
	for {
		cited, err := s.At(ctx, objects, h.Directory)
		if err != nil || cited.Genesis == genesis {
			return cited, err
		}
		if h.Parent.IsZero() {
			return nil, nil
		}

		if h, err = object.GetHeader(ctx, objects, h.Parent); err != nil {
			return nil, err
		}
	}
}
