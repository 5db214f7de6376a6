package bucket

// blockRun is a run of an object's blocks that one request fetches.
type blockRun struct {
	object        string
	first, blocks int64
	pace          int64         // how many there would be in a longer object
	streaming     bool          // hardly anybody reads it again soon
	followed      bool          // what is behind it has been asked for
	done          chan struct{} // closed when there are data, or an error
	data          []byte
	err           error

	// The reader's mu guards what follows.
	users    int  // who need the data
	gone     bool // from memory
	reusable bool // data are memory for others when nobody needs them
}

// add puts a run into memory, in the place of the oldest. The caller holds mu.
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

// drop takes a run from memory. The caller holds mu.
func (r *reader) drop(old *blockRun) {
	for n := old.first; n < old.first+old.blocks; n++ {
		if name := blockName(old.object, n); r.memory[name] == old {
			delete(r.memory, name)
		}
	}
	old.gone = true
	r.reuse(old)
}

// hold returns the run that has a block, nil if there is none. The caller holds mu, and releases it.
func (r *reader) hold(name string) *blockRun {
	got := r.memory[name]
	if got != nil {
		got.users++
	}
	return got
}

// release says that the caller needs the data of a run no more, and whether it has read them to their end.
func (r *reader) release(got *blockRun, read bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	got.users--
	if read && got.reusable {
		r.drop(got)
	} else {
		r.reuse(got)
	}
}

// reuse keeps the memory of a run that nobody needs any more for others: memory that a process has never
// touched costs as much time as a transfer. The caller holds mu.
func (r *reader) reuse(old *blockRun) {
	if !old.gone || old.users > 0 || !old.reusable {
		return
	}
	if len(r.free) <= aheadRuns {
		r.free = append(r.free, old.data)
	}
	old.data, old.reusable = nil, false
}

// buffer returns a buffer for a run.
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
