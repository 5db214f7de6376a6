package transfer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"aergo/internal/problem"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/store"
)

// objectServer serves the objects of a source. It is used by one goroutine.
type objectServer struct {
	w      *wire
	codec  *codec
	source repo.Source

	sent func(objects int) // called with the number of objects in each part; may be nil

	// queue holds the messages of the answer that are being compressed or wait to be sent, oldest first.
	// spare holds unused message buffers for reuse.
	queue, spare []*outgoingPart
}

// maxQueuedParts limits how many parts of answers are compressed ahead of sending.
const maxQueuedParts = 3

// outgoingPart is one of the messages, of the type [objects], in which the answer to a request is sent, with
// its buffers.
type outgoingPart struct {
	part          objects
	plain, packed []byte
	ready         chan struct{} // closed when compression has finished
}

// request is a received message, or the error that ended receiving.
type request struct {
	m   message
	err error
}

// serve answers want and history requests until a message of another type arrives, and returns that message.
// The error is io.EOF if the stream ends cleanly. Up to maxAhead requests are read ahead, so that the other
// side can pipeline them.
func (a *objectServer) serve(ctx context.Context, maxBytes int, wait time.Duration) (message, error) {
	first, err := a.w.receive(maxBytes, wait)
	switch first.(type) {
	case *submit, *submitGroup, *follow: // these are frequent, and need no read-ahead goroutine
		return first, nil
	}

	requests := make(chan request, maxAhead)
	go func() {
		defer close(requests)
		for m := first; ; m, err = a.w.receive(maxBytes, wait) {
			requests <- request{m, err}
			switch m.(type) {
			case *want, *history:
			case *refusal:
				a.w.endWrites() // the other side has stopped reading answers
				return
			default:
				return
			}
		}
	}()
	var failed error
	for r := range requests {
		switch m := r.m.(type) {
		case *want:
			if failed == nil {
				err := a.want(ctx, m.Hashes)
				if err == nil && len(requests) == 0 {
					err = a.flush(0) // no further request is queued, so send everything now
				}
				failed = a.endReading(err)
			}
		case *history:
			if failed == nil {
				failed = a.endReading(a.history(ctx, m))
			}
		case *refusal:
			return m, nil // the refusal explains any failed write
		default:
			if failed == nil && m != nil {
				failed = a.flush(0)
			}
			if failed != nil {
				return nil, failed
			}
			return m, r.err
		}
	}
	return nil, failed
}

// refusalWait is how long to wait, after a failed write, for a refusal that explains why the other side hung
// up.
const refusalWait = 5 * time.Second

// endReading makes the read-ahead goroutine stop if err is not nil, and returns err.
func (a *objectServer) endReading(err error) error {
	if err == nil {
		return nil
	}
	if errors.Is(err, ErrCut) {
		a.w.endReads(refusalWait)
	} else {
		a.w.endReads(0)
	}
	return err
}

// want answers a client's request for the objects with the given hashes. It groups the objects into parts of
// about partBytes and queues the parts, sending the oldest parts when the queue is full.
func (a *objectServer) want(ctx context.Context, hashes []object.Hash) error {
	p := a.newPart()
	for i, h := range hashes {
		if stored := a.storedPart(ctx, h); stored != nil {
			for _, next := range [...]*outgoingPart{p, stored} {
				if err := a.enqueue(next); err != nil {
					return err
				}
			}
			p = a.newPart()
			continue
		}
		data, seal, err := lookup(ctx, a.source, h)
		if errors.Is(err, repo.ErrBeyond) {
			seal, err = []byte(lackingSeal), nil
		}
		if err != nil {
			return err
		}
		p.part.Sizes = append(p.part.Sizes, uint64(len(data)), uint64(len(seal)))
		p.plain = append(append(p.plain, data...), seal...)
		if len(p.plain) < partBytes && i < len(hashes)-1 {
			continue
		}
		if err := a.enqueue(p); err != nil {
			return err
		}
		p = a.newPart()
	}
	return a.enqueue(p)
}

// storedPart returns a message ([outgoingPart]) that holds one object in the compressed form in which it is
// stored. It returns nil if the object is not compressed individually.
func (a *objectServer) storedPart(ctx context.Context, h object.Hash) *outgoingPart {
	source, ok := a.source.(repo.StoredSource)
	if !ok {
		return nil
	}
	packed, sizeBytes := source.Stored(ctx, h)
	if packed == nil || sizeBytes > store.MaxObjectBytes || len(packed) >= sizeBytes {
		return nil
	}
	p := a.newPart()
	p.part = objects{Sizes: append(p.part.Sizes, uint64(sizeBytes), 0), Codec: codecOf(packed), PlainBytes: uint64(sizeBytes), Stored: packed}
	return p
}

