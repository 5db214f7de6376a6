package bucket

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"slices"
	"sync"
)

// handle is an open file. Like an operating system's handle, it follows the file, not its name.
type handle struct {
	folder    *Folder
	name      string
	node      *inode
	writes    bool
	appends   bool
	streaming bool // see Passing

	mu     sync.Mutex // guards the fields below; taken before the folder's mu
	offset int64
	closed bool
}

// Name implements billy.File.
func (h *handle) Name() string { return h.name }

func (h *handle) content() *file {
	h.folder.mu.Lock()
	defer h.folder.mu.Unlock()
	return h.node.content
}

// readAt fills b from offset, up to the end of the file. If streaming is set, the data is unlikely to be read
// again soon.
func (f *file) readAt(ctx context.Context, r *reader, b []byte, offset int64, streaming bool) (int, error) {
	n := 0
	for i, p := range f.Parts {
		if n == len(b) {
			break
		}
		if offset >= p.Bytes {
			offset -= p.Bytes
			continue
		}
		piece := b[n:min(int64(len(b)), int64(n)+p.Bytes-offset)]
		if err := r.readAt(ctx, p, piece, offset, streaming, f.Parts[i+1:]...); err != nil {
			return n, err
		}
		n, offset = n+len(piece), 0
	}
	if n < len(b) && offset < int64(len(f.Tail)) {
		n += copy(b[n:], f.Tail[offset:])
	}
	return n, nil
}

// ReadAt implements billy.File.
func (h *handle) ReadAt(b []byte, offset int64) (int, error) {
	if offset < 0 {
		return 0, pathError("read", h.name, errors.New("negative offset"))
	}
	n, err := h.fill(b, offset)
	if errors.Is(err, ErrNotExist) {
		// Another process has rewritten the file, and deleted the object that held this data. Reload the root
		// object, which says where the data is now, and retry.
		if err = h.folder.Refresh(h.folder.ctx); err == nil {
			n, err = h.fill(b, offset)
		}
	}
	if errors.Is(err, ErrNotExist) && h.isRemoved() {
		err = ErrConflict
	}
	if err != nil {
		return n, pathError("read", h.name, err)
	}
	if n < len(b) {
		return n, io.EOF
	}
	return n, nil
}

// isRemoved reports whether the open file has been removed or replaced.
func (h *handle) isRemoved() bool {
	h.folder.mu.Lock()
	defer h.folder.mu.Unlock()
	return h.node.path == ""
}

// fill fills b from offset, up to the end of the file.
func (h *handle) fill(b []byte, offset int64) (n int, err error) {
	f := h.folder
	for err == nil && n < len(b) {
		f.mu.Lock()
		now, at := h.node.content, offset+int64(n)
		sealed := now.sealedBytes()
		if at >= sealed {
			n += copy(b[n:], now.Tail[min(at-sealed, int64(len(now.Tail))):])
			f.mu.Unlock()
			break
		}
		f.mu.Unlock()
		var got int
		got, err = (&file{Parts: now.Parts}).readAt(f.ctx, f.reader, b[n:min(int64(len(b)), int64(n)+sealed-at)], at, h.streaming)
		n += got
	}
	return n, err
}

// Read implements billy.File.
func (h *handle) Read(b []byte) (int, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed {
		return 0, pathError("read", h.name, fs.ErrClosed)
	}
	if len(b) == 0 {
		return 0, nil
	}
	n, err := h.ReadAt(b, h.offset)
	h.offset += int64(n)
	if n > 0 && errors.Is(err, io.EOF) {
		err = nil
	}
	return n, err
}

// Write implements billy.File.
func (h *handle) Write(b []byte) (int, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if err := h.mayWrite(); err != nil {
		return 0, err
	}
	f := h.folder
	f.mu.Lock()
	now := h.node.content
	if h.appends {
		h.offset = now.size()
	}
	next, err := now.write(f.ctx, f.reader, b, h.offset)
	if err == nil {
		h.node.content = next
		f.markWritten(h.node)
		h.offset += int64(len(b))
	}
	f.mu.Unlock()
	if err == nil {
		err = f.sealLarge(f.ctx, h.node, partMaxBytes)
	}
	if err != nil {
		return 0, pathError("write", h.name, err)
	}
	return len(b), nil
}

