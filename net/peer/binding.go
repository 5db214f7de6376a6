package peer

import "aergo/repo/object"

// Bind wraps s in a stream with a Binding method, as transfer.BoundStream requires. The binding is a value
// that identifies server, the peer that accepted the stream. Only that peer can accept a stream under its ID,
// so no other peer can reuse a signature over the binding.
func Bind(s Stream, server ID) Stream { return boundStream{s, server} }

type boundStream struct {
	Stream
	server ID
}

// Binding returns the hash of the server's ID. Both ends of the stream know this value, and it differs
// between servers.
func (s boundStream) Binding() (object.Hash, error) {
	return object.Sum([]byte("aergo/node/" + s.server)), nil
}
