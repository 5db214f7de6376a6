package tunnel

import (
	"encoding/binary"
	"time"
)

const (
	// pathSuffix follows the address of a repository in every request.
	pathSuffix = "/-/transfer"
	// mediaType is the content type of requests and answers. An answer of another type does not come from a
	// Server.
	mediaType = "application/vnd.aergo.tunnel.v1"

	maxSendBytes   = 768 << 10 // stream bytes per request; nginx accepts 1 MiB by default
	maxBufferBytes = 2 << 20   // buffered per direction at each end, and so the most in one answer

	maxHold = 20 * time.Second // the longest wait of a request at the server; proxies mostly allow 30s
)

// operation is the type of a request.
type operation byte

const (
	verbOpen    operation = iota + 1
	verbSend              // carries stream bytes that start at the offset
	verbReceive           // confirms the bytes before the offset, and asks for the next
	verbEnd
)

// streamID identifies a stream. The server chooses it at random.
type streamID [16]byte

// request is the header with which the body of each HTTP request of a tunnel begins.
type request struct {
	verb   operation
	stream streamID
	offset uint64
	hold   time.Duration // how long the server may hold the request; sent in milliseconds
}

const requestBytes = 1 + len(streamID{}) + 8 + 4

func (r request) append(b []byte) []byte {
	b = append(append(b, byte(r.verb)), r.stream[:]...)
	b = binary.BigEndian.AppendUint64(b, r.offset)
	return binary.BigEndian.AppendUint32(b, uint32(r.hold.Milliseconds()))
}

// parseRequest splits the body of an HTTP request into its fixed-size header, returned as r, and the stream's
// data that follows the header.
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
	stateDone  state = iota // followed by the stream's ID after an open, or by data after a receive
	stateLater              // the buffer is full, or there are too many streams
	stateEnded              // the server has closed the stream, and all its bytes were delivered
	stateGone               // the server knows no such stream
)
