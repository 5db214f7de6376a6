package link

import (
	"cmp"
	"context"
	"slices"

	"aergo/consensus/directory"
	"aergo/contract/builtin"
	"aergo/contract/lang"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/state"
)

// If a repository is in a shared folder, each writer seals the merge block of their own push. A link that
// trusts writers still knows only the owner's key, and learns who the writers are from the other ledger's
// Directory, which only the owner seals.
//
// The link remembers the newest block of that Directory that it has seen, in Trust.Directory. Each block
// names a Directory block in its header. Every proof shows that its first block names the remembered
// Directory block or a descendant, which the link then remembers instead.
//
// Say the owner removes Ben in Directory block D5, which comes with an empty block on the branch. Once the
// link has followed that block, it refuses every block that names D4, the last Directory block in which Ben
// may seal. The owner's blocks need this part of the proof too, or Ben could move the link past his removal
// without showing it. Requiring a descendant also keeps out the Directory of the owner's clone, which the
// same key seals.

// Sealers is the part of a proof that shows who may seal its first block.
type Sealers struct {
	// Headers are encoded headers of the other ledger's Directory blocks, each followed by its parent. The
	// first is the Directory block named in the first header of the enclosing proof. The list goes back far
	// enough to include the Directory block that the link already knows.
	Headers [][]byte
	Seal    key.Signature // the owner's signature of the first header
	Rows    state.Proof   // proves the rows that directory.ReadWriter reads; zero if the owner sealed the block
}

func (s *Sealers) append(b []byte) []byte {
	b = object.AppendList(object.AppendArray(b, 3), s.Headers, object.AppendBytes)
	b = object.AppendBytes(b, s.Seal[:])
	if s.Rows.Root().IsZero() {
		return object.AppendBytes(b, nil)
	}
	return object.AppendBytes(b, s.Rows.Append(nil))
}

func readSealers(r *object.Reader) *Sealers {
	s := &Sealers{}
	r.ArrayOf(3)
	s.Headers = readHeaders(r)
	readSeal(r, &s.Seal)
	if rows := r.Bytes(MaxProofBytes); len(rows) > 0 {
		var err error
		if s.Rows, err = state.DecodeProof(rows); err != nil {
			r.Fail("%v", err)
		}
	}
	return s
}

func readSeal(r *object.Reader, into *key.Signature) {
	if copy(into[:], r.Bytes(len(into))) != len(into) {
		r.Fail("the seal is too short")
	}
}

// findSealer returns the key that must have sealed the first block of a proof: the owner's key or, if the
// proof shows that the block's producer is a writer, the producer's key. It records in l.Trust the Directory
// block that the block's header names.
func (t Trust) findSealer(c *builtin.Call, l *Link, p *Proof, top *object.Header) (key.Public, error) {
	isByOwner := top.Producer.Key == t.Key
	if t.Directory.IsZero() || isByOwner && object.Sum(p.Headers[0]) == t.Start {
		return t.Key, nil
	}
	cited, err := t.checkDirectory(c, l, p.Sealers, top)
	if err != nil {
		return key.Public{}, err
	}

	if !isByOwner {
		// A writer chooses the time of their block, so their permission must also be valid by this ledger's
		// clock.
		_, now := c.Block()
		tree, err := p.Sealers.Rows.Open(cited.State)
		isWriter := false
		if err == nil {
			isWriter, _, _ = directory.ReadWriter(context.Background(), tree, top.Producer.Key, top.TimeMillis, asCount(now))
		}
		if !isWriter {
			return key.Public{}, lang.Refuse("block %d is not sealed by a writer of %s", top.Height, l.Name)
		}
	}

	t.Directory = top.Directory
	l.Trust = t.String()
	return top.Producer.Key, nil
}

// checkDirectory returns the header of the Directory block that the header top refers to. It refuses that
// block unless it is the Directory block that the link has recorded, or a descendant of it that the owner has
// signed.
func (t Trust) checkDirectory(c *builtin.Call, l *Link, s *Sealers, top *object.Header) (*object.Header, error) {
	if s == nil || len(s.Headers) == 0 {
		return nil, lang.Refuse("link %s trusts writers, and the proof does not show who they are", l.Name)
	}

	var cited *object.Header
	want := top.Directory
	for _, raw := range s.Headers {
		h, err := object.DecodeHeader(raw)
		if err != nil || object.Sum(raw) != want || !h.Branch.IsZero() {
			return nil, lang.Refuse("the proof does not show the Directory that block %d cites", top.Height)
		}
		want = h.Parent
		cited = cmp.Or(cited, h)
	}
	if !slices.ContainsFunc(s.Headers, func(raw []byte) bool { return object.Sum(raw) == t.Directory }) {
		return nil, lang.Refuse("block %d is from before the writers of %s last changed", top.Height, l.Name)
	}
	if top.Directory == t.Directory {
		return cited, nil
	}

	if err := c.Pay(StepsSignature); err != nil {
		return nil, err
	}
	if key.Verify(t.Key, key.DomainBlock, l.Lineage, top.Directory, s.Seal) != nil {
		return nil, lang.Refuse("the Directory of %s is not sealed by the key that the link trusts", l.Name)
	}
	return cited, nil
}
