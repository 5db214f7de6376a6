package sqlshell

import (
	"bytes"
	"context"
	"io"
)

const ctrlC = 3

// eraseLine is the key sequence that replaces Ctrl-C: end of line, erase line, enter.
const eraseLine = "\x05\x15\r"

// keyReader reads keystrokes, even while a statement runs. It is an io.Reader for a single goroutine.
type keyReader struct {
	ctx         context.Context
	typed       chan []byte
	failed      error // the read error that closed the channel typed
	rest        []byte
	interrupted bool
}

func newKeyReader(ctx context.Context, in io.Reader) *keyReader {
	k := &keyReader{ctx: ctx, typed: make(chan []byte)}
	go func() {
		defer close(k.typed)
		for {
			buf := make([]byte, 256)
			n, err := in.Read(buf)
			if n > 0 {
				select {
				case k.typed <- buf[:n]:
				case <-ctx.Done():
					return
				}
			}
			if err != nil {
				k.failed = err
				return
			}
		}
	}()
	return k
}

// Read implements io.Reader. It turns Ctrl-C into keys that clear and end the line; see tookInterrupt.
func (k *keyReader) Read(p []byte) (int, error) {
	if len(k.rest) == 0 {
		select {
		case <-k.ctx.Done():
			return 0, k.ctx.Err()
		case typed, ok := <-k.typed:
			if !ok {
				return 0, k.failed
			}
			k.rest = typed
		}
	}
	if k.rest[0] == ctrlC && len(p) >= len(eraseLine) {
		k.rest, k.interrupted = k.rest[1:], true
		return copy(p, eraseLine), nil
	}
	end := len(k.rest)
	if at := bytes.IndexByte(k.rest, ctrlC); at > 0 {
		end = at
	}
	n := copy(p, k.rest[:end])
	k.rest = k.rest[n:]
	return n, nil
}

// tookInterrupt reports whether Ctrl-C ended the last line, and clears that flag.
func (k *keyReader) tookInterrupt() bool {
	was := k.interrupted
	k.interrupted = false
	return was
}

// runInterruptible runs fn with a context that Ctrl-C cancels. Other input that is typed meanwhile is
// buffered for the next line.
func (k *keyReader) runInterruptible(ctx context.Context, fn func(ctx context.Context) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	done := make(chan error, 1)
	go func() { done <- fn(ctx) }()
	typed := k.typed
	for {
		select {
		case err := <-done:
			return err
		case more, ok := <-typed:
			if !ok {
				typed = nil // the terminal was closed; the next Read reports it
				continue
			}
			if at := bytes.LastIndexByte(more, ctrlC); at >= 0 {
				cancel()
				k.rest, more = nil, more[at+1:]
			}
			k.rest = append(k.rest, more...)
		}
	}
}
