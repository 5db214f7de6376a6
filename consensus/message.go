package consensus

import (
	"errors"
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

// itemsOf returns the length of a message's array, which begins with the version and the number.
func itemsOf(number uint64) int {
	return [...]int{numberAnnounce: 3, numberWant: 4, numberPeerStatus: 5, numberAttestation: 7, numberAccuse: 6, numberNote: 6}[number]
}

// EncodeMessage returns the canonical encoding of a message, and nil for types of other packages.
func EncodeMessage(m Message) []byte {
	begin := func(number uint64) []byte {
		return object.AppendUint(object.AppendUint(object.AppendArray(nil, itemsOf(number)), Version), number)
	}
	switch m := m.(type) {
	case Announce:
		return object.Encode(begin(numberAnnounce), m.layout)
	case Note:
		return object.Encode(begin(numberNote), m.layout)
	case Want:
		return object.Encode(begin(numberWant), m.layout)
	case PeerStatus:
		return object.Encode(begin(numberPeerStatus), m.layout)
	case Attestation:
		return object.Encode(begin(numberAttestation), m.layout)
	case Accuse:
		return object.Encode(begin(numberAccuse), m.Evidence.codeHeaders)
	}
	return nil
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
	switch number {
	case numberAnnounce:
		m = r.Record((*Announce).layout)
	case numberNote:
		m = r.Record((*Note).layout)
	case numberWant:
		m = r.Record((*Want).layout)
	case numberPeerStatus:
		m = r.Record((*PeerStatus).layout)
	case numberAttestation:
		m = r.Record((*Attestation).layout)
	case numberAccuse:
		m = Accuse{Evidence: r.Record((*Evidence).codeHeaders)}
	default:
		r.Fail("message %d", number)
	}

	if items != itemsOf(number) {
		r.Fail("message %d with %d items", number, items)
	}
	if err := r.End(); err != nil {
		return nil, err
	}
	return m, nil
}

func (a *Announce) layout(c *object.Coder) {
	codeBlocks(c, &a.Blocks)
	if len(a.Blocks) == 0 {
		c.Fail("no blocks")
	}
}

func (n *Note) layout(c *object.Coder) {
	c.Bytes(&n.Data, MaxNoteBytes)
	codeBlocks(c, &n.Blocks)
	c.Key(&n.Signer)
	c.Signature(&n.Signature)
}

func codeBlocks(c *object.Coder, blocks *[]*Block) {
	c.List(blocks, MaxRun, func(b **Block) { c.Nested(b, MaxBlockBytes, (*Block).Encode, DecodeBlock) })
}

func (w *Want) layout(c *object.Coder) {
	c.Hash(&w.ID)
	c.List(&w.Have, MaxRun, c.Hash)
}

func (s *PeerStatus) layout(c *object.Coder) {
	c.Hash(&s.Head)
	c.Uint(&s.Final)
	c.OptionalNested(&s.Vote, 512, func(vote *Attestation) []byte { return EncodeMessage(*vote) }, decodeAttestation)
}

func decodeAttestation(data []byte) (*Attestation, error) {
	m, err := DecodeMessage(data)
	if err != nil {
		return nil, fmt.Errorf("no attestation: %w", err)
	}
	vote, ok := m.(Attestation)
	if !ok {
		return nil, errors.New("no attestation")
	}
	return &vote, nil
}

func (a *Attestation) layout(c *object.Coder) {
	c.Uint(&a.Height)
	c.Hash(&a.ID)
	c.Hash(&a.Delegates)
	c.Key(&a.Signer)
	c.Signature(&a.Signature)
}
