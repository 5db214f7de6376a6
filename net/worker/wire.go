package worker

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"aergo/internal/codec"
)

// A connection carries one job at a time, and the two sides take turns:
//
//	daemon                       worker
//	hello                        hello
//	call, summary or ping        ask, done or failed
//	answer, after an ask         ask, done or failed
//	cancel, after an ask         nothing
//
// A message is its kind, the length of its body in four bytes, and the body. A hello holds the program's
// version, and keeps this form for ever. All else may change between versions, which never work together.
type kind byte

const (
	kindHello kind = iota
	kindPing
	kindCall
	kindSummary
	kindAsk
	kindAnswer
	kindCancel
	kindDone
	kindFailed
)

// maxBodyBytes bounds a message between a daemon and a worker. A call or aggregate that needs a larger
// message runs in the daemon.
const maxBodyBytes = 64 << 20

var errTooLarge = fmt.Errorf("a message has more than %d bytes", maxBodyBytes)

// wire sends and receives messages. It is not safe for concurrent use.
type wire struct {
	net.Conn
	timeout time.Duration // the time limit per message; 0 for none
}

func (w *wire) deadline() time.Time {
	if w.timeout == 0 {
		return time.Time{}
	}
	return time.Now().Add(w.timeout)
}

// send sends a message. After errTooLarge the connection is still usable.
func (w *wire) send(k kind, body []byte) error {
	if len(body) > maxBodyBytes {
		return errTooLarge
	}
	if err := w.SetWriteDeadline(w.deadline()); err != nil {
		return err
	}
	message := append(make([]byte, 0, 5+len(body)), byte(k))
	message = binary.BigEndian.AppendUint32(message, uint32(len(body)))
	_, err := w.Write(append(message, body...))
	return err
}

// receive returns the next message. The caller may keep its body.
func (w *wire) receive() (kind, []byte, error) {
	if err := w.SetReadDeadline(w.deadline()); err != nil {
		return 0, nil, err
	}
	var head [5]byte
	if _, err := io.ReadFull(w, head[:]); err != nil {
		return 0, nil, err
	}
	size := binary.BigEndian.Uint32(head[1:])
	if size > maxBodyBytes {
		return 0, nil, codec.ErrMalformed
	}
	body := make([]byte, size)
	_, err := io.ReadFull(w, body)
	return kind(head[0]), body, err
}

var errOtherVersion = errors.New("the versions differ")

// greet exchanges versions. The worker answers before it compares, so that both sides can log the reason.
func (w *wire) greet(version string, isDaemon bool) error {
	if isDaemon {
		if err := w.send(kindHello, []byte(version)); err != nil {
			return err
		}
	}
	_, other, err := w.receive()
	if err == nil && !isDaemon {
		err = w.send(kindHello, []byte(version))
	}
	if err == nil && string(other) != version {
		err = fmt.Errorf("%w: this side is %s, and the other side %.100q", errOtherVersion, version, other)
	}
	return err
}

// report is the body of a message of kindDone.
type report struct {
	result       []byte
	hits, misses uint64 // this job's hits and misses in the worker's cache
}

func (r *report) layout(c *codec.Codec) {
	c.Bytes(&r.result)
	codec.Int(c, &r.hits)
	codec.Int(c, &r.misses)
}
