package consensus

import "aergo/repo/object"

// A rider is extra data at the start of a block's body, ahead of the consensus engine's operations. It
// belongs to the driver, the code that runs the engine. Engines skip a rider, and light clients never see it.
// Package term defines its contents.

// MaxRiderBytes is the maximum size of a rider: the extra data that a block's body carries ahead of the
// consensus engine's operations.
const MaxRiderBytes = 24 << 10

// JoinBody returns a block body that consists of rider, a prefix of extra data that the engine does not
// interpret, followed by the engine's encoded operations. Either part may be empty.
func JoinBody(rider, operations []byte) []byte {
	if len(rider) == 0 {
		return operations
	}
	return append(object.AppendBytes(nil, rider), operations...)
}

// SplitBody is the inverse of JoinBody: it splits a block's body into the rider, an optional prefix of extra
// data, and the engine's operations. A rider is encoded as a byte string and the operations as an array, so
// the two cannot be confused. A malformed rider is returned as part of the operations, where it makes the
// block invalid.
func SplitBody(body []byte) (rider, operations []byte) {
	const majorType, byteString = 0xe0, 0x40
	if len(body) == 0 || body[0]&majorType != byteString {
		return nil, body
	}
	rider = object.NewReader(body).Bytes(MaxRiderBytes)
	if len(rider) == 0 {
		return nil, body
	}
	return rider, body[len(object.AppendBytes(nil, rider)):]
}

// EngineBody returns the part of the block's body that the consensus engine interprets; see [SplitBody].
func (b *Block) EngineBody() []byte {
	_, operations := SplitBody(b.Body)
	return operations
}
