package bucket

import (
	"bytes"
	"context"
	"crypto/rand"
	"sync"
	"time"

	"aergo/internal/wake"
	"aergo/repo/object"
)

// uploadsMax is the maximum number of concurrent uploads. Each holds its part in memory.
const uploadsMax = 4

// File data is uploaded in parts. An interrupted upload must resend the whole part, so a part is only as
// large as the connection can carry in partTime. Until an upload has measured the speed, parts have the size
// firstPartBytes.
const (
	partTime       = 10 * time.Second
	firstPartBytes = 2 << 20
	partMinBytes   = 512 << 10
)

// uploader uploads the data of files to the object store in pieces (parts), while the files are still being
// written. A file is made visible to other processes only after its parts are stored.
type uploader struct {
	inFlight chan struct{} // semaphore with a token for each running upload
	maxBytes int           // bounds the size of a part

	mu        sync.Mutex
	size      int                // size of the next parts, in bytes
	parts     map[string]*upload // parts that are not yet stored, by name
	spares    [][]byte           // recycled buffers of stored parts
	allocated int                // the number of buffers allocated so far
	freed     chan struct{}      // signaled when a buffer is recycled
}

const (
	// nearBuffers is the number of [part] buffers that the uploader keeps in memory if transfers to the
	// object store are fast; see nearTime.
	nearBuffers = 3
	// nearTime is the threshold for a fast connection: the object store counts as near if transferring one
	// part of a file takes no longer than this.
	nearTime = 100 * time.Millisecond
)

// upload holds a piece of a file's content whose transfer to the object store is running or has failed.
type upload struct {
	to     Objects
	data   []byte
	done   chan struct{} // closed when the upload has succeeded or failed
	failed bool          // set before done is closed
	buf    []byte        // recycled once the part is stored; nil if still in use elsewhere
}

// bufferBytes is the size of the buffer that collects a piece of a file ([part]) for uploading.
const bufferBytes = saltBytes + partMaxBytes + 2<<20

func newUploader() *uploader {
	return &uploader{
		inFlight: make(chan struct{}, uploadsMax), maxBytes: partMaxBytes, size: firstPartBytes,
		parts: map[string]*upload{}, freed: make(chan struct{}, 1),
	}
}

// limitParts lowers the bound on a part's size, before the first upload.
func (s *uploader) limitParts(maxBytes int) { s.maxBytes, s.size = maxBytes, min(s.size, maxBytes) }

// partBytes returns the size for the next piece of file data that is uploaded.
func (s *uploader) partBytes() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.size
}

// recordDuration uses the time that an upload took to adapt the size of the pieces in which later data is
// uploaded. It ignores small uploads, which measure latency rather than bandwidth.
func (s *uploader) recordDuration(sizeBytes int, took time.Duration) {
	if sizeBytes < partMinBytes {
		return
	}
	carried := float64(sizeBytes) * float64(partTime) / float64(max(took, 1))

	s.mu.Lock()
	defer s.mu.Unlock()
	s.size = int(max(partMinBytes, min(carried, float64(s.maxBytes))))
}

// read fills b from the in-memory data of the named object if its upload is running or has failed, and
// reports whether that is the case.
func (s *uploader) read(name string, b []byte, at int64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	u := s.parts[name]
	if u != nil {
		copy(b, u.data[at:])
	}
	return u != nil
}

// newBuffer returns a buffer for a new piece of a file that will be uploaded as one object. The buffer starts
// with that piece's random salt.
func (s *uploader) newBuffer(sizeBytes int) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	if n := len(s.spares); n > 0 && sizeBytes <= bufferBytes {
		buf := s.spares[n-1][:saltBytes]
		s.spares = s.spares[:n-1]
		_, _ = rand.Read(buf) // never fails
		return buf
	}
	s.allocated++
	return newBuffer(max(sizeBytes, bufferBytes))
}

// awaitBuffer waits briefly for a recycled buffer. The page faults of a newly allocated buffer would take as
// long as uploading its content to a nearby object store.
func (s *uploader) awaitBuffer(ctx context.Context) {
	end := time.Now().Add(nearTime)
	for {
		s.mu.Lock()
		wait := len(s.spares) == 0 && s.allocated >= nearBuffers && s.allocated <= uploadsMax
		s.mu.Unlock()
		if !wait || !wake.Await(ctx, s.freed, time.Until(end)) {
			return
		}
	}
}

// reuse recycles buf, the buffer of the named piece of file data, once the upload of that piece has finished.
// No code other than the uploader may still be using buf.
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
		wake.Ring(s.freed)
	}
}

// send starts to upload a piece of file data as the named object. It first retries earlier failed uploads,
// and fails if they fail again.
func (s *uploader) send(ctx context.Context, to Objects, name string, data []byte) error {
	select {
	case s.inFlight <- struct{}{}:
	case <-ctx.Done():
		return ctx.Err()
	}
	if err := s.retryFailed(ctx); err != nil {
		<-s.inFlight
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
			u.failed = true
		}
		close(u.done)
		<-s.inFlight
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

// create uploads one piece of a file as a new object with the given name.
func (u *upload) create(ctx context.Context, name string) error {
	_, err := u.to.Create(ctx, partsPrefix+name, u.data)
	return ignore(err, ErrRaced) // names are unique, so the request has arrived twice
}

// retryFailed retries the uploads that have failed.
func (s *uploader) retryFailed(ctx context.Context) error {
	lost := map[string]*upload{}
	s.mu.Lock()
	for name, u := range s.parts {
		select {
		case <-u.done:
			if u.failed {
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

// await waits until the given parts are in the object store. It retries failed uploads, and returns an error
// if they fail again.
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

// put uploads data to the object store, waits until it is stored, and returns the object and byte range that
// hold it.
func (f *Folder) put(ctx context.Context, data []byte) (part, error) {
	p, err := f.send(ctx, withSalt(data), false)
	if err == nil {
		err = f.uploader.await(ctx, p)
	}
	return p, err
}

// withSalt returns the bytes to upload for a new [part] of a file: a random salt, followed by data.
func withSalt(data []byte) []byte {
	return append(newBuffer(saltBytes+len(data)), data...)
}

// newBuffer returns a buffer for a new piece of a file ([part]). The buffer starts with random bytes, the
// salt that makes each piece unique.
func newBuffer(sizeBytes int) []byte {
	buf := make([]byte, saltBytes, sizeBytes)
	_, _ = rand.Read(buf) // never fails
	return buf
}

// send starts to upload a new piece of a file as one object, and returns the position of the file's data
// within that object. If streaming is set, only the beginning of the object is cached locally.
func (f *Folder) send(ctx context.Context, whole []byte, streaming bool) (part, error) {
	name := object.Sum(whole).String()
	in, to, err := f.stores.newest()
	if err == nil {
		err = f.uploader.send(ctx, to, name, whole)
	}
	if err != nil {
		return part{}, err
	}
	kept := whole
	if streaming && len(whole) > blockBytes {
		kept = bytes.Clone(whole[:min(len(whole), blockBytes)]) // the first block holds a pack's header
	}
	f.reader.cacheWritten(name, kept)
	return part{Object: name, ObjectBytes: int64(len(whole)), At: saltBytes, Bytes: int64(len(whole) - saltBytes), In: in}, nil
}
