package rpc

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"aergo/internal/hint"
)

// ErrProtocol means that the other side of a socket sent a malformed or unexpected message.
var ErrProtocol = hint.With(errors.New("protocol error between this command and the daemon"),
	"restart aergo daemon, so that it runs the same version as this command")

// kind is the type of a message.
type kind uint8

// The kinds of message: those of a client first, then those of a server.
const (
	kindHello  kind = 1 + iota // a greeting
	kindCall                   // a call
	kindData                   // bytes from the reader argument
	kindEnd                    // a streamEnd: the reader argument is exhausted
	kindStop                   // asks the server to send no more items
	kindCancel                 // asks the server to cancel the call

	kindWelcome // a welcome
	kindRefuse  // a fault that ends the connection
	kindItems   // a JSON array of streamed items
	kindWant    // asks for more bytes from the reader argument
	kindNote    // a note
	kindValue   // one result of the method
	kindResult  // a result, which ends the call

	kindLimit
)

const (
	// frameHeaderBytes is the size of a frame header: the payload length and the call number, as 4 big-endian
	// bytes each, and one byte for the kind.
	frameHeaderBytes = 9
	// framePayloadBytes is the maximum payload of a frame. A longer message is split into frames, of which
	// all but the last are full and have the bit continued set in their kind.
	framePayloadBytes = 256 << 10
	continued         = 0x80

	maxSmallBytes = 64 << 10  // limit of a handshake message, note or streamEnd
	maxCallBytes  = 256 << 20 // limit of a call, an array of items, or a result with its error
	maxValueBytes = 512 << 20 // limit of one returned value
)

// maxMessageBytes returns how long a message of a kind may be.
func maxMessageBytes(k kind) int {
	switch k {
	case kindCall, kindItems, kindResult:
		return maxCallBytes
	case kindValue:
		return maxValueBytes
	case kindData:
		return framePayloadBytes
	case kindStop, kindCancel, kindWant:
		return 0
	case kindHello, kindEnd, kindWelcome, kindRefuse, kindNote:
	}
	return maxSmallBytes
}

// message is a protocol message, which may span several frames.
type message struct {
	kind    kind
	call    uint32 // the number of the call that it belongs to, from 1; 0 for none
	payload []byte
}

// appendMessage appends the frames of a message. It fails if the message is too long.
func appendMessage(to []byte, m message) ([]byte, error) {
	if len(m.payload) > maxMessageBytes(m.kind) {
		return to, hint.With(fmt.Errorf("rpc: message of %d bytes, limit is %d", len(m.payload), maxMessageBytes(m.kind)),
			"the request or its answer is too large to pass between this command and the daemon; "+
				"check with aergo op log whether it completed, and use less data at a time")
	}
	for rest := m.payload; ; {
		part := rest[:min(len(rest), framePayloadBytes)]
		rest = rest[len(part):]
		k := m.kind
		if len(rest) > 0 {
			k |= continued
		}
		to = binary.BigEndian.AppendUint32(to, uint32(len(part)))
		to = binary.BigEndian.AppendUint32(to, m.call)
		to = append(append(to, byte(k)), part...)
		if len(rest) == 0 {
			return to, nil
		}
	}
}

// readMessage reads one message. It allocates at most one frame more than it has received. The error is
// io.EOF if the stream ends before the message, wraps io.ErrUnexpectedEOF if it ends within the message, and
// wraps ErrProtocol for an invalid frame.
func readMessage(from io.Reader) (message, error) {
	var m message
	for first := true; ; first = false {
		var header [frameHeaderBytes]byte
		if _, err := io.ReadFull(from, header[:]); err != nil {
			if errors.Is(err, io.EOF) && !first {
				err = io.ErrUnexpectedEOF
			}
			return message{}, err
		}
		size, call, k := binary.BigEndian.Uint32(header[:]), binary.BigEndian.Uint32(header[4:]), kind(header[8])
		more := k&continued != 0
		k &^= continued
		switch {
		case k == 0 || k >= kindLimit:
			return message{}, fmt.Errorf("%w: kind %d", ErrProtocol, k)
		case first:
			m.kind, m.call = k, call
		case k != m.kind || call != m.call || size == 0:
			return message{}, fmt.Errorf("%w: a frame inside another message", ErrProtocol)
		}
		if size > framePayloadBytes || more && size != framePayloadBytes || len(m.payload)+int(size) > maxMessageBytes(k) {
			return message{}, fmt.Errorf("%w: frame of %d bytes", ErrProtocol, size)
		}
		was := len(m.payload)
		m.payload = append(m.payload, make([]byte, size)...)
		if _, err := io.ReadFull(from, m.payload[was:]); err != nil {
			return message{}, fmt.Errorf("rpc: %w", unexpected(err))
		}
		if !more {
			return m, nil
		}
	}
}

// unexpected turns io.EOF into io.ErrUnexpectedEOF.
func unexpected(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}
