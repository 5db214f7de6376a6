package consensus

import "aergo/repo/object"

// A rider is data of the driver that travels in the body of a block, ahead of the engine's operations.
// Engines skip it, and light clients never see it. Package term defines its contents.

// MaxRiderBytes bounds a rider.
const MaxRiderBytes = 24 << 10

// JoinBody returns the body with a rider and an engine's operations. Either may be empty.
func JoinBody(rider, operations []byte) []byte {
	if len(rider) == 0 {
		return operations
	}
	return append(object.AppendBytes(nil, rider), operations...)
}

// SplitBody is the inverse of JoinBody. A rider is a byte string and operations are an array, so the two
// cannot be confused. A malformed rider is returned among the operations, where it makes the block invalid.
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

// EngineBody returns the engine's part of the body.
func (b *Block) EngineBody() []byte {
	_, operations := SplitBody(b.Body)
	return operations
}
