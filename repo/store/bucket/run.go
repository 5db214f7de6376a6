package bucket

// blockRun is a run of an object's blocks that one request fetches.
type blockRun struct {
	object         string
	first, blocks  int64
	pace           int64         // blocks wanted, before clipping at the end of the object
	streaming      bool          // the data is unlikely to be read again soon
	prefetchedNext bool          // the following runs have been requested
	done           chan struct{} // closed when data or err is set
	data           []byte
	err            error

	// The reader's mu guards the fields below.
	users    int  // reference count
	evicted  bool // the run has left the memory cache
	reusable bool // data may be recycled once the run is unused
}

// add puts a run of an object's consecutive blocks into the memory cache, evicting the oldest runs if
// necessary. The caller holds mu.
func (r *reader) add(got *blockRun) {
	for n := got.first; n < got.first+got.blocks; n++ {
		r.memory[blockName(got.object, n)] = got
	}
	r.order, r.held = append(r.order, got), r.held+got.blocks
	for r.held > memoryBlocks && len(r.order) > 1 {
		r.drop(r.order[0])
		r.held -= r.order[0].blocks
		r.order[0] = nil
		r.order = r.order[1:]
	}
}

// drop removes old, a range of an object's blocks that one request has fetched, from the memory cache. The
// caller holds mu.
func (r *reader) drop(old *blockRun) {
	for n := old.first; n < old.first+old.blocks; n++ {
		if name := blockName(old.object, n); r.memory[name] == old {
			delete(r.memory, name)
		}
	}
	old.evicted = true
	r.reuse(old)
}

// hold returns the [blockRun] that contains the named block of file data, or nil. A blockRun is a range of an
// object's blocks that one request fetches. The caller must hold mu, and must release the result.
func (r *reader) hold(name string) *blockRun {
	got := r.memory[name]
	if got != nil {
		got.users++
	}
	return got
}

// release drops the caller's reference to got, a sequence of cached data blocks. readToEnd is set if the
// caller has read the data to its end. In that case got is evicted immediately, provided that its memory may
// be recycled (got.reusable).
func (r *reader) release(got *blockRun, readToEnd bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	got.users--
	if readToEnd && got.reusable {
		r.drop(got)
	} else {
		r.reuse(got)
	}
}

// reuse recycles the buffer of a [blockRun] that has been evicted from the cache and is no longer in use. The
// page faults for a fresh buffer would take as long as downloading its data. The caller holds mu.
func (r *reader) reuse(old *blockRun) {
	if !old.evicted || old.users > 0 || !old.reusable {
		return
	}
	if len(r.free) <= aheadRuns {
		r.free = append(r.free, old.data)
	}
	old.data, old.reusable = nil, false
}

// buffer returns a buffer of sizeBytes for reading a run of consecutive blocks of an object. It reuses a free
// buffer if there is one.
func (r *reader) buffer(sizeBytes int64) []byte {
	r.mu.Lock()
	defer r.mu.Unlock()
	if n := len(r.free); n > 0 {
		buf := r.free[n-1]
		r.free = r.free[:n-1]
		return buf[:sizeBytes]
	}
	return make([]byte, sizeBytes, aheadBlocks*blockBytes)
}
