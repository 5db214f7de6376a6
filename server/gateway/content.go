package gateway

import (
	"context"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"aergo/ops/filetable"
	"aergo/repo/object"
)

// This file sends the contents of files to browsers and programs, whole or in ranges, and with media
// types that no browser executes.
//
// It checks no rights.

// SafeType returns the media type with which a file is sent, and whether a browser may display it. Files that
// can hold executable content are downloads.
func SafeType(kind string) (shown string, inline bool) {
	kind, _, _ = strings.Cut(strings.ToLower(kind), ";")
	switch {
	case slices.Contains([]string{
		"image/png", "image/jpeg", "image/gif", "image/webp", "image/avif", "image/bmp", "image/vnd.microsoft.icon",
	}, kind):
		return kind, true
	case strings.HasPrefix(kind, "audio/"), kind == "video/mp4", kind == "video/webm":
		return kind, true
	case slices.Contains([]string{"text/plain", "text/csv", "text/markdown", "text/css", "text/javascript", "application/json"}, kind):
		return "text/plain; charset=utf-8", true
	case kind == "application/pdf", kind == "application/zip":
		return kind, false
	}
	return "application/octet-stream", false
}

// readBytes is how much of a file is read at a time.
const readBytes = 1 << 20

// FileReader is an io.ReadSeeker over the content of a file, for http.ServeContent.
type FileReader struct {
	ctx        context.Context
	repo       Repository
	ref        object.FileRef
	offset     uint64
	bufStart   uint64 // file offset of buf[0]
	buf        []byte
	beforeFill func() // called before buf is refilled; may be nil
}

// NewFileReader returns a reader of a file.
func NewFileReader(ctx context.Context, from Repository, ref object.FileRef) *FileReader {
	return &FileReader{ctx: ctx, repo: from, ref: ref}
}

// fill loads buf with the content that starts at offset from.
func (c *FileReader) fill(from uint64) (int, error) {
	c.bufStart, c.buf = from, c.buf[:0]
	err := c.repo.ReadFile(c.ctx, filetable.ReadRequest{SizeBytes: c.ref.SizeBytes, Hash: c.ref.Hash, From: from, Count: readBytes},
		func(part []byte) error {
			c.buf = append(c.buf, part...)
			return nil
		})
	return len(c.buf), err
}

// Read implements io.Reader.
func (c *FileReader) Read(p []byte) (int, error) {
	if c.offset >= c.ref.SizeBytes {
		return 0, io.EOF
	}
	if c.offset < c.bufStart || c.offset >= c.bufStart+uint64(len(c.buf)) {
		if c.beforeFill != nil {
			c.beforeFill()
		}
		if n, err := c.fill(c.offset); err != nil || n == 0 {
			return 0, errors.Join(err, io.ErrUnexpectedEOF)
		}
	}
	n := copy(p, c.buf[c.offset-c.bufStart:])
	c.offset += uint64(n)
	return n, nil
}

// Seek implements io.Seeker.
func (c *FileReader) Seek(offset int64, whence int) (int64, error) {
	switch whence {
	case io.SeekCurrent:
		offset += int64(c.offset)
	case io.SeekEnd:
		offset += int64(c.ref.SizeBytes)
	}
	if offset < 0 {
		return 0, errors.New("seek before the beginning of a file")
	}
	c.offset = uint64(offset)
	return offset, nil
}

// Serve sends the file, or the requested range. There is no limit on the total time, but each part must be
// sent within partTimeout.
func (c *FileReader) Serve(w http.ResponseWriter, control *http.ResponseController, req *http.Request, partTimeout time.Duration) {
	c.beforeFill = func() { _ = control.SetWriteDeadline(time.Now().Add(partTimeout)) } // some writers have no deadlines
	http.ServeContent(w, req, "", time.Time{}, c)
}

// ReadTextPrefix returns at most maxBytes from the beginning of a text file, and reports whether there is
// more.
func ReadTextPrefix(ctx context.Context, from Repository, ref object.FileRef, maxBytes uint64) (text string, cut bool, err error) {
	var b []byte
	err = from.ReadFile(ctx, filetable.ReadRequest{SizeBytes: ref.SizeBytes, Hash: ref.Hash, Count: maxBytes}, func(part []byte) error {
		b = append(b, part...)
		return nil
	})
	cut = uint64(len(b)) < ref.SizeBytes
	if cut { // the cut may split a character
		for range utf8.UTFMax - 1 {
			if r, size := utf8.DecodeLastRune(b); r == utf8.RuneError && size == 1 {
				b = b[:len(b)-1]
			}
		}
	}
	return strings.ToValidUTF8(string(b), "\uFFFD"), cut, err
}
