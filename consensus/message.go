package consensus

import (
	"fmt"

	"aergo/repo/object"
)

// Bounds of messages.
const (
	MaxRun          = 64 // blocks in an Announce, IDs in a Want
	MaxMessageBytes = MaxRun*(MaxBlockBytes+8) + MaxNoteBytes + 256
	MaxBlockBytes   = MaxRawBytes + MaxBodyBytes + 128 // size of the result of Block.Encode
)

const (
	numberAnnounce    = 1
	numberWant        = 2
	numberPeerStatus  = 3
	numberAttestation = 4
	numberAccuse      = 5
	numberNote        = 6
)

// EncodeMessage returns the canonical encoding of a message, and nil for types of other packages.
func EncodeMessage(m Message) []byte {
	begin := func(items, number int) []byte {
		b := object.AppendArray(nil, items+2)
		b = object.AppendUint(b, Version)
		return object.AppendUint(b, uint64(number))
	}
	switch m := m.(type) {
	case Announce:
		return appendBlocks(begin(1, numberAnnounce), m.Blocks)
	case Note:
		b := appendBlocks(object.AppendBytes(begin(4, numberNote), m.Data), m.Blocks)
		return object.AppendBytes(object.AppendBytes(b, m.Signer[:]), m.Signature[:])
	case Want:
		b := object.AppendHash(begin(2, numberWant), m.ID)
		return object.AppendList(b, m.Have, object.AppendHash)
	case PeerStatus:
		b := object.AppendHash(begin(3, numberPeerStatus), m.Head)
		b = object.AppendUint(b, m.Final)
		if m.Vote == nil {
			return object.AppendBytes(b, nil)
		}
		return object.AppendBytes(b, EncodeMessage(*m.Vote))
	case Attestation:
		b := object.AppendUint(begin(5, numberAttestation), m.Height)
		b = object.AppendHash(b, m.ID)
		b = object.AppendHash(b, m.Delegates)
		b = object.AppendBytes(b, m.Signer[:])
		return object.AppendBytes(b, m.Signature[:])
	case Accuse:
		b := begin(4, numberAccuse)
		for _, s := range [...]SealedHeader{m.Evidence.A, m.Evidence.B} {
			b = object.AppendBytes(b, s.Raw)
			b = object.AppendBytes(b, s.Seal[:])
		}
		return b
	}
	return nil
}

func appendBlocks(b []byte, blocks []*Block) []byte {
	b = object.AppendArray(b, len(blocks))
	for _, block := range blocks {
		b = object.AppendBytes(b, block.Encode())
	}
	return b
}

// DecodeMessage decodes a message of at most MaxMessageBytes. The result retains data. The error wraps
// object.ErrMalformed.
func DecodeMessage(data []byte) (Message, error) {
	if len(data) > MaxMessageBytes {
		return nil, fmt.Errorf("%w: message of %d bytes", object.ErrMalformed, len(data))
	}

	r := object.NewReader(data)
	items := r.Array(7)
	ReadVersion(r)
	number := r.UintMax(numberNote)

	var m Message
	want := 0
	switch number {
	case numberAnnounce:
		m, want = readAnnounce(r), 3
	case numberNote:
		m, want = Note{Data: r.Bytes(MaxNoteBytes), Blocks: readBlocks(r), Signer: ReadKey(r), Signature: ReadSignature(r)}, 6
	case numberWant:
		m, want = readWant(r), 4
	case numberPeerStatus:
		m, want = readPeerStatus(r), 5
	case numberAttestation:
		m, want = readAttestation(r), 7
	case numberAccuse:
		m, want = Accuse{Evidence: Evidence{
			A: SealedHeader{Raw: r.Bytes(MaxRawBytes), Seal: ReadSignature(r)}, B: SealedHeader{Raw: r.Bytes(MaxRawBytes), Seal: ReadSignature(r)},
		}}, 6
	default:
		r.Fail("message %d", number)
	}

	if items != want {
		r.Fail("message %d with %d items", number, items)
	}
	if err := r.End(); err != nil {
		return nil, err
	}
	return m, nil
}

func readAnnounce(r *object.Reader) Announce {
	a := Announce{Blocks: readBlocks(r)}
	if len(a.Blocks) == 0 {
		r.Fail("no blocks")
	}
	return a
}

func readBlocks(r *object.Reader) []*Block {
	var blocks []*Block
	for range r.Array(MaxRun) {
		data := r.Bytes(MaxBlockBytes)
		if r.Err() != nil {
			break
		}
		b, err := DecodeBlock(data)
		if err != nil {
			r.Fail("%v", err)
			break
		}
		blocks = append(blocks, b)
	}
	return blocks
}

func readWant(r *object.Reader) Want {
	w := Want{ID: r.Hash()}
	for range r.Array(MaxRun) {
		w.Have = append(w.Have, r.Hash())
	}
	return w
}

func readPeerStatus(r *object.Reader) PeerStatus {
	s := PeerStatus{Head: r.Hash(), Final: r.Uint()}
	data := r.Bytes(512)
	if r.Err() != nil || len(data) == 0 {
		return s
	}
	inner := object.NewReader(data)
	inner.ArrayOf(7)
	ReadVersion(inner)
	number := inner.Uint()
	vote := readAttestation(inner)
	if err := inner.End(); err != nil || number != numberAttestation {
		r.Fail("no attestation: %v", err)
	}
	s.Vote = &vote
	return s
}

func readAttestation(r *object.Reader) Attestation {
	return Attestation{Height: r.Uint(), ID: r.Hash(), Delegates: r.Hash(), Signer: ReadKey(r), Signature: ReadSignature(r)}
}
