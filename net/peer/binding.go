package peer

import "aergo/repo/object"

// Bind returns a stream that has a method Binding, as transfer.BoundStream requires. server is the peer that
// accepted the stream. Only that peer can accept a stream under its ID, so a signature over the binding is of
// no use to any other.
func Bind(s Stream, server ID) Stream { return boundStream{s, server} }

type boundStream struct {
	Stream
	server ID
}

// Binding returns the hash of the server's ID.
func (s boundStream) Binding() (object.Hash, error) {
	return object.Sum([]byte("aergo/node/" + s.server)), nil
}
