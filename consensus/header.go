package consensus

import (
	"bytes"
	"fmt"

	"aergo/internal/problem"
	"aergo/repo/key"
	"aergo/repo/object"
)

// The format version and size limits of headers and blocks.
const (
	Version       = 1
	MaxExtraBytes = object.MaxConsensusBytes
	MaxBodyBytes  = 64 << 10 // size of Block.Body
	MaxRawBytes   = 72 << 10 // size of an encoded header
	headerItems   = 13
)

// Header is the part of a block header that consensus reads. Headers of the delegates' chain have no other
// fields, and use Encode and DecodeHeader.
type Header struct {
	Lineage       object.Hash
	Branch        object.Hash // zero on the Directory's own chain
	Height        uint64
	Slot          uint64
	TimeMillis    uint64
	Parent        object.Hash
	Content       object.Hash // hash of the block's content, which consensus does not read; zero for an idle block
	Operations    object.Hash // HashBody of Block.Body
	Delegates     object.Hash // HashKeys of the set that makes this height final
	NextDelegates object.Hash // HashKeys of the set of the next height
	Producer      key.Public
	Extra         []byte // engine-specific; at most MaxExtraBytes
}

// Block is a header, its producer's signature on the ID (the seal, in key.DomainBlock), and a body with
// operations on the set of delegates. It is immutable.
type Block struct {
	Header
	ID   object.Hash // Sum(Raw)
	Raw  []byte
	Seal key.Signature
	Body []byte
}

// NewBlock assembles a block from its parts, and retains the slices. It checks the sizes and the hash of the
// body, but does not verify the seal.
func NewBlock(raw []byte, seal key.Signature, body []byte) (*Block, error) {
	if len(raw) > MaxRawBytes || len(body) > MaxBodyBytes {
		return nil, malformedBlock(fmt.Errorf("%w: block of %d and %d bytes", object.ErrMalformed, len(raw), len(body)))
	}
	h, err := DecodeHeader(raw)
	if err != nil {
		return nil, err
	}
	if h.Operations != HashBody(body) {
		return nil, malformedBlock(fmt.Errorf("%w: the body does not match the header", object.ErrMalformed))
	}
	return &Block{Header: *h, ID: object.Sum(raw), Raw: raw, Seal: seal, Body: body}, nil
}

// HashBody returns the value of Header.Operations for a body: its hash, or zero for an empty body.
func HashBody(body []byte) object.Hash {
	if len(body) == 0 {
		return object.Hash{}
	}
	return object.Sum(body)
}

func (h *Header) layout(c *object.Coder) {
	c.Versioned(headerItems, Version)
	c.Hash(&h.Lineage)
	c.Hash(&h.Branch)
	c.Uint(&h.Height)
	c.Uint(&h.Slot)
	c.Uint(&h.TimeMillis)
	for _, hash := range [...]*object.Hash{&h.Parent, &h.Content, &h.Operations, &h.Delegates, &h.NextDelegates} {
		c.Hash(hash)
	}
	c.Key(&h.Producer)
	c.Bytes(&h.Extra, MaxExtraBytes)
}

// Encode returns the canonical encoding of h.
func (h *Header) Encode() []byte { return object.Encode(make([]byte, 0, 384+len(h.Extra)), h.layout) }

// Equal reports whether two headers have the same fields.
func (h *Header) Equal(other *Header) bool { return bytes.Equal(h.Encode(), other.Encode()) }

// DecodeHeader decodes a header written by Header.Encode. The error wraps object.ErrMalformed.
func DecodeHeader(raw []byte) (*Header, error) { return object.DecodeNew(raw, (*Header).layout) }

func (b *Block) layout(c *object.Coder) {
	c.Versioned(4, Version)
	c.Bytes(&b.Raw, MaxRawBytes)
	c.Signature(&b.Seal)
	c.Bytes(&b.Body, MaxBodyBytes)
}

// Encode returns the canonical encoding of b: raw header, seal and body.
func (b *Block) Encode() []byte {
	return object.Encode(make([]byte, 0, len(b.Raw)+len(b.Body)+96), b.layout)
}

// DecodeBlock decodes a block written by Block.Encode. It does not verify the seal.
func DecodeBlock(data []byte) (*Block, error) {
	b, err := object.Decode(data, (*Block).layout)
	if err != nil {
		return nil, err
	}
	return NewBlock(b.Raw, b.Seal, b.Body)
}

// ReadVersion reads and checks the version number at the beginning of a record.
func ReadVersion(r *object.Reader) {
	r.Version(Version)
}

// ReadKey reads a public key. It does not check that the key is a point of the curve.
func ReadKey(r *object.Reader) (k key.Public) {
	r.Coder().Key(&k)
	return k
}

// ReadSignature reads a signature without verifying it.
func ReadSignature(r *object.Reader) (s key.Signature) {
	r.Coder().Signature(&s)
	return s
}

// malformedBlock wraps err with an explanation for users: the error is about a block from the network, and
// not about the repository's data.
func malformedBlock(err error) error {
	return problem.Explain(err, "a block of the network is malformed or too large, so it was rejected",
		"aergo network status shows whether the network still works; if this repeats, compare aergo version on all delegates")
}