func (h *handle) mayWrite() error {
	switch {
	case h.closed:
		return pathError("write", h.name, fs.ErrClosed)
	case !h.writes:
		return pathError("write", h.name, fs.ErrPermission)
	}
	return nil
}

// markWritten records that a file was written to. The caller holds mu.
func (f *Folder) markWritten(n *inode) {
	if n.path != "" {
		f.markDirty(n.path)
	}
}

// withAppended returns the file with b appended to its tail, the bytes at its end that are not uploaded as a
// part. A long tail is kept in one of the uploader's buffers.
func (f *file) withAppended(b []byte, s *uploader) *file {
	next := &file{ID: f.ID, Rev: f.Rev, Parts: f.Parts, buf: f.buf}
	if n := saltBytes + len(f.Tail) + len(b); n > partMaxBytes/16 && (f.buf == nil || n > cap(f.buf)) {
		next.buf = append(s.newBuffer(n), f.Tail...)
	}
	if next.buf == nil {
		next.Tail = append(f.Tail, b...) // safe: only the newest version is appended to
		return next
	}
	next.buf = append(next.buf, b...)
	next.Tail = next.buf[saltBytes:]
	return next
}

// write returns the file's content after writing b at offset. Data after the offset that was stored in
// uploaded parts moves to the tail, the in-memory end of the file.
func (f *file) write(ctx context.Context, r *reader, b []byte, offset int64) (*file, error) {
	sealed, size := f.sealedBytes(), f.size()
	next := &file{ID: f.ID, Rev: f.Rev, Parts: f.Parts}
	switch {
	case offset == size:
		return f.withAppended(b, r.uploader), nil
	case offset > size:
		next.Tail = append(slices.Clone(f.Tail), make([]byte, offset-size)...)
		next.Tail = append(next.Tail, b...)
		return next, nil
	}
	rest := make([]byte, max(0, size-offset-int64(len(b))))
	if _, err := f.readAt(ctx, r, rest, offset+int64(len(b)), false); err != nil {
		return nil, err
	}
	if offset < sealed {
		next.Parts = f.cut(offset)
	} else {
		next.Tail = slices.Clone(f.Tail[:offset-sealed])
	}
	next.Tail = append(append(next.Tail, b...), rest...)
	return next, nil
}

// Truncate implements billy.File.
func (h *handle) Truncate(size int64) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if err := h.mayWrite(); err != nil {
		return err
	}
	f := h.folder
	f.mu.Lock()
	defer f.mu.Unlock()
	now := h.node.content
	sealed, before := now.sealedBytes(), now.size()
	next := &file{ID: now.ID, Rev: now.Rev}
	switch {
	case size < 0:
		return pathError("truncate", h.name, errors.New("negative size"))
	case size == before:
		return nil
	case size > before:
		next.Parts, next.Tail = now.Parts, append(slices.Clone(now.Tail), make([]byte, size-before)...)
	case size <= sealed:
		next.Parts = now.cut(size)
	default:
		next.Parts, next.Tail = now.Parts, slices.Clone(now.Tail[:size-sealed])
	}
	h.node.content = next
	f.markWritten(h.node)
	return nil
}

// Seek implements billy.File.
func (h *handle) Seek(offset int64, whence int) (int64, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch whence {
	case io.SeekCurrent:
		offset += h.offset
	case io.SeekEnd:
		offset += h.content().size()
	}
	if offset < 0 {
		return 0, pathError("seek", h.name, errors.New("negative offset"))
	}
	h.offset = offset
	return offset, nil
}

// Sync publishes the pending writes to this file and to other files.
func (h *handle) Sync() error {
	if err := h.folder.sync(h.node); err != nil {
		return pathError("sync", h.name, err)
	}
	return nil
}

// Close implements billy.File.
func (h *handle) Close() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed {
		return pathError("close", h.name, fs.ErrClosed)
	}
	h.closed = true
	return nil
}

// Lock implements billy.File. It is unsupported; use package lock.
func (h *handle) Lock() error { return errors.ErrUnsupported }

// Unlock implements billy.File.
func (h *handle) Unlock() error { return errors.ErrUnsupported }
