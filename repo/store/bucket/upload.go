package bucket

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"sync"
	"time"

	"aergo/repo/object"
)

// uploadsMax is how many new parts are on their way to the store at the same time. Each is in memory.
const uploadsMax = 4

// A part that is cut off is sent again as a whole, so parts are as large as the line carries in partTime.
// Until one has shown how fast that is, they have firstPartBytes.
const (
	partTime       = 10 * time.Second
	firstPartBytes = 2 << 20
	partMinBytes   = 512 << 10
)

// uploader uploads new parts while their files are still being written. Publishing a file waits for its
// parts.
type uploader struct {
	free chan struct{} // holds one for each part on its way

	mu     sync.Mutex
	size   int                // of the next parts, in bytes
	parts  map[string]*upload // by name, until they have arrived
	spares [][]byte           // memory of parts that have arrived
	made   int                // rooms until now
	freed  chan struct{}      // gets one when there is a room again
}

const (
	// nearBuffers is the number of parts in memory if the store is near.
	nearBuffers = 3
	// nearTime is how long a part takes at most if the store is near.
	nearTime = 100 * time.Millisecond
)

// upload is a part on its way, or one that has not arrived.
type upload struct {
	to   Objects
	data []byte
	done chan struct{} // closed when the store has answered, or does not
	lost bool          // it has not arrived; set before done is closed
	buf  []byte        // to be used again when it has arrived; nil if somebody else may need it
}

// bufferBytes is the size of the buffer of a part that is being written.
const bufferBytes = saltBytes + partMaxBytes + 2<<20

func newUploader() *uploader {
	return &uploader{free: make(chan struct{}, uploadsMax), size: firstPartBytes, parts: map[string]*upload{}, freed: make(chan struct{}, 1)}
}

// partBytes returns how large the next part is to be.
func (s *uploader) partBytes() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.size
}

// recordDuration adapts the size of parts to the time that one took. Small parts measure latency rather than
// bandwidth.
func (s *uploader) recordDuration(sizeBytes int, took time.Duration) {
	if sizeBytes < partMinBytes {
		return
	}
	carried := float64(sizeBytes) * float64(partTime) / float64(max(took, 1))

	s.mu.Lock()
	defer s.mu.Unlock()
	s.size = int(max(partMinBytes, min(carried, partMaxBytes)))
}

// read fills b with bytes of a part that has not arrived, and reports whether it is such a one.
func (s *uploader) read(name string, b []byte, at int64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	u := s.parts[name]
	if u != nil {
		copy(b, u.data[at:])
	}
	return u != nil
}

// newBuffer returns a buffer for a new part, starting with its random salt.
func (s *uploader) newBuffer(sizeBytes int) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	if n := len(s.spares); n > 0 && sizeBytes <= bufferBytes {
		buf := s.spares[n-1][:saltBytes]
		s.spares = s.spares[:n-1]
		_, _ = rand.Read(buf) // which does not fail
		return buf
	}
	s.made++
	return newBuffer(max(sizeBytes, bufferBytes))
}

// awaitBuffer waits briefly for a recycled buffer. Faulting in a fresh one takes as long as uploading a part
// to a nearby store.
func (s *uploader) awaitBuffer(ctx context.Context) {
	end := time.NewTimer(nearTime)
	defer end.Stop()
	for {
		s.mu.Lock()
		wait := len(s.spares) == 0 && s.made >= nearBuffers && s.made <= uploadsMax
		s.mu.Unlock()
		if !wait {
			return
		}
		select {
		case <-s.freed:
		case <-end.C:
			return
		case <-ctx.Done():
			return
		}
	}
}

// reuse gives back the memory of a part, of which nobody needs more than the sender.
func (s *uploader) reuse(name string, buf []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if u := s.parts[name]; u != nil {
		u.buf = buf
	} else {
		s.addSpare(buf)
	}
}

