package transfer

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"aergo/internal/hint"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/store"
)

// versionDownload is the first version in which a history can be had as it lies in packs.
const versionDownload = 4

// download asks for what the heads lead to, as frames of packs, and is answered by frames until one of those
// has none.
type download struct {
	Heads     []object.Hash
	FromBytes uint64 // if the packs have fewer, there is nothing to come
	Skip      uint64 // frames that have come before the stream was cut
}

// frames are some of the frames of an answer, as repo/store/FORMAT.md specifies them.
type frames struct{ Frames [][]byte }

// maxFrameBytes is above the largest frame of a pack.
const maxFrameBytes = 3 << 20

func (m *download) size() int { return 4 }
func (m *download) append(b []byte) []byte {
	b = appendHashes(head(b, m, numberDownload), m.Heads)
	return object.AppendUint(object.AppendUint(b, m.FromBytes), m.Skip)
}

func (m *download) read(r *object.Reader) {
	m.Heads, m.FromBytes, m.Skip = readHashes(r, maxDownloadHeads), r.Uint(), r.Uint()
}

func (m *frames) size() int { return 2 }
func (m *frames) append(b []byte) []byte {
	b = object.AppendArray(head(b, m, numberFrames), len(m.Frames))
	for _, f := range m.Frames {
		b = object.AppendBytes(b, f)
	}
	return b
}

func (m *frames) read(r *object.Reader) {
	m.Frames = make([][]byte, r.Array(maxFrames))
	for i := range m.Frames {
		m.Frames[i] = slices.Clone(r.Bytes(maxFrameBytes))
	}
}

// download sends what a source has of a history, as it lies in its packs.
func (s *Server) download(ctx context.Context, w *wire, from repo.Source, m *download) error {
	packs, ok := from.(repo.FrameSource)
	if !ok {
		return w.send(&frames{})
	}

	part, sizeBytes := &frames{}, 0
	plainer := store.WithoutColumns()
	add := func(frame []byte) (err error) {
		if m.Skip > 0 {
			m.Skip--
			return nil
		}
		if w.version < versionColumns {
			if frame, err = plainer(frame); err != nil {
				return err
			}
		}
		part.Frames, sizeBytes = append(part.Frames, frame), sizeBytes+len(frame)
		if sizeBytes < partBytes && len(part.Frames) < maxFrames {
			return nil
		}
		err = w.send(part)
		part.Frames, sizeBytes = nil, 0
		return err
	}

	err := keepWaiting(ctx, w, func(ctx context.Context) error { // finding out what the heads lead to takes a while
		return packs.Frames(ctx, m.Heads, int64(min(m.FromBytes, 1<<62)), add)
	})
	if err == nil && len(part.Frames) > 0 {
		err = w.send(part)
	}
	if err != nil {
		return err
	}
	return w.send(&frames{})
}

// A connection is slow if it carries less than fastBytes in fastTime. Then only signed objects are fetched:
// states are several times as large, and a download of packs cannot be resumed by a later process.
const (
	fastBytes = 4 << 20
	fastTime  = 400 * time.Millisecond
)

// errSlow says that a connection is slow.
var errSlow = hint.With(errors.New("the connection is slow"), "check your connection, and run the command again")

// Frames implements repo.FrameSource. Over a slow connection, and from a server of an earlier version,
// nothing comes.
func (s *remoteSource) Frames(ctx context.Context, heads []object.Hash, fromBytes int64, fn func(frame []byte) error) error {
	if len(heads) > maxDownloadHeads {
		return nil
	}
	d := downloadJob{c: s.c, fn: fn}
	err := s.c.withStream(ctx, func(w *wire) error {
		if s.c.home.Version < versionDownload {
			return nil
		}
		err := d.run(w, &download{Heads: heads, FromBytes: uint64(fromBytes), Skip: d.given})
		if errors.Is(err, errSlow) || d.failed != nil {
			s.c.dropStream()
			return nil
		}
		return err
	})
	if d.failed != nil {
		return d.failed
	}
	return err
}

// downloadJob is a download in progress, which may span several streams.
type downloadJob struct {
	c      *Client
	fn     func(frame []byte) error
	failed error  // of fn
	given  uint64 // frames that fn has

	fast  bool     // the connection is
	early [][]byte // what has come before that is known
	bytes int
	began time.Time
}

func (d *downloadJob) run(w *wire, m *download) error {
	if !d.fast { // nothing has been given: it begins anew
		d.early, d.bytes = nil, 0
	}
	if err := w.send(m); err != nil {
		return err
	}
	for {
		part, err := await[*frames](w)
		if err != nil {
			return err
		}
		if err := d.take(part.Frames); err != nil {
			return err
		}
		if len(part.Frames) == 0 {
			return d.give()
		}
	}
}

// take gives frames on, once it is known that the connection is fast.
func (d *downloadJob) take(came [][]byte) error {
	if d.bytes == 0 {
		d.began = time.Now()
	}
	for _, f := range came {
		d.bytes += len(f)
		d.c.count(len(f))
	}
	d.early = append(d.early, came...)
	limits := d.c.opts.limits
	if !d.fast && len(came) > 0 && time.Since(d.began) > limits.fastTime {
		return errSlow
	}
	if !d.fast && d.bytes < limits.fastBytes {
		return nil
	}
	return d.give()
}

func (d *downloadJob) give() error {
	d.fast = true
	for _, f := range d.early {
		if d.failed = d.fn(f); d.failed != nil {
			return fmt.Errorf("%w: %w", store.ErrRefused, d.failed)
		}
		d.given++
	}
	d.early = d.early[:0]
	return nil
}

var _ repo.FrameSource = (*remoteSource)(nil)
