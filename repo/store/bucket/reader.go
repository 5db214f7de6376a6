package bucket

import (
	"context"
	"fmt"
	"sync"
	"time"

	"aergo/repo/object"
)

const (
	// aheadBlocks bounds how many blocks a sequential reader gets with one request, and aheadRuns how many
	// such requests are under way before it needs their answers.
	aheadBlocks = partMaxBytes/blockBytes + 1
	aheadRuns   = 2
	// nearRuns is aheadRuns for a file that is passing: memory that a process has never touched is slow. If
	// somebody has to wait for longer than nearTime, the store is far away, and there are as many as for
	// others.
	nearRuns = 1
	// slowBlocks is how many blocks a request has at most of somebody who may not read on. Those of a file
	// that is passing are kept on the disk.
	slowBlocks = 4
	// memoryBlocks is how many blocks stay in memory.
	memoryBlocks = (aheadRuns + 2) * aheadBlocks
)

// reader reads parts, in blocks through the memory and a cache.
type reader struct {
	stores *stores
	sender *sender
	cache  *cache

	mu      sync.Mutex
	memory  map[string]*run // by the name of each block
	order   []*run          // oldest first
	held    int64           // blocks in memory
	paces   map[string]pace // by object
	through int             // more than 0 for a while after somebody has read on to the end of an object
	runs    int             // between nearRuns and aheadRuns
	free    [][]byte        // memory of runs that nobody needs any more
}

// throughRequests is how many requests for single blocks may come between two objects that somebody reads one
// after the other.
const throughRequests = 8

// pace says how somebody reads an object: the block behind the last request, and how many blocks that one
// had.
type pace struct{ next, blocks int64 }

func newReader(from *stores, s *sender, c *cache) *reader {
	return &reader{stores: from, sender: s, cache: c, memory: map[string]*run{}, paces: map[string]pace{}, runs: nearRuns}
}

// readAt fills b with bytes of a part. following are the parts that a reader who reads on comes to then.
func (r *reader) readAt(ctx context.Context, p part, b []byte, offset int64, passing bool, following ...part) error {
	if r.sender.read(p.Object, b, p.At+offset) {
		return nil
	}
	for len(b) > 0 {
		at := p.At + offset
		got, err := r.get(ctx, p, at/blockBytes, passing, following)
		if err != nil {
			return err
		}
		rest := got.data[min(at-got.first*blockBytes, int64(len(got.data))):]
		n := copy(b, rest)
		r.release(got, n == len(rest))
		if n == 0 {
			return fmt.Errorf("%s%s: %w: it is shorter than the root says", partsPrefix, p.Object, ErrDamaged)
		}
		b, offset = b[n:], offset+int64(n)
	}
	return nil
}

// get returns a run with a block of an object, from memory, the disk or the store. The caller releases it.
func (r *reader) get(ctx context.Context, p part, n int64, passing bool, following []part) (*run, error) {
	for {
		got, mine := r.find(p, n, passing)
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
		} // else somebody else's request has failed, who may have given up
	}
}

