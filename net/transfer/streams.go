package transfer

import (
	"context"
	"slices"
	"sync"

	"aergo/repo/object"
)

// Over a long distance, one TCP connection carries only one congestion window of data in each round trip, and
// a lost packet halves that window. So a client that is far from its server uses several connections to fetch
// the bulk of a large transfer: the chunks of transactions and the pieces of files. Each connection is an
// ordinary session of the protocol, so the server need not know that they belong together. join.go does the
// same for pushes.
//
// The extra streams only fill the [spool], the temporary store of received objects, in any order. The usual
// traversal of the history then visits the same objects, and asks over the main stream for any that are
// missing. So an extra stream may be refused or fail at any time.
const (
	maxStreams = 4
	// maxBulk limits the number of objects that are set aside to be fetched over several streams in parallel.
	maxBulk = 1 << 18
	// transactionBytes is the assumed size of a transaction. A batch states only the number of transactions
	// in each chunk, not the chunk's size.
	transactionBytes = 40
)

// bulkObject is an object that is set aside to be fetched later, when several streams are used in parallel.
type bulkObject struct {
	link
	sizeBytes int // an estimate
}

// bulkFetcher fetches as many objects of the queue as it can. It returns an error only if the main stream
// fails, not if an extra stream does.
type bulkFetcher func(ctx context.Context, main *objectRequester, q *bulkQueue) error

// pushBulk queues an object for fetching, as push does, but may set the object aside to be fetched over
// several streams. sizeBytes is the object's approximate size. The first objects of a transfer are never set
// aside, so that a small transfer takes no more round trips than with one stream.
func (g *gatherer) pushBulk(ctx context.Context, as role, h object.Hash, sizeBytes uint64) error {
	before := len(g.stack)
	if err := g.push(ctx, as, h); err != nil || g.fetchBulk == nil || len(g.stack) == before {
		return err
	}

	o := bulkObject{g.stack[before], int(min(sizeBytes, object.MaxSizeBytes))}
	g.bulkBytes += int64(o.sizeBytes)
	if g.bulkBytes > g.ask.w.limits.streamBytes && len(g.bulk) < maxBulk {
		g.stack, g.bulk = g.stack[:before], append(g.bulk, o)
	}
	return nil
}

// gatherBulk fetches, over several parallel streams, the objects that pushBulk has collected in g.bulk. It
// then puts them on g.stack, the stack of objects to visit.
func (g *gatherer) gatherBulk(ctx context.Context) error {
	if g.shrink == 0 { // otherwise the connection is too poor for large requests
		q := &bulkQueue{minWindow: g.ask.w.limits.streamBytes / 2, store: g.store}
		for _, o := range g.bulk {
			if !g.spool.has(o.hash) {
				q.objects = append(q.objects, o)
				q.leftBytes += int64(o.sizeBytes)
			}
		}
		if err := g.fetchBulk(ctx, g.ask, q); err != nil {
			return err
		}
	}
	for _, o := range slices.Backward(g.bulk) {
		g.stack = append(g.stack, o.link)
	}
	g.bulk = nil
	return nil
}

// isFar reports whether the round trip to the server is so long that the client should use several streams,
// and the client is able to open more. The caller holds the lock.
func (c *Client) isFar() bool { return c.opts.ExtraDial != nil && c.roundTrip >= c.opts.limits.farTime }

// bulkFetcher returns a function that fetches objects over extra streams if the connection to the server has
// a high latency, and otherwise nil.
func (c *Client) bulkFetcher() bulkFetcher {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.isFar() {
		return nil
	}
	return c.extras.fetchBulk
}

// openExtra begins a further conversation with the server.
func (c *Client) openExtra(ctx context.Context) (*wire, error) {
	w, _, err := c.openConversation(ctx, c.opts.ExtraDial)
	return w, err
}

