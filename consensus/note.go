package consensus

import (
	"aergo/repo/key"
	"aergo/repo/object"
)

// DomainNote is the signature domain of notes.
const DomainNote key.Domain = "aergo/note/v1"

// MaxNoteBytes bounds Note.Data. It has room for the signatures of all delegates under each of MaxRun blocks.
const MaxNoteBytes = 1 << 20

// Note is a message in an engine's own format. Drivers read only its blocks, whose contents they send along.
//
// The signature covers Data alone, so Data has to name the chain and the blocks that it speaks of. A note
// that proves itself, such as one with the signatures of a quorum, needs no signer.
type Note struct {
	Data      []byte
	Blocks    []*Block   // at most MaxRun, parents before children
	Signer    key.Public // zero if the note is not signed
	Signature key.Signature
}

// SignNote returns a signed note. It keeps data and blocks.
func SignNote(by Signer, lineage object.Hash, data []byte, blocks ...*Block) Note {
	return Note{Data: data, Blocks: blocks, Signer: by.Public(), Signature: by.Sign(DomainNote, lineage, object.Sum(data))}
}

// Verify verifies the signature of a note. The engine decides whether the signer counts.
func (n *Note) Verify(lineage object.Hash, verifier Verifier) error {
	return verifier.Verify(n.Signer, DomainNote, lineage, object.Sum(n.Data), n.Signature)
}

// BlocksIn returns the blocks that a message contains.
func BlocksIn(m Message) []*Block {
	switch m := m.(type) {
	case Announce:
		return m.Blocks
	case Note:
		return m.Blocks
	}
	return nil
}