// addSpare stores a buffer for reuse. The caller holds mu.
func (s *uploader) addSpare(buf []byte) {
	if cap(buf) >= bufferBytes && len(s.spares) <= uploadsMax {
		s.spares = append(s.spares, buf)
		select {
		case s.freed <- struct{}{}:
		default:
		}
	}
}

// send begins to put a part. It fails if an earlier one does not arrive.
func (s *uploader) send(ctx context.Context, to Objects, name string, data []byte) error {
	select {
	case s.free <- struct{}{}:
	case <-ctx.Done():
		return ctx.Err()
	}
	if err := s.retryFailed(ctx); err != nil {
		<-s.free
		return err
	}
	u := &upload{to: to, data: data, done: make(chan struct{})}
	s.mu.Lock()
	s.parts[name] = u
	s.mu.Unlock()
	go func() {
		if began := time.Now(); u.create(ctx, name) == nil {
			s.recordDuration(len(data), time.Since(began))
			s.forget(name)
		} else {
			u.lost = true
		}
		close(u.done)
		<-s.free
	}()
	return nil
}

func (s *uploader) forget(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if u := s.parts[name]; u != nil {
		s.addSpare(u.buf)
		delete(s.parts, name)
	}
}

// create puts a part, and repeats what the store has not answered.
func (u *upload) create(ctx context.Context, name string) error {
	var err error
	for range attempts {
		// It is ours if it is there: the request came twice.
		if _, err = u.to.Create(ctx, partsPrefix+name, u.data); err == nil || errors.Is(err, ErrRaced) {
			return nil
		}
		if errors.Is(err, ErrRefused) || ctx.Err() != nil {
			break
		}
	}
	return err
}

// retryFailed uploads again the parts that have not arrived.
func (s *uploader) retryFailed(ctx context.Context) error {
	lost := map[string]*upload{}
	s.mu.Lock()
	for name, u := range s.parts {
		select {
		case <-u.done:
			if u.lost {
				lost[name] = u
			}
		default:
		}
	}
	s.mu.Unlock()
	for name, u := range lost {
		if err := u.create(ctx, name); err != nil {
			return err
		}
		s.forget(name)
	}
	return nil
}

// await returns when the given parts are in the store.
func (s *uploader) await(ctx context.Context, parts ...part) error {
	for i := range parts {
		s.mu.Lock()
		u := s.parts[parts[i].Object]
		s.mu.Unlock()
		if u != nil {
			<-u.done
		}
	}
	return s.retryFailed(ctx)
}

// put writes a new part, and returns where the bytes are in it.
func (f *Folder) put(ctx context.Context, data []byte) (part, error) {
	p, err := f.send(ctx, withSalt(data), false)
	if err == nil {
		err = f.sender.await(ctx, p)
	}
	return p, err
}

// withSalt returns the object that is a new part with some bytes.
func withSalt(data []byte) []byte {
	return append(newBuffer(saltBytes+len(data)), data...)
}

// newBuffer returns a buffer for a new part, starting with its random salt.
func newBuffer(sizeBytes int) []byte {
	buf := make([]byte, saltBytes, sizeBytes)
	_, _ = rand.Read(buf) // which does not fail
	return buf
}

// send starts the upload of a new part, and returns the position of the bytes in it. Little of a streaming
// part is cached locally.
func (f *Folder) send(ctx context.Context, whole []byte, streaming bool) (part, error) {
	name := object.Sum(whole).String()
	in, to, err := f.stores.newest()
	if err == nil {
		err = f.sender.send(ctx, to, name, whole)
	}
	if err != nil {
		return part{}, err
	}
	kept := whole
	if streaming && len(whole) > blockBytes {
		kept = bytes.Clone(whole[:min(len(whole), blockBytes)]) // where a pack says which one it is
	}
	f.reader.cacheWritten(name, kept)
	return part{Object: name, ObjectBytes: int64(len(whole)), At: saltBytes, Bytes: int64(len(whole) - saltBytes), In: in}, nil
}
