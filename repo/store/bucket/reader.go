package bucket

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"aergo/repo/object"
)

const (
	// aheadBlocks is the maximum number of fixed-size pieces (of blockBytes each) that a sequential reader
	// fetches in one request. aheadRuns is the number of such requests that are issued ahead of the reader.
	aheadBlocks = partMaxBytes/blockBytes + 1
	aheadRuns   = 2
	// nearRuns is the number of requests that are issued ahead of the reader for a file that is read only
	// once (see Folder.Passing). It is lower than aheadRuns to avoid the page faults of fresh memory. If a
	// read waits longer than nearTime, the object store counts as distant, and aheadRuns applies again.
	nearRuns = 1
	// slowBlocks is the maximum number of fixed-size blocks of file data in a request when it is not yet
	// known whether the reader will continue sequentially. For a file that is read only once (see
	// Folder.Passing), only the blocks of such requests are cached on disk.
	slowBlocks = 4
	// memoryBlocks is how many downloaded blocks of file data, of blockBytes each, stay in memory.
	memoryBlocks = (aheadRuns + 2) * aheadBlocks
)

// reader reads byte ranges of the objects in an object store. It fetches them in fixed-size blocks, through a
// memory cache and a disk cache.
type reader struct {
	stores   *stores
	uploader *uploader
	cache    *cache
	misses   atomic.Int64 // counts the requests for parts that do not exist

	mu         sync.Mutex
	memory     map[string]*blockRun     // by the name of each block
	order      []*blockRun              // oldest first
	held       int64                    // blocks in memory
	patterns   map[string]accessPattern // by object
	scanCredit int                      // positive for a while after an object was read sequentially to its end
	runs       int                      // read-ahead depth for streaming, from nearRuns to aheadRuns
	free       [][]byte                 // recycled buffers of unused runs
}

// scanRequests is the number of other requests that may come between two objects of a sequential scan without
// ending the scan.
const scanRequests = 8

// accessPattern describes how an object is being read: the block after the last request, and the number of
// blocks in that request.
type accessPattern struct{ next, blocks int64 }

func newReader(from *stores, s *uploader, c *cache) *reader {
	return &reader{stores: from, uploader: s, cache: c, memory: map[string]*blockRun{}, patterns: map[string]accessPattern{}, runs: nearRuns}
}

// readAt fills b from p, one stored byte range of a file, starting at offset. The argument following lists
// the next ranges of the file, for read-ahead.
func (r *reader) readAt(ctx context.Context, p part, b []byte, offset int64, streaming bool, following ...part) error {
	if r.uploader.read(p.Object, b, p.At+offset) {
		return nil
	}
	for len(b) > 0 {
		at := p.At + offset
		got, err := r.get(ctx, p, at/blockBytes, streaming, following)
		if err != nil {
			return err
		}
		rest := got.data[min(at-got.first*blockBytes, int64(len(got.data))):]
		n := copy(b, rest)
		r.release(got, n == len(rest))
		if n == 0 {
			return fmt.Errorf("%s%s: %w: it is shorter than its recorded size", partsPrefix, p.Object, ErrDamaged)
		}
		b, offset = b[n:], offset+int64(n)
	}
	return nil
}

// get returns a [blockRun] that contains block n of an object, from memory, the disk or the store. The caller
// must release the run.
func (r *reader) get(ctx context.Context, p part, n int64, streaming bool, following []part) (*blockRun, error) {
	for {
		got, mine := r.find(p, n, streaming)
		r.readAhead(ctx, p, got, following)
		if mine {
			r.fetch(ctx, p, got)
		}
		if err := r.await(ctx, got); err != nil {
			r.release(got, false)
			return nil, err
		}
		if got.err == nil {
			return got, nil
		}
		r.release(got, false)
		if mine {
			return nil, got.err
		} // otherwise retry: another caller's request failed, perhaps by cancellation
	}
}

// await waits until the data of a [blockRun] has been fetched.
func (r *reader) await(ctx context.Context, got *blockRun) error {
	late := time.NewTimer(nearTime)
	defer late.Stop()
	for {
		select {
		case <-got.done:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		case <-late.C:
			r.mu.Lock()
			r.runs = min(r.runs+1, aheadRuns)
			r.mu.Unlock()
		}
	}
}

// find returns a [blockRun] that contains block n of an object. The result mine is set if the caller must
// fetch the run's data.
func (r *reader) find(p part, n int64, streaming bool) (got *blockRun, mine bool) {
	name := blockName(p.Object, n)
	r.mu.Lock()
	got = r.hold(name)
	r.mu.Unlock()
	if got != nil {
		return got, false
	}
	data := r.cache.load(name)
	r.mu.Lock()
	defer r.mu.Unlock()
	got = r.hold(name)
	if got != nil {
		return got, false
	}
	if data != nil {
		r.patterns[p.Object] = accessPattern{n + 1, r.paceAt(p.Object, n)}
		r.addBlock(p.Object, n, data)
		return r.hold(name), false
	}
	got = r.startRun(p, n, r.paceAt(p.Object, n), streaming)
	got.users++
	return got, true
}