// enqueue queues p, a group of objects that is sent as one message, and starts compressing it if necessary.
// If the queue is full, it sends the oldest groups. An empty group is kept for reuse instead.
func (a *objectServer) enqueue(p *outgoingPart) error {
	switch {
	case len(p.part.Sizes) == 0:
		a.spare = append(a.spare, p)
		return nil
	case p.part.Stored == nil:
		go a.pack(p)
	default:
		close(p.ready)
	}
	if a.sent != nil {
		a.sent(len(p.part.Sizes) / 2)
	}
	a.queue = append(a.queue, p)
	return a.flush(maxQueuedParts - 1)
}

// pack compresses p, one message of an answer to a request for objects, and marks it as ready to send.
func (a *objectServer) pack(p *outgoingPart) {
	p.packed = a.codec.pack(&p.part, p.plain, p.packed)
	close(p.ready)
}

// newPart returns an empty [outgoingPart], for the next message of objects. It reuses a part from a.spare if
// possible.
func (a *objectServer) newPart() *outgoingPart {
	p := &outgoingPart{}
	if n := len(a.spare); n > 0 {
		p, a.spare = a.spare[n-1], a.spare[:n-1]
	}
	p.part, p.plain, p.ready = objects{Sizes: p.part.Sizes[:0]}, p.plain[:0], make(chan struct{})
	return p
}

// flush sends the oldest queued messages of objects, until the queue is no longer than keep.
func (a *objectServer) flush(keep int) error {
	for len(a.queue) > keep {
		p := a.queue[0]
		a.queue = a.queue[1:]
		<-p.ready
		if err := a.w.send(&p.part); err != nil {
			return err
		}
		a.spare = append(a.spare, p)
	}
	return nil
}

// lookup returns an object and its seal, the signature that is stored beside it. All results are nil if the
// source does not have the object.
func lookup(ctx context.Context, source repo.Source, h object.Hash) (data, seal []byte, err error) {
	data, err = source.Get(ctx, h)
	if errors.Is(err, store.ErrNotFound) && !repo.IsLacking(err) {
		return nil, nil, nil
	}
	if err != nil {
		return nil, nil, err
	}
	seal, err = source.Seal(ctx, h)
	if err == nil && (len(data) > store.MaxObjectBytes || len(seal) > store.MaxSealBytes) {
		err = problem.Explain(fmt.Errorf("object %s: %w: it is too large to send: it has %d bytes, and its signature %d",
			h.Short(), store.ErrCorrupt, len(data), len(seal)),
			"a stored object is larger than the format allows, so it is probably damaged",
			"run aergo fsck in the repository that sends it, and aergo fsck --repair to repair what that lists")
	}
	return data, seal, err
}

// history answers a history request with the blocks reachable from its heads, breadth first. It skips objects
// that are missing or are not blocks.
func (a *objectServer) history(ctx context.Context, m *history) error {
	if err := a.flush(0); err != nil {
		return err
	}
	seen := map[object.Hash]bool{{}: true}
	var queue []object.Hash
	add := func(h object.Hash) {
		if !seen[h] && len(queue) < int(m.Limit) {
			seen[h] = true
			queue = append(queue, h)
		}
	}
	for _, h := range m.Heads {
		add(h)
	}
	out := &blocks{}
	for at := 0; at < len(queue); {
		h := queue[at]
		at++
		data, err := a.source.Get(ctx, h)
		if errors.Is(err, store.ErrNotFound) {
			continue // even a partial clone has its headers, so the block is unknown
		}
		if err != nil {
			return err
		}
		b, err := object.DecodeHeader(data)
		if err != nil {
			continue // another kind of object
		}
		out.IDs = append(out.IDs, h)
		for _, to := range blockLinks(b) {
			add(to)
		}
	}
	return a.w.send(out)
}

// blockLinks returns the blocks that a header refers to: its parent, its merge source and its Directory
// block. Each may be zero.
func blockLinks(b *object.Header) [3]object.Hash {
	return [...]object.Hash{b.Parent, b.Absorbed, b.Directory}
}

// isEnd reports whether err marks the clean end of a conversation.
func isEnd(err error) bool { return errors.Is(err, io.EOF) && !errors.Is(err, ErrCut) }
