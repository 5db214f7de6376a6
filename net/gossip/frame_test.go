package gossip

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"testing"
	"time"

	"aergo/internal/test/must"
)

// buffer is an in-memory stream that reads back the bytes written to it.
type buffer struct{ bytes.Buffer }

func (*buffer) Close() error                     { return nil }
func (*buffer) Reset() error                     { return nil }
func (*buffer) SetReadDeadline(time.Time) error  { return nil }
func (*buffer) SetWriteDeadline(time.Time) error { return nil }

func frameHeader(size uint32, k kind, number uint64) []byte {
	out := binary.BigEndian.AppendUint32(nil, size)
	return binary.BigEndian.AppendUint64(append(out, byte(k)), number)
}

func TestFramesRoundTrip(t *testing.T) {
	limits := Limits{}.withDefaults()
	for _, f := range []frame{
		{kind: kindMessage}, {kind: kindMessage, data: []byte("x")}, {kind: kindRequest, number: 7, data: make([]byte, 1<<20)},
		{kind: kindMessage, data: bytes.Repeat([]byte("abc"), 5<<20)}, {kind: kindPing, number: 1<<64 - 1},
	} {
		var b buffer
		must.Do(t, writeFrames(&b, f))
		got, err := readFrame(&b, limits, kindMessage, kindPing)
		if err != nil || got.kind != f.kind || got.number != f.number || !bytes.Equal(got.data, f.data) || b.Len() != 0 {
			t.Errorf("kind %d with %d bytes: %d bytes, %v", f.kind, len(f.data), len(got.data), err)
		}
	}
}

func TestReadFrameRejectsTruncatedAndInvalidFrames(t *testing.T) {
	limits := Limits{}.withDefaults()
	for name, c := range map[string]struct {
		data []byte
		want error
	}{
		"nothing":                {nil, io.EOF},
		"half a head":            {frameHeader(0, kindPing, 1)[:5], io.ErrUnexpectedEOF},
		"more than comes":        {append(frameHeader(5, kindMessage, 0), 1, 2), io.ErrUnexpectedEOF},
		"a lie about the length": {frameHeader(16<<20, kindMessage, 0), io.ErrUnexpectedEOF},
		"too long a message":     {frameHeader(16<<20+1, kindMessage, 0), errFrame},
		"too long a request":     {frameHeader(1<<20+1, kindRequest, 1), errFrame},
		"all ones":               {bytes.Repeat([]byte{0xff}, 64), errFrame},
		"a ping with data":       {append(frameHeader(1, kindPing, 1), 1), errFrame},
		"a message with number":  {frameHeader(0, kindMessage, 1), errFrame},
		"an answer to nothing":   {frameHeader(0, kindAnswer, 1), errFrame},
	} {
		if _, err := readFrame(bytes.NewReader(c.data), limits, kindMessage, kindPing); !errors.Is(err, c.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func FuzzFrame(f *testing.F) {
	f.Add(frameHeader(0, kindPing, 1), false)
	f.Add(append(frameHeader(3, kindMessage, 0), "abc"...), false)
	f.Add(append(frameHeader(3, kindFailure, 9), "abc"...), true)
	f.Add(bytes.Repeat([]byte{0xff}, 20), true)
	limits := Limits{MessageBytes: 1 << 10, RequestBytes: 1 << 8}.withDefaults()
	f.Fuzz(func(t *testing.T, data []byte, answers bool) {
		from, to := kindMessage, kindPing
		if answers {
			from, to = kindAnswer, kindPong
		}
		r := bytes.NewReader(data)
		got, err := readFrame(r, limits, from, to)
		if err != nil {
			return
		}
		if got.kind < from || got.kind > to || len(got.data) > limits.maxBytes(got.kind) {
			t.Fatalf("kind %d with %d bytes", got.kind, len(got.data))
		}
		var b buffer
		must.Do(t, writeFrames(&b, got))
		if !bytes.Equal(b.Bytes(), data[:len(data)-r.Len()]) {
			t.Fatalf("%x is written as %x", data, b.Bytes())
		}
	})
}

func FuzzEnvelope(f *testing.F) {
	f.Add([]byte{})
	f.Add(envelope(1, 2, []byte("abc")))
	f.Fuzz(func(t *testing.T, data []byte) {
		message, ok := unwrap(data)
		if ok != (len(data) >= envelopeBytes) {
			t.Fatalf("%x: %t", data, ok)
		}
		if ok && !bytes.Equal(envelope(binary.BigEndian.Uint64(data), binary.BigEndian.Uint64(data[8:]), message), data) {
			t.Fatalf("%x comes back otherwise", data)
		}
	})
}
