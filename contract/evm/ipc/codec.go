package ipc

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"
)

// frameKind is the first byte of a frame, and identifies its message.
type frameKind byte

const (
	kindJob    frameKind = iota + 1 // from the host; may also precede the answer to kindCall
	kindAnswer                      // from the host
	kindAbort                       // from the host, instead of an answer: the job ends without a result
	kindResult                      // this and the following kinds are from the machine
	kindAdmit
	kindAccount
	kindCode
	kindSlot
	kindCall
	kindUndo
)

var errMalformed = errors.New("malformed message")

// conn sends and receives frames. A frame is a kind byte, the four-byte length of the payload, and the fields
// of a message.
type conn struct {
	in  *bufio.Reader
	out io.Writer

	buf [1024]byte // avoids an allocation when sending a small frame
}

func newConn(in io.Reader, out io.Writer) conn {
	return conn{in: bufio.NewReader(in), out: out}
}

const headBytes = 5

// send writes a frame with a single Write. Each field must be a pointer of a type that codec.all supports.
func (l *conn) send(k frameKind, fields ...any) error {
	c := codec{data: l.buf[:headBytes]}
	c.all(fields...)

	c.data[0] = byte(k)
	binary.BigEndian.PutUint32(c.data[1:], uint32(len(c.data)-headBytes))
	_, err := l.out.Write(c.data)
	return err
}

// frame is a received message.
type frame struct {
	kind frameKind
	data []byte
}

func (l *conn) receive() (frame, error) {
	var head [headBytes]byte
	if _, err := io.ReadFull(l.in, head[:]); err != nil {
		return frame{}, err
	}
	f := frame{frameKind(head[0]), make([]byte, binary.BigEndian.Uint32(head[1:]))}
	_, err := io.ReadFull(l.in, f.data)
	return f, err
}

// read decodes the frame into fields, which may alias the frame's bytes.
func (f frame) read(fields ...any) error {
	c := codec{data: f.data, isReading: true}
	c.all(fields...)
	if c.isShort || len(c.data) != 0 {
		return errMalformed
	}
	return nil
}

// codec either encodes or decodes fields, so that each message needs to list its fields only once.
type codec struct {
	data               []byte // the output so far, or the remaining input
	isReading, isShort bool
}

// all encodes or decodes each of fields, which are pointers to values or messages.
func (c *codec) all(fields ...any) {
	for _, field := range fields {
		switch f := field.(type) {
		case *Address:
			c.fixed(f[:])
		case *Word:
			c.fixed(f[:])
		case *uint64:
			c.number(f)
		case *bool:
			c.flag(f)
		case *[]byte:
			c.bytes(f)
		case *string:
			b := []byte(*f)
			c.bytes(&b)
			*f = string(b)
		default:
			c.message(field)
		}
	}
}

func (c *codec) message(message any) {
	switch m := message.(type) {
	case *Job:
		c.all(&m.Fork, &m.ID, &m.GasLimit, &m.HasFees, &m.BaseFee, &m.Coinbase, &m.Number, &m.Seconds, &m.Parent)
		c.all(&m.Signed, &m.Route, &m.Value, &m.Gas, &m.Data, &m.IsCall, &m.Salt, &m.IsInner)
		list(c, &m.Transient)
	case *Route:
		c.all(&m.Sender, &m.To, &m.Creates)
	case *Admission:
		c.all(&m.Route, &m.Gas, &m.Nonce)
	case *Account:
		c.all(&m.Balance, &m.Nonce, &m.CodeHash)
	case *Changes:
		list(c, &m.Accounts)
		list(c, &m.Slots)
		list(c, &m.Logs)
	case *AccountChange:
		c.all(&m.Address, &m.Account, &m.Code, &m.IsDestroyed)
	case *Slot:
		c.all(&m.Address, &m.Key, &m.Value)
	case *Log:
		c.all(&m.Address, &m.Data)
		list(c, &m.Topics)
	case *Outcall:
		c.all(&m.Changes, &m.Caller, &m.Input, &m.Gas)
		list(c, &m.Transient)
	case *CallResult:
		c.all(&m.Failure, &m.Output, &m.Gas)
	case *Result:
		c.all(&m.Refusal, &m.CallResult, &m.Refund, &m.Created, &m.Changes)
	default:
		panic("pipe: a field of an unknown type")
	}
}

func list[T any](c *codec, elements *[]T) {
	n := c.length(len(*elements))
	if c.isReading && n > 0 {
		*elements = make([]T, n)
	}
	for i := range n {
		c.all(&(*elements)[i])
	}
}

// length encodes the count n, or decodes a count. A decoded count must not exceed the remaining bytes, since
// each element takes at least one.
func (c *codec) length(n int) int {
	u := uint64(n)
	c.number(&u)
	if c.isReading && u > uint64(len(c.data)) {
		c.isShort = true
		return 0
	}
	return int(u)
}

func (c *codec) bytes(b *[]byte) {
	n := c.length(len(*b))
	if !c.isReading {
		c.data = append(c.data, *b...)
	} else if n > 0 {
		*b, c.data = c.data[:n:n], c.data[n:]
	}
}

func (c *codec) fixed(b []byte) {
	if !c.isReading {
		c.data = append(c.data, b...)
		return
	}
	n := copy(b, c.data)
	c.data, c.isShort = c.data[n:], c.isShort || n < len(b)
}

func (c *codec) number(u *uint64) {
	if !c.isReading {
		c.data = binary.AppendUvarint(c.data, *u)
		return
	}
	v, n := binary.Uvarint(c.data)
	*u, c.data, c.isShort = v, c.data[max(n, 0):], c.isShort || n <= 0
}

func (c *codec) flag(b *bool) {
	var u uint64
	if *b {
		u = 1
	}
	c.number(&u)
	*b = u != 0
}