// await waits for the data of a run.
func (r *reader) await(ctx context.Context, got *run) error {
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

// find returns a run with a block of an object, and whether it is the caller's to fetch.
func (r *reader) find(p part, n int64, passing bool) (got *run, mine bool) {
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
	if got = r.hold(name); got != nil {
		return got, false
	}
	if data != nil {
		r.paces[p.Object] = pace{n + 1, r.paceAt(p.Object, n)}
		r.remember(p.Object, n, data)
		return r.hold(name), false
	}
	got = r.begin(p, n, r.paceAt(p.Object, n), passing)
	got.users++
	return got, true
}

// paceAt returns how many blocks to ask for from block n on. The caller holds mu.
func (r *reader) paceAt(object string, n int64) int64 {
	before, known := r.paces[object]
	switch {
	case r.through > 0 && (known && before.next == n || !known && n == 0):
		return aheadBlocks
	case known && before.next == n:
		return min(4*before.blocks, aheadBlocks)
	}
	return 1
}

// begin notes that some blocks are asked for. The caller holds mu, and calls fetch.
func (r *reader) begin(p part, n, blocks int64, passing bool) *run {
	end := (p.ObjectBytes + blockBytes - 1) / blockBytes
	if n == 1 && blocks == aheadBlocks {
		n = 0 // servers have less work with all of an object than with all but its beginning
	}
	got := &run{object: p.Object, first: n, blocks: max(1, min(blocks, end-n)), pace: blocks, passing: passing, done: make(chan struct{}), users: 1}
	r.paces[p.Object] = pace{n + got.blocks, blocks}
	r.through--
	if blocks == aheadBlocks && n+got.blocks == end {
		r.through = throughRequests
	}
	r.add(got)
	return got
}

// filler is a place in an object store that reads into memory of the caller.
type filler interface {
	// Fill is Range with memory for the answer.
	Fill(ctx context.Context, name string, at int64, to []byte) error
}

// fetch gets what was asked for.
func (r *reader) fetch(ctx context.Context, p part, got *run) {
	defer r.release(got, false)
	size := min(got.blocks*blockBytes, p.ObjectBytes-got.first*blockBytes)
	var from Objects
	if from, got.err = r.stores.at(p.In); got.err == nil {
		if to, ok := from.(filler); ok && got.passing && got.pace == aheadBlocks {
			got.data, got.reusable = r.room(size), true
			got.err = to.Fill(ctx, partsPrefix+got.object, got.first*blockBytes, got.data)
		} else {
			got.data, got.err = from.Range(ctx, partsPrefix+got.object, got.first*blockBytes, size)
		}
	}
	if got.err == nil && (int64(len(got.data)) != size || size == p.ObjectBytes && !got.passing && object.Sum(got.data).String() != got.object) {
		got.err = fmt.Errorf("%s%s: %w: its bytes do not match its name", partsPrefix, got.object, ErrDamaged)
	}
	if got.err != nil {
		r.mu.Lock()
		r.drop(got)
		r.mu.Unlock()
	}
	close(got.done)
	if got.err == nil && !(got.passing && got.pace > slowBlocks) {
		r.cache.saveAll(got.object, got.first, got.data)
	}
}

// readAhead prefetches what follows a run for a sequential reader.
func (r *reader) readAhead(ctx context.Context, p part, got *run, following []part) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if got.followed || got.pace < aheadBlocks {
		return
	}
	got.followed = true
	next := got.first + got.blocks
	runs := aheadRuns
	if got.passing {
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
			if r.cache.has(blockName(p.Object, next)) || r.sender.read(p.Object, nil, 0) {
				return
			}
			later = r.begin(p, next, aheadBlocks, got.passing)
			go r.fetch(context.WithoutCancel(ctx), p, later)
		}
		next = later.first + later.blocks
	}
}

// remember takes a block into memory. The caller holds mu.
func (r *reader) remember(object string, n int64, data []byte) {
	if r.memory[blockName(object, n)] == nil {
		got := &run{object: object, first: n, blocks: max(1, int64(len(data)+blockBytes-1)/blockBytes), data: data, done: make(chan struct{})}
		close(got.done)
		r.add(got)
	}
}

// keep takes the beginning of an object that was written here.
func (r *reader) keep(object string, data []byte) {
	r.mu.Lock()
	r.remember(object, 0, data)
	r.mu.Unlock()
	r.cache.saveAll(object, 0, data)
}

// readOn implements Folder.ReadOn.
func (r *reader) readOn() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.through = throughRequests
}

// retain forgets the blocks of all other objects, which may hold what was erased.
func (r *reader) retain(objects map[string]bool) {
	r.mu.Lock()
	r.memory, r.order, r.held = map[string]*run{}, nil, 0
	r.mu.Unlock()
	r.cache.retain(objects)
}
