package instant

import (
	"bytes"
	"fmt"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// kind is the kind of a statement.
type kind uint8

const (
	wish      kind = iota + 1 // the signer has work, and asks for the turn
	yield                     // the leader gives its turn to the delegate whose key the statement is about
	proposal                  // of a block, which the note contains
	prevote                   // for a block, or for none
	precommit                 // likewise
)

// binds says whether a delegate may make only one statement of a kind in a round.
func (k kind) binds() bool { return k >= proposal }

// statement is what a delegate says in a signed note.
type statement struct {
	kind          kind
	height, round uint64
	about         object.Hash // zero for no block
}

// encode returns the data of the note in which a delegate makes a statement. It has the form of a header, so
// that two of them are consensus.Evidence. It is signed in another domain, and so never passes for a block.
func (s statement) encode(g *consensus.Genesis, by key.Public) []byte {
	h := consensus.Header{
		Lineage: g.Lineage, Branch: g.Branch, Parent: g.ID, Height: s.height, Slot: s.round, Content: s.about, Producer: by,
		Extra: []byte{byte(s.kind)},
	}
	return h.Encode()
}

// decodeStatement returns the statement in the data of a note, and the header that it is written as.
func decodeStatement(data []byte) (statement, *consensus.Header, error) {
	h, err := consensus.DecodeHeader(data)
	if err != nil {
		return statement{}, nil, err
	}
	if len(h.Extra) != 1 || kind(h.Extra[0]) < wish || kind(h.Extra[0]) > precommit {
		return statement{}, nil, fmt.Errorf("%w: statement of no known kind", object.ErrMalformed)
	}
	return statement{kind: kind(h.Extra[0]), height: h.Height, round: h.Slot, about: h.Content}, h, nil
}

// verifyEvidence returns the delegate that has made two statements of a kind that binds, in one round, about
// different blocks. The error wraps consensus.ErrInvalid, object.ErrMalformed or key.ErrBadSignature.
func verifyEvidence(e consensus.Evidence, lineage object.Hash, v consensus.Verifier) (key.Public, error) {
	a, first, err := decodeStatement(e.A.Raw)
	if err != nil {
		return key.Public{}, fmt.Errorf("evidence: %w", err)
	}
	b, second, err := decodeStatement(e.B.Raw)
	if err != nil {
		return key.Public{}, fmt.Errorf("evidence: %w", err)
	}

	second.Content = first.Content // all else must be equal
	if !a.kind.binds() || a.about == b.about || !bytes.Equal(second.Encode(), e.A.Raw) {
		return key.Public{}, fmt.Errorf("evidence: %w: the statements do not contradict each other", consensus.ErrInvalid)
	}

	for _, s := range [...]consensus.Sealed{e.A, e.B} {
		n := consensus.Note{Data: s.Raw, Signer: first.Producer, Signature: s.Seal}
		if err := n.Verify(lineage, v); err != nil {
			return key.Public{}, fmt.Errorf("evidence: %w", err)
		}
	}
	return first.Producer, nil
}
