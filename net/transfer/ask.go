package transfer

import (
	"context"
	"fmt"

	"aergo/repo/object"
)

// objectRequester asks the other side for objects. It is used by one goroutine.
type objectRequester struct {
	w     *wire
	codec *codec

	unanswered []int // the number of objects still due for each open request, oldest first
	scratch    []byte
}

// reply is one of the objects that the other side has sent in answer to a request. Its slices belong to the
// objectRequester, and are valid until the next receive.
type reply struct {
	data, seal []byte // data is empty if the other side lacks the object
	packed     []byte // the compressed form of data, if it was compressed individually
}

// want requests objects without waiting for the answer. The caller must not have more than maxAhead requests
// open.
func (a *objectRequester) want(hashes []object.Hash) error {
	if err := a.w.send(&want{hashes}); err != nil {
		return err
	}
	a.unanswered = append(a.unanswered, len(hashes))
	return nil
}

// receive waits for the next part of the answer to the oldest open request, and calls fn for each object in
// it, in the order of the request.
func (a *objectRequester) receive(fn func(reply) error) error {
	part, err := expect[*objects](a.w.answer(maxPartBytes + 16*maxWant))
	if err != nil {
		return err
	}
	if len(a.unanswered) == 0 || len(part.Sizes)/2 > a.unanswered[0] {
		return fmt.Errorf("%w: received objects that were not requested", ErrProtocol)
	}
	a.unanswered[0] -= len(part.Sizes) / 2
	if a.unanswered[0] == 0 {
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
		if size == 0 && sealSize > 0 && string(r.seal) != lackingSeal {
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

// history requests the IDs of up to limit blocks that are reachable from heads.
func (a *objectRequester) history(heads []object.Hash, limit int) ([]object.Hash, error) {
	if err := a.w.send(&history{Heads: heads, Limit: uint64(limit)}); err != nil {
		return nil, err
	}
	b, err := expect[*blocks](a.w.answer(maxHistory*object.HashSize + 64))
	if err != nil {
		return nil, err
	}
	if len(b.IDs) > limit {
		return nil, fmt.Errorf("%w: %d blocks were listed, but %d were requested", ErrProtocol, len(b.IDs), limit)
	}
	return b.IDs, nil
}

// unexpected returns the error for a message that is not allowed at this point. If the message is a refusal,
// the error is its *RemoteError.
func unexpected(m message) error {
	if r, ok := m.(*refusal); ok {
		return r.err()
	}
	return fmt.Errorf("%w: unexpected message of type %T", ErrProtocol, m)
}

// checkReply checks that a received object has the requested hash.
func checkReply(h object.Hash, r reply) error {
	if actual := object.Sum(r.data); actual != h {
		return fmt.Errorf("object %s: %w: the received data has the hash %s", h.Short(), ErrProtocol, actual.Short())
	}
	return nil
}

// interrupted returns ctx.Err() in place of a non-nil err if ctx is done, since err is then only a
// consequence.
func interrupted(ctx context.Context, err error) error {
	if err != nil && ctx.Err() != nil {
		return ctx.Err()
	}
	return err
}
