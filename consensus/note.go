package consensus

import (
	"aergo/repo/key"
	"aergo/repo/object"
)

// DomainNote is the signature domain of a [Note], a message in a consensus engine's own format.
const DomainNote key.Domain = "aergo/note/v1"

// MaxNoteBytes bounds Note.Data. It is large enough for the signatures of all delegates on MaxRun blocks.
const MaxNoteBytes = 1 << 20

// Note is a message in a consensus engine's own format. The code that drives the engine reads only the field
// Blocks, in order to send the blocks' contents along.
//
// The signature covers only Data, so Data must identify the chain and the blocks that it refers to. A note
// that authenticates itself, for example with the signatures of a quorum, needs no signer.
type Note struct {
	Data      []byte
	Blocks    []*Block   // at most MaxRun, parents before children
	Signer    key.Public // zero if the note is not signed
	Signature key.Signature
}

// SignNote returns a signed note. It retains data and blocks.
func SignNote(by Signer, lineage object.Hash, data []byte, blocks ...*Block) Note {
	return Note{Data: data, Blocks: blocks, Signer: by.Public(), Signature: by.Sign(DomainNote, lineage, object.Sum(data))}
}

// Verify verifies the signature of a note. It does not check that the signer is a delegate.
func (n *Note) Verify(lineage object.Hash, verifier Verifier) error {
	return verifier.Verify(n.Signer, DomainNote, lineage, object.Sum(n.Data), n.Signature)
}

// BlocksIn returns the blocks that m carries.
func BlocksIn(m Message) []*Block {
	switch m := m.(type) {
	case Announce:
		return m.Blocks
	case Note:
		return m.Blocks
	}
	return nil
}
