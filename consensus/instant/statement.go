package instant

import (
	"bytes"
	"fmt"

	"aergo/consensus"
	"aergo/internal/problem"
	"aergo/repo/key"
	"aergo/repo/object"
)

// kind is the type of a statement. The values are part of the wire format.
type kind uint8

const (
	wish      kind = iota + 1 // the signer has work and asks to propose
	yield                     // the leader lets another delegate propose; the subject is that delegate's key
	proposal                  // the note carries the proposed block
	prevote                   // a first-phase vote for a block, or for nil
	precommit                 // a second-phase vote for a block, or for nil
)

// isBinding reports whether a delegate may sign only one statement of this kind per round.
func (k kind) isBinding() bool { return k >= proposal }

// statement is the content of a signed consensus.Note. It is a vote, a proposal, a wish (a delegate asks to
// propose) or a yield (the leader lets another delegate propose).
type statement struct {
	kind          kind
	height, round uint64
	subject       object.Hash // ID of the block; zero for a nil vote or a wish
}

// encode returns the bytes that a delegate signs in order to send the message s as a [consensus.Note]. The
// bytes have the form of a block header, so that two conflicting messages fit into a consensus.Evidence.
// Notes have their own signature domain, so a message is never mistaken for a block.
func (s statement) encode(g *consensus.Genesis, by key.Public) []byte {
	h := consensus.Header{
		Lineage: g.Lineage, Branch: g.Branch, Parent: g.ID, Height: s.height, Slot: s.round, Content: s.subject, Producer: by,
		Extra: []byte{byte(s.kind)},
	}
	return h.Encode()
}

// decodeStatement decodes a delegate's statement, such as a vote, which is sent in the form of a block
// header. It returns both the statement and that header.
func decodeStatement(data []byte) (statement, *consensus.Header, error) {
	h, err := consensus.DecodeHeader(data)
	if err != nil {
		return statement{}, nil, err
	}
	if len(h.Extra) != 1 || kind(h.Extra[0]) < wish || kind(h.Extra[0]) > precommit {
		return statement{}, nil, problem.Explain(fmt.Errorf("%w: unknown kind of statement", object.ErrMalformed),
			"a vote of a delegate is malformed, so it was rejected",
			"aergo network status shows whether the network still works; if this repeats, compare aergo version on all delegates")
	}
	return statement{kind: kind(h.Extra[0]), height: h.Height, round: h.Slot, subject: h.Content}, h, nil
}

// verifyEvidence checks that e proves double signing, and returns the signer. It must hold two statements for
// different blocks with the same kind, height, round and signer, of a kind that a delegate may sign only once
// per round. The error wraps consensus.ErrInvalid, object.ErrMalformed or key.ErrBadSignature.
func verifyEvidence(e consensus.Evidence, lineage object.Hash, v consensus.Verifier) (key.Public, error) {
	a, first, err := decodeStatement(e.A.Raw)
	if err != nil {
		return key.Public{}, fmt.Errorf("evidence: %w", err)
	}
	b, second, err := decodeStatement(e.B.Raw)
	if err != nil {
		return key.Public{}, fmt.Errorf("evidence: %w", err)
	}

	second.Content = first.Content // the two headers may differ only in their content
	if !a.kind.isBinding() || a.subject == b.subject || !bytes.Equal(second.Encode(), e.A.Raw) {
		return key.Public{}, fmt.Errorf("evidence: %w: the statements do not contradict each other", consensus.ErrInvalid)
	}

	for _, s := range [...]consensus.SealedHeader{e.A, e.B} {
		n := consensus.Note{Data: s.Raw, Signer: first.Producer, Signature: s.Seal}
		if err := n.Verify(lineage, v); err != nil {
			return key.Public{}, fmt.Errorf("evidence: %w", err)
		}
	}
	return first.Producer, nil
}
