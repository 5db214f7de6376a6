package blobstore

import (
	"context"
	"io"

	"aergo/ops/plumbing"
	"aergo/repo/object"
)

// Writer stores objects of files, many at a time. It holds the lock of the repository only while it writes.
type Writer struct {
	ctx       context.Context
	repo      *plumbing.Repository
	cutter    *object.FileCutter
	buffers   bufferPool
	objects   []piece    // buffered for the next write
	bytes     int        // total size of objects
	open      *batch     // the batch that still accepts objects, or nil
	writing   chan error // delivers the result of the write in progress, or is nil
	begun     bool
	gcMarker  string // contents of collectedFile at the first write
	endUpload func()
}

// piece is one of the objects into which a stored file's content is split.
type piece struct {
	hash   object.Hash
	data   []byte
	buffer *sharedBuffer // nil if data was allocated separately
}

// NewWriter returns a new Writer. The caller must call Flush to make its writes durable.
func NewWriter(ctx context.Context, r *plumbing.Repository) (*Writer, error) {
	if _, err := Open(r); err != nil {
		return nil, err
	}
	w := &Writer{ctx: ctx, repo: r, cutter: object.NewFileCutter(), endUpload: beginUpload(r)}
	w.cutter.Memory = w.buffers.get
	return w, nil
}

// Put implements object.PutBlob. The writer takes ownership of data.
func (w *Writer) Put(h object.Hash, data []byte) error {
	p := piece{h, data, w.buffers.takeLastBuffer()}
	if w.open != nil && w.open.add(p) {
		return nil
	}
	w.open = nil
	w.objects, w.bytes = append(w.objects, p), w.bytes+len(data)
	if w.bytes < gatherBytes {
		return nil
	}
	return w.write()
}

// Store splits a file into objects and stores them.
func (w *Writer) Store(from io.Reader) (object.FileRef, error) {
	return w.cutter.Cut(from, w.putWithinQuota)
}

// StorePrivate is Store for a private file.
func (w *Writer) StorePrivate(from io.Reader, label object.Label) (object.FileRef, error) {
	return w.cutter.CutPrivate(from, label, w.putWithinQuota)
}

func (w *Writer) putWithinQuota(h object.Hash, data []byte) error {
	if err := w.repo.CheckQuota(int64(w.bytes + len(data))); err != nil {
		return err
	}
	return w.Put(h, data)
}

// Flush blocks until all objects that were put are durable.
func (w *Writer) Flush() error {
	if err := w.write(); err != nil {
		return err
	}
	return w.wait()
}

// wait waits for the write in progress, if any, and returns its error.
func (w *Writer) wait() error {
	if w.open != nil {
		w.open.markDone()
		w.open = nil
	}
	if w.writing == nil {
		return nil
	}
	err := <-w.writing
	w.writing = nil
	return err
}

// write waits for the previous write, and then starts writing the buffered objects in the background.
func (w *Writer) write() error {
	if err := w.wait(); err != nil || len(w.objects) == 0 {
		return err
	}
	maxBytes := streamBytes
	if len(volumeLocations(w.repo)) > 1 {
		maxBytes = writeBytes
	}
	b := newBatch(w.objects, maxBytes)
	w.objects, w.bytes, w.open, w.writing = nil, 0, b, make(chan error, 1)
	go func(done chan<- error) {
		err := w.commit(b)
		b.close()
		done <- err
	}(w.writing)
	return nil
}

// Close waits for the write in progress. Objects that have not been flushed are lost.
func (w *Writer) Close() {
	_ = w.wait()
	w.endUpload()
}

func (w *Writer) commit(b *batch) (err error) {
	unlock, err := w.repo.Acquire(w.ctx)
	if err != nil {
		return err
	}
	defer unlock()
	if err := w.Check(); err != nil {
		return err
	}
	if err := w.repo.RefreshConfig(); err != nil { // volumes may have been added or removed
		return err
	}
	to, err := Open(w.repo)
	if err != nil {
		return err
	}
	return w.repo.Atomically(w.ctx, func() error { return to.put(w.ctx, b.collect()) })
}