// paceAt returns how many blocks of a stored object to request at once, starting at block n. It requests more
// blocks if the object is being read sequentially. The caller holds mu.
func (r *reader) paceAt(object string, n int64) int64 {
	before, known := r.patterns[object]
	switch {
	case r.scanCredit > 0 && (known && before.next == n || !known && n == 0):
		return aheadBlocks
	case known && before.next == n:
		return min(4*before.blocks, aheadBlocks)
	}
	return 1
}

// startRun registers a range of consecutive byte blocks of an object, which is about to be downloaded. The
// caller holds mu, and must call fetch.
func (r *reader) startRun(p part, n, blocks int64, streaming bool) *blockRun {
	end := (p.ObjectBytes + blockBytes - 1) / blockBytes
	if n == 1 && blocks == aheadBlocks {
		n = 0 // a whole object is cheaper to serve than all but its first block
	}
	got := &blockRun{
		object: p.Object, first: n, blocks: max(1, min(blocks, end-n)), pace: blocks, streaming: streaming, done: make(chan struct{}), users: 1,
	}
	r.patterns[p.Object] = accessPattern{n + got.blocks, blocks}
	r.scanCredit--
	if blocks == aheadBlocks && n+got.blocks == end {
		r.scanCredit = scanRequests
	}
	r.add(got)
	return got
}

// filler is an object store that can read into the caller's buffer.
type filler interface {
	// Fill is like Range, but reads into the buffer to.
	Fill(ctx context.Context, name string, at int64, to []byte) error
}

// fetch downloads the data of got, a range of consecutive blocks of a stored object that startRun has
// registered.
func (r *reader) fetch(ctx context.Context, p part, got *blockRun) {
	defer r.release(got, false)
	size := min(got.blocks*blockBytes, p.ObjectBytes-got.first*blockBytes)
	var from Objects
	if from, got.err = r.stores.at(p.In); got.err == nil {
		if to, ok := from.(filler); ok && got.streaming && got.pace == aheadBlocks {
			got.data, got.reusable = r.buffer(size), true
			got.err = to.Fill(ctx, partsPrefix+got.object, got.first*blockBytes, got.data)
		} else {
			got.data, got.err = from.Range(ctx, partsPrefix+got.object, got.first*blockBytes, size)
		}
	}
	if got.err == nil && (int64(len(got.data)) != size ||
		size == p.ObjectBytes && !got.streaming && object.Sum(got.data).String() != got.object) {
		got.err = fmt.Errorf("%s%s: %w: its content does not match its hash", partsPrefix, got.object, ErrDamaged)
	}
	if errors.Is(got.err, ErrNotExist) {
		r.misses.Add(1)
	}
	if got.err != nil {
		r.mu.Lock()
		r.drop(got)
		r.mu.Unlock()
	}
	close(got.done)
	if got.err == nil && !(got.streaming && got.pace > slowBlocks) {
		r.cache.saveAll(got.object, got.first, got.data)
	}
}

// readAhead prefetches, for a sequential reader, the blocks of data that follow the blocks in got.
func (r *reader) readAhead(ctx context.Context, p part, got *blockRun, following []part) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if got.prefetchedNext || got.pace < aheadBlocks {
		return
	}
	got.prefetchedNext = true
	next := got.first + got.blocks
	runs := aheadRuns
	if got.streaming {
		runs = r.runs
	}
	for range runs {
		for next*blockBytes >= p.At+p.Bytes {
			if len(following) == 0 {
				return
			}
			p, following = following[0], following[1:]
			next = p.At / blockBytes
		}
		later := r.memory[blockName(p.Object, next)]
		if later == nil {
			if r.cache.has(blockName(p.Object, next)) || r.uploader.read(p.Object, nil, 0) {
				return
			}
			later = r.startRun(p, next, aheadBlocks, got.streaming)
			go r.fetch(context.WithoutCancel(ctx), p, later)
		}
		next = later.first + later.blocks
	}
}

// addBlock adds data, which starts at block n of an object, to the memory cache. The caller holds mu.
func (r *reader) addBlock(object string, n int64, data []byte) {
	if r.memory[blockName(object, n)] == nil {
		got := &blockRun{
			object: object, first: n, blocks: max(1, int64(len(data)+blockBytes-1)/blockBytes), data: data, done: make(chan struct{}),
		}
		close(got.done)
		r.add(got)
	}
}

// cacheWritten caches the beginning of an object that this process wrote.
func (r *reader) cacheWritten(object string, data []byte) {
	r.mu.Lock()
	r.addBlock(object, 0, data)
	r.mu.Unlock()
	r.cache.saveAll(object, 0, data)
}

// retain empties the memory cache. From the disk cache it removes the blocks of every object that is not
// listed in the argument objects, since these blocks may hold erased data.
func (r *reader) retain(objects map[string]bool) {
	r.mu.Lock()
	r.memory, r.order, r.held = map[string]*blockRun{}, nil, 0
	r.mu.Unlock()
	r.cache.retain(objects)
}
