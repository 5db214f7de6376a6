package consensus

import (
	"fmt"

	"aergo/repo/key"
	"aergo/repo/object"
)

// Record is data that an engine stores on disk. After a restart the engine is restored from its records.
type Record struct {
	Kind RecordKind
	Data []byte
}

// RecordKind is the kind of a Record.
type RecordKind uint8

// The kinds of record. A vote state holds the votes that the node's delegate must not contradict, and
// replaces all earlier vote states. A state is a snapshot that replaces all earlier blocks, and can only be
// the first record.
const (
	RecordBlock     RecordKind = 1 // Block.Encode
	RecordVoteState RecordKind = 2 // engine-specific, except for the last element: see Record.Block
	RecordState     RecordKind = 3 // engine-specific, except for the first elements: see StateOf
	RecordOwn       RecordKind = 4 // shaped like a vote state, but does not replace earlier records
)

// maxRecordItems bounds the number of elements in the encoding of a RecordVoteState or RecordState.
const maxRecordItems = 64

// Block returns the block in r, or nil if there is none. For every engine, the last element of a
// RecordVoteState or RecordOwn is a block or an empty byte string. The error wraps object.ErrMalformed.
func (r Record) Block() (*Block, error) {
	switch r.Kind {
	case RecordBlock:
		return DecodeBlock(r.Data)
	case RecordState:
		return nil, nil
	}
	in := object.NewReader(r.Data)
	for range in.Array(maxRecordItems) - 1 {
		in.Skip(maxRecordItems)
	}
	block := in.Bytes(MaxBlockBytes)
	if err := in.End(); err != nil {
		return nil, fmt.Errorf("promise: %w", err)
	}
	if len(block) == 0 {
		return nil, nil
	}
	return DecodeBlock(block)
}

// StateOf returns the ID and height of the block after which a RecordState was taken. For every engine, a
// state begins with version, lineage, branch, ID and height. The error wraps object.ErrMalformed.
func StateOf(data []byte) (id object.Hash, height uint64, err error) {
	r := object.NewReader(data)
	if n := r.Array(maxRecordItems); r.Err() == nil && n < 5 {
		r.Fail("state of %d elements", n)
	}
	ReadVersion(r)
	_, _ = r.Hash(), r.Hash()
	id, height = r.Hash(), r.Uint()
	if r.Err() != nil {
		return id, 0, fmt.Errorf("state: %w", r.Err())
	}
	return id, height, nil
}

// BeginState starts the encoding of a consensus engine's saved state, an array whose length is the argument
// items. It writes the leading elements that all engines share; see StateOf.
func (g Genesis) BeginState(items int, id object.Hash, height uint64) []byte {
	b := object.AppendUint(object.AppendArray(nil, items), Version)
	b = object.AppendHash(b, g.Lineage)
	b = object.AppendHash(b, g.Branch)
	b = object.AppendHash(b, id)
	return object.AppendUint(b, height)
}

// DecodeState decodes a state with the given number of elements. It consumes version, lineage and branch, and
// calls read for the rest. The error wraps object.ErrMalformed, or ErrInvalid if the state belongs to another
// chain.
func (g Genesis) DecodeState(data []byte, items int, read func(*object.Reader)) error {
	r := object.NewReader(data)
	r.ArrayOf(items)
	ReadVersion(r)
	lineage, branch := r.Hash(), r.Hash()
	read(r)
	if err := r.End(); err != nil {
		return err
	}

	if lineage != g.Lineage || branch != g.Branch {
		return fmt.Errorf("state: %w: it belongs to another chain", ErrInvalid)
	}
	return nil
}

// Evidence is a pair of conflicting headers sealed by the same delegate.
type Evidence struct{ A, B SealedHeader }

// SealedHeader is an encoded header with its producer's seal.
type SealedHeader struct {
	Raw  []byte
	Seal key.Signature
}

// MaxEvidenceBytes bounds encoded evidence: two headers with their seals.
const MaxEvidenceBytes = 2*MaxRawBytes + 256

func (e *Evidence) layout(c *object.Coder) {
	c.Versioned(5, Version)
	e.codeHeaders(c)
}

func (e *Evidence) codeHeaders(c *object.Coder) {
	for _, s := range [...]*SealedHeader{&e.A, &e.B} {
		c.Bytes(&s.Raw, MaxRawBytes)
		c.Signature(&s.Seal)
	}
}

// EncodeEvidence returns the canonical encoding of evidence.
func EncodeEvidence(e Evidence) []byte { return object.Encode(nil, e.layout) }

// DecodeEvidence decodes evidence without verifying it. The error wraps object.ErrMalformed.
func DecodeEvidence(data []byte) (Evidence, error) { return object.Decode(data, (*Evidence).layout) }
