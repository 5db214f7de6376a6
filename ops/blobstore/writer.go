package blobstore

import (
	"context"
	"io"

	"aergo/ops/plumbing"
	"aergo/repo/object"
)

// Writer stores objects of files, many at a time. It holds the lock of the repository only while it writes.
type Writer struct {
	ctx     context.Context
	repo    *plumbing.Repository
	cutter  *object.FileCutter
	buffers bufferPool
	objects []piece    // for the next write
	bytes   int        // of them
	open    *batch     // that takes more; nil if there is none
	writing chan error // of the write under way; nil if nothing is being written
	begun   bool
	since   string // see collectedFile
}

// piece is an object of a file.
type piece struct {
	hash object.Hash
	data []byte
	in   *sharedBuffer // nil for memory of its own
}

// NewWriter returns a writer, which has to be flushed.
func NewWriter(ctx context.Context, r *plumbing.Repository) (*Writer, error) {
	_, err := Open(r)
	w := &Writer{ctx: ctx, repo: r, cutter: object.NewFileCutter()}
	w.cutter.Memory = w.buffers.get
	return w, err
}

// Put implements object.PutBlob. The writer owns the data from then on.
func (w *Writer) Put(h object.Hash, data []byte) error {
	p := piece{h, data, w.buffers.lastBuffer()}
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

// Store cuts a file and stores it.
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

// Flush returns when all that was put is durable.
func (w *Writer) Flush() error {
	if err := w.write(); err != nil {
		return err
	}
	return w.wait()
}

// wait waits for what is being written.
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

// write begins to write what was put, after what was put before.
func (w *Writer) write() error {
	if err := w.wait(); err != nil || len(w.objects) == 0 {
		return err
	}
	most := streamBytes
	if len(volumeLocations(w.repo)) > 1 {
		most = writeBytes
	}
	b := newBatch(w.objects, most)
	w.objects, w.bytes, w.open, w.writing = nil, 0, b, make(chan error, 1)
	go func(done chan<- error) {
		err := w.commit(b)
		b.close()
		done <- err
	}(w.writing)
	return nil
}

// Close waits for what is being written. What was put and not flushed is lost.
func (w *Writer) Close() { _ = w.wait() }

func (w *Writer) commit(b *batch) (err error) {
	unlock, err := w.repo.Acquire(w.ctx)
	if err != nil {
		return err
	}
	defer unlock()
	if err := w.Check(); err != nil {
		return err
	}
	if err := w.repo.RefreshConfig(); err != nil { // a volume may have come or gone
		return err
	}
	to, err := Open(w.repo)
	if err != nil {
		return err
	}
	return w.repo.Atomically(w.ctx, func() error { return to.put(w.ctx, b.collect()) })
}
