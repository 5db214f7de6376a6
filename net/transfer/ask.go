package transfer

import (
	"context"
	"errors"
	"fmt"
	"io"

	"aergo/repo/object"
)

// objectRequester asks the other side for objects. It is used by one goroutine.
type objectRequester struct {
	w     *wire
	codec *codec

	unanswered []int // how many objects each request waits for, in order
	scratch    []byte
}

// reply is one object of an answer. The bytes belong to the objectRequester, and are valid until it receives
// again.
type reply struct {
	data, seal []byte // no data if the other side does not have it
	packed     []byte // data as it came, if it was compressed by itself
}

// want asks for objects and does not wait for the answer. There are at most maxAhead
// requests that wait.
func (a *objectRequester) want(hashes []object.Hash) error {
	if err := a.w.send(&want{hashes}); err != nil {
		return err
	}
	a.unanswered = append(a.unanswered, len(hashes))
	return nil
}

// receive waits for a part of the answer to the oldest request, and calls fn for each
// object in it, in the order in which they were asked for.
func (a *objectRequester) receive(fn func(reply) error) error {
	part, err := expect[*objects](a.message(maxPartBytes + 16*maxWant))
	if err != nil {
		return err
	}
	if len(a.unanswered) == 0 || len(part.Sizes)/2 > a.unanswered[0] {
		return fmt.Errorf("%w: received objects that were not requested", ErrProtocol)
	}
	if a.unanswered[0] -= len(part.Sizes) / 2; a.unanswered[0] == 0 {
		a.unanswered = a.unanswered[1:]
	}
	plain, err := a.codec.unpack(part, a.scratch)
	if err != nil {
		return err
	}
	if part.Codec != codecPlain {
		a.scratch = plain
	}
	for i := 0; i < len(part.Sizes); i += 2 {
		size, sealSize := int(part.Sizes[i]), int(part.Sizes[i+1])
		r := reply{data: plain[:size:size], seal: plain[size : size+sealSize : size+sealSize]}
		plain = plain[size+sealSize:]
		if size == 0 && sealSize > 0 && (string(r.seal) != lackingSeal || a.w.version < versionPruned) {
			return fmt.Errorf("%w: received a seal without an object", ErrProtocol)
		}
		if len(part.Sizes) == 2 && part.Codec != codecPlain && sealSize == 0 {
			r.packed = part.Stored
		}
		if err := fn(r); err != nil {
			return err
		}
	}
	return nil
}

// history asks for the blocks that the heads lead to.
func (a *objectRequester) history(heads []object.Hash, limit int) ([]object.Hash, error) {
	if err := a.w.send(&history{Heads: heads, Limit: uint64(limit)}); err != nil {
		return nil, err
	}
	b, err := expect[*blocks](a.message(maxHistory*object.HashSize + 64))
	if err != nil {
		return nil, err
	}
	if len(b.IDs) > limit {
		return nil, fmt.Errorf("%w: %d blocks were listed, but %d were requested", ErrProtocol, len(b.IDs), limit)
	}
	return b.IDs, nil
}

// message receives a message that has been asked for.
func (a *objectRequester) message(maxBytes int) (message, error) {
	m, err := a.w.receive(maxBytes, a.w.timeouts.Turn)
	if errors.Is(err, io.EOF) {
		err = fmt.Errorf("%w: the other side closed the connection", ErrCut)
	}
	return m, err
}

// unexpected is the error of a message that is not allowed at this point: what the other side says, if it
// says why.
func unexpected(m message) error {
	if r, ok := m.(*refusal); ok {
		return r.err()
	}
	return fmt.Errorf("%w: unexpected message of type %T", ErrProtocol, m)
}

// checkReply checks that an object is what was asked for.
func checkReply(h object.Hash, r reply) error {
	if actual := object.Sum(r.data); actual != h {
		return fmt.Errorf("object %s: %w: the received data has the hash %s", h.Short(), ErrProtocol, actual.Short())
	}
	return nil
}

// interrupted prefers the reason why ctx ended to what came of it.
func interrupted(ctx context.Context, err error) error {
	if err != nil && ctx.Err() != nil {
		return ctx.Err()
	}
	return err
}
