package tunnel

import (
	"encoding/binary"
	"time"
)

const (
	// pathSuffix follows the address of a repository in every request.
	pathSuffix = "/-/transfer"
	// mediaType is that of requests and answers. An answer of another type is not the server's.
	mediaType = "application/vnd.aergo.tunnel.v1"

	maxSendBytes   = 768 << 10 // of the stream in one request; nginx takes 1 MiB unless it is told otherwise
	maxBufferBytes = 2 << 20   // that one end holds in each direction, and so of the stream in one answer

	maxHold = 20 * time.Second // that a request waits at the server; few proxies give up before 30
)

// operation is the type of a request.
type operation byte

const (
	verbOpen    operation = iota + 1
	verbSend              // here are bytes from the offset on
	verbReceive           // all before the offset has come; give what follows
	verbEnd
)

// streamID names a stream. The server draws it.
type streamID [16]byte

// request is the head of a request's body.
type request struct {
	verb   operation
	stream streamID
	offset uint64
	hold   time.Duration // in whole milliseconds
}

const requestBytes = 1 + len(streamID{}) + 8 + 4

func (r request) append(b []byte) []byte {
	b = append(append(b, byte(r.verb)), r.stream[:]...)
	b = binary.BigEndian.AppendUint64(b, r.offset)
	return binary.BigEndian.AppendUint32(b, uint32(r.hold.Milliseconds()))
}

// parseRequest splits a body into its head and the bytes of the stream.
func parseRequest(body []byte) (r request, data []byte, ok bool) {
	if len(body) < requestBytes {
		return request{}, nil, false
	}

	r = request{
		verb:   operation(body[0]),
		stream: streamID(body[1:17]),
		offset: binary.BigEndian.Uint64(body[17:]),
		hold:   time.Duration(binary.BigEndian.Uint32(body[25:])) * time.Millisecond,
	}
	data = body[requestBytes:]
	return r, data, r.verb >= verbOpen && r.verb <= verbEnd && (r.verb == verbSend || len(data) == 0)
}

// state is the first byte of an answer's body.
type state byte

const (
	stateDone  state = iota // a stream's name follows after an open, and its bytes after a receive
	stateLater              // the buffer is full, or there are too many streams
	stateEnded              // the server has closed the stream, and all its bytes have come
	stateGone               // the server knows no such stream
)