// extraStreams are the additional streams over which one side requests objects. They stay open between calls
// of fetchBulk.
type extraStreams struct {
	open  func(ctx context.Context) (*wire, error) // safe for concurrent use
	limit int                                      // the maximum number of streams to use
	all   [maxStreams - 1]*wire                    // nil for a stream that is not open
}

// fetchBulk implements [bulkFetcher]. It fetches the objects in q over the main stream and over extra streams
// in parallel.
func (e *extraStreams) fetchBulk(ctx context.Context, main *objectRequester, q *bulkQueue) error {
	extras := int(min(int64(e.limit), q.leftBytes/main.w.limits.streamBytes))
	q.streams = 1 + extras

	ctx, abort := context.WithCancel(ctx)
	defer abort()
	opening, stopOpening := context.WithCancel(ctx)
	var running sync.WaitGroup
	for i := range extras {
		running.Go(func() {
			defer q.leave()
			if e.all[i] == nil {
				w, err := e.open(opening)
				if err != nil { // the other streams do its work
					return
				}
				e.all[i] = w
			}
			e.drain(ctx, i, q, main.codec)
		})
	}

	err := q.drain(main)
	stopOpening() // no work is left for a stream that is still dialling
	if err != nil {
		abort()
	}
	running.Wait()
	return err
}

// drain fetches the queue's objects over the extra stream with the index i, and closes the stream if that
// fails.
func (e *extraStreams) drain(ctx context.Context, i int, q *bulkQueue, codec *codec) {
	w := e.all[i]
	stop := w.guard(ctx)
	err := q.drain(&objectRequester{w: w, codec: codec})
	if !stop() || err != nil {
		w.abort()
		e.all[i] = nil
	}
}

// bulkQueue shares out objects among streams. It is safe for concurrent use.
type bulkQueue struct {
	mu        sync.Mutex
	objects   []bulkObject // objects that no stream has requested yet
	leftBytes int64        // the estimated size of objects
	streams   int          // the number of streams that are working or being opened
	minWindow int64        // the smallest window of a stream, in bytes
	store     func(object.Hash, reply) error
}

func (q *bulkQueue) leave() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.streams--
}

// take returns the objects that a stream should request next. awaitedBytes is how much the stream has
// requested and not yet received. take returns nil if that amount has reached the stream's limit, which is
// half of the stream's share of the remaining bytes. The limits thus shrink, and the streams finish at about
// the same time even if their speeds differ.
func (q *bulkQueue) take(awaitedBytes int64) []bulkObject {
	q.mu.Lock()
	defer q.mu.Unlock()
	window := max(q.minWindow, q.leftBytes/int64(2*q.streams))
	if awaitedBytes >= window {
		return nil
	}

	n, sizeBytes := 0, int64(0)
	for ; n < min(len(q.objects), maxWant) && sizeBytes <= 2*window/maxAhead; n++ {
		sizeBytes += int64(q.objects[n].sizeBytes)
	}
	taken := q.objects[:n]
	q.objects, q.leftBytes = q.objects[n:], q.leftBytes-sizeBytes
	return taken
}

// drain fetches objects over one stream until the queue is empty.
func (q *bulkQueue) drain(a *objectRequester) error {
	var awaited []bulkObject
	var awaitedBytes int64
	for {
		for len(a.unanswered) < maxAhead {
			var hashes []object.Hash
			for _, o := range q.take(awaitedBytes) {
				hashes, awaited = append(hashes, o.hash), append(awaited, o)
				awaitedBytes += int64(o.sizeBytes)
			}
			if hashes == nil {
				break
			}
			if err := a.want(hashes); err != nil {
				return err
			}
		}
		if len(awaited) == 0 {
			return nil
		}

		err := a.receive(func(r reply) error {
			o := awaited[0]
			awaited, awaitedBytes = awaited[1:], awaitedBytes-int64(o.sizeBytes)
			q.mu.Lock()
			defer q.mu.Unlock()
			return q.store(o.hash, r)
		})
		if err != nil {
			return err
		}
	}
}
