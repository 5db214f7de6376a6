package directory

import (
	"context"

	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/store"
)

// Produces reports whether a key is a delegate's at a time: one that may seal every block that cites this
// Directory, the next one of the Directory included. Without a network that is the owner's. In a network it
// is that of a valid candidate; the consensus engine decides which of them is elected and has its turn.
func (d *Directory) Produces(k Key, atMillis uint64) bool {
	if d.network == nil {
		return k == d.Owner.Key
	}

	who := d.Holder(k, atMillis)
	return who != nil && d.candidates[who.Name] != nil
}

// Seals reports whether a key may seal blocks of branches that cite this Directory, at a time and by an
// edition: a delegate's may, and from edition 2 on a writer's.
func (d *Directory) Seals(k Key, edition, atMillis uint64) bool {
	return d.Produces(k, atMillis) || editions.Of(edition).WritersSeal && d.isWriter(k, atMillis)
}

// isWriter reports whether a key is a current one of a client who may write on every branch, where there is
// no network. A narrower grant is not enough: a block does not state its branch's name.
func (d *Directory) isWriter(k Key, atMillis uint64) bool {
	who := d.Holder(k, atMillis)
	return d.network == nil && who != nil && who.Kind == Client && d.MayWrite(k, atMillis)
}

// Sealed reports whether the producer of a branch's block, which cites this Directory, may seal it.
func (d *Directory) Sealed(h *object.Header) bool {
	return d.Seals(h.Producer.Key, editionOfHeader(h), h.TimeMillis)
}

// ByWriter reports whether a branch's block, which cites this Directory, is sealed by a writer who is no
// delegate.
func (d *Directory) ByWriter(h *object.Header) bool {
	return d.Sealed(h) && !d.Produces(h.Producer.Key, h.TimeMillis)
}

// OwnerFor returns who has the role "owner" for the merge logic of a block that cites this Directory. It is
// the block's producer, unless that is a writer: sealing a merge wins no conflicts.
func (d *Directory) OwnerFor(producer object.Identity, edition uint64) object.Identity {
	if d.network == nil && editions.Of(edition).WritersSeal {
		return d.Owner
	}
	return producer
}

// Native reports whether a block may be in a branch of this repository, given the Directory that it
// cites. It may if the cited Directory is this one or upstream of it, and lets its producer seal it. It
// also may if the owner of one of these has made it in another clone, before there was a network, and not as
// a writer in somebody else's. All other blocks are foreign: a branch takes their transactions only by a
// merge.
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
// this Directory knows. The block is valid all the same, but nothing shows that it was not made afterwards.
// now is the time in milliseconds, and is asked for only where it matters.
func (d *Directory) Outlived(cited *Directory, h *object.Header, now func() uint64) bool {
	switch {
	case !cited.ByWriter(h):
		return false
	case cited.Genesis != d.Genesis:
		return d.KeyState(h.Producer.Key) == Revoked
	case cited.Height > d.Height: // this repository is a backup from before
		return false
	}
	return !d.Seals(h.Producer.Key, editionOfHeader(h), now())
}

// Unseats reports whether this Directory takes the right to seal from a writer who has it, at a time, in an
// earlier one.
func (d *Directory) Unseats(earlier *Directory, atMillis uint64) bool {
	for k := range earlier.keys {
		if earlier.isWriter(k, atMillis) && !d.isWriter(k, atMillis) {
			return true
		}
	}
	return false
}

// LastCited walks back from a header of a branch, and returns the first cited Directory that has a genesis;
// nil if no block cites one.
func (s *Set) LastCited(ctx context.Context, objects store.Reader, h *object.Header, genesis object.Hash) (*Directory, error) {
	for {
		cited, err := s.At(ctx, objects, h.Directory)
		if err != nil || cited.Genesis == genesis {
			return cited, err
		}
		if h.Parent.IsZero() {
			return nil, nil
		}

		data, err := objects.Get(ctx, h.Parent)
		if err != nil {
			return nil, err
		}
		if h, err = object.DecodeHeader(data); err != nil {
			return nil, err
		}
	}
}
