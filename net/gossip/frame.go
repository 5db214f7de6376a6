package gossip

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	pool "github.com/libp2p/go-buffer-pool"

	"aergo/net/peer"
)

// Prefixes of protocol names. The name of the network follows.
const (
	directProtocol = "/aergo/network/1/"
	spreadProtocol = "/aergo/gossip/1/"
)

// kind is the type of a frame.
type kind uint8

// The types of frames. Answers are sent by the side that has accepted the stream.
const (
	kindMessage kind = iota
	kindRequest
	kindPing
	kindAnswer
	kindFailure
	kindPong
)

const (
	headerBytes  = 13       // the data length (4), kind (1) and number (8)
	growBytes    = 64 << 10 // smallest step by which a buffer grows
	failureBytes = 1 << 10
)

// errFrame says that the other side violates the protocol.
var errFrame = errors.New("bad frame")

// frame is the unit of data on a stream.
type frame struct {
	kind   kind
	number uint64 // number of the request or ping; 0 for messages
	data   []byte
}

// maxBytes returns the limit for the data of a frame.
func (l Limits) maxBytes(k kind) int {
	switch k {
	case kindMessage, kindAnswer:
		return l.MessageBytes
	case kindRequest:
		return l.RequestBytes
	case kindFailure:
		return failureBytes
	}
	return 0
}

// timeoutReader is a reader with a timeout for each read.
type timeoutReader struct{ peer.Stream }

// Read implements io.Reader.
func (r timeoutReader) Read(p []byte) (int, error) {
	if err := r.SetReadDeadline(time.Now().Add(idleTimeout)); err != nil {
		return 0, err
	}
	return r.Stream.Read(p)
}

// readFrame reads a frame whose kind must be between from and to. Its buffer grows only with the data
// received, to at most about twice that size, whatever length the frame claims.
func readFrame(r io.Reader, limits Limits, from, to kind) (frame, error) {
	var head [headerBytes]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return frame{}, err
	}
	size := int64(binary.BigEndian.Uint32(head[:]))
	f := frame{kind: kind(head[4]), number: binary.BigEndian.Uint64(head[5:])}
	switch {
	case f.kind < from || f.kind > to:
		return frame{}, fmt.Errorf("%w: kind %d", errFrame, f.kind)
	case size > int64(limits.maxBytes(f.kind)):
		return frame{}, fmt.Errorf("%w: %d bytes of kind %d", errFrame, size, f.kind)
	case f.kind == kindMessage && f.number != 0:
		return frame{}, fmt.Errorf("%w: a message with a number", errFrame)
	}
	for left := int(size); left > 0; {
		step := min(left, max(growBytes, len(f.data))) // double the buffer each time
		at := len(f.data)
		f.data = slices.Grow(f.data, step)[:at+step]
		if _, err := io.ReadFull(r, f.data[at:]); err != nil {
			if errors.Is(err, io.EOF) {
				err = io.ErrUnexpectedEOF
			}
			return frame{}, err
		}
		left -= step
	}
	return f, nil
}

// writeStep is the number of bytes that a receiving member of the gossip network must read within the time
// writeWait.
const (
	writeStep = 256 << 10
	writeWait = 20 * time.Second
)

// writeFrames writes frames in order, coalescing small ones into one write. The deadline is renewed for every
// writeStep bytes.
func writeFrames(s peer.Stream, all ...frame) error {
	size := 0
	for i := range all {
		size += headerBytes + len(all[i].data)
	}
	buf := pool.Get(min(size, writeStep+headerBytes))[:0]
	defer pool.Put(buf)
	write := func() error {
		if err := s.SetWriteDeadline(time.Now().Add(writeWait)); err != nil {
			return err
		}
		_, err := s.Write(buf)
		buf = buf[:0]
		return err
	}
	for i := range all {
		buf = binary.BigEndian.AppendUint32(buf, uint32(len(all[i].data)))
		buf = append(buf, byte(all[i].kind))
		buf = binary.BigEndian.AppendUint64(buf, all[i].number)
		for rest := all[i].data; len(rest) > 0; {
			n := min(len(rest), max(writeStep-len(buf), 0))
			buf, rest = append(buf, rest[:n]...), rest[n:]
			if len(buf) < writeStep {
				continue
			}
			if err := write(); err != nil {
				return err
			}
		}
	}
	if len(buf) == 0 {
		return nil
	}
	return write()
}

// envelopeBytes is the size of the prefix of a broadcast message. The prefix is two numbers that make the
// message unique, so that the router does not drop it as a duplicate of an earlier one.
const envelopeBytes = 16

func envelope(run, counter uint64, message []byte) []byte {
	out := make([]byte, envelopeBytes, envelopeBytes+len(message))
	binary.BigEndian.PutUint64(out, run)
	binary.BigEndian.PutUint64(out[8:], counter)
	return append(out, message...)
}

// unwrap returns the message without its prefix, and false if it is too short.
func unwrap(data []byte) (message []byte, ok bool) {
	if len(data) < envelopeBytes {
		return nil, false
	}
	return data[envelopeBytes:], true
}
