package oplog

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	slashpath "path"
	"sync"
	"sync/atomic"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/hint"
	"aergo/repo/crypt"
	"aergo/repo/durable"
	"aergo/repo/object"
)

// Log is the operation log in one file. It is safe for concurrent use, and reads the file in each
// call: other processes may append as well.
type Log struct {
	fs   billy.Filesystem
	path string
	mu   sync.Mutex

	appended atomic.Value // the decodedLine that Append has last written
}

type decodedLine struct {
	line  []byte
	entry Entry
}

// NoteEnding is the suffix of the file beside a log that records the newest entry; see durable.Note. The log
// works without that file, but then the loss of its last entries goes unnoticed.
const NoteEnding = ".durable"

// New returns the log in the file at path, which is made by the first Append. On disk, fs must be
// osfs.New(dir, osfs.WithBoundOS()): the files of other osfs variants have no Sync method, so nothing would
// be durable.
func New(fs billy.Filesystem, path string) *Log { return &Log{fs: fs, path: path} }

// Append adds e to the end of the log, with the next entry number and with its time converted to UTC, and
// returns the entry as stored. If the error is nil the entry is durable; otherwise the log is as it was
// before. The error wraps ErrBadEntry or ErrDamaged, or comes from the filesystem.
func (l *Log) Append(ctx context.Context, e Entry) (Entry, error) {
	if err := ctx.Err(); err != nil {
		return Entry{}, fmt.Errorf("operation log: %w", err)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	newest, _ := durable.Noted(l.fs, l.path+NoteEnding)
	f, isNew, err := l.open()
	if err != nil {
		return Entry{}, fmt.Errorf("operation log %s: %w", l.path, err)
	}
	defer f.Close()

	last, end, size, err := l.tail(f, newest)
	if err != nil {
		return Entry{}, err
	}
	e = e.sanitized()
	e.N, e.Time = last.N+1, e.Time.UTC()
	line, err := encode(e)
	if err != nil {
		return Entry{}, fmt.Errorf("operation log: %w", err)
	}
	stored, err := decode(line)
	if err != nil {
		// Never write a line that the next reader would report as damage.
		return Entry{}, hint.With(fmt.Errorf("operation log: %w: %w", ErrBadEntry, err),
			"the command could not be recorded for aergo undo; if its arguments contain unusual characters, try again without "+
				"them; otherwise report this as a bug")
	}
	if size > end {
		if err := f.Truncate(end); err != nil {
			return Entry{}, hint.With(fmt.Errorf("operation log %s: remove an interrupted entry: %w", l.path, err),
				"check the disk's free space and permissions, then run aergo fsck")
		}
	}
	if err := l.write(f, end, line, isNew); err != nil {
		// The failed write may have left data behind. A partial line would be harmless, but a complete line
		// would count as an entry, so truncate the file.
		err = errors.Join(err, f.Truncate(end))
		return Entry{}, hint.With(fmt.Errorf("append to operation log %s: %w", l.path, err),
			"check the disk's free space and permissions, then run aergo fsck")
	}
	l.appended.Store(decodedLine{line, stored.clone()})
	durable.Note(l.fs, l.path+NoteEnding, e.N, end+int64(len(line)))
	return stored, nil
}

// Last returns the newest entry; the error wraps ErrNotFound if there is none.
func (l *Log) Last(ctx context.Context) (Entry, error) {
	for e, err := range l.List(ctx) {
		return e, err
	}
	return Entry{}, hint.With(fmt.Errorf("operation log is empty: %w", ErrNotFound),
		"no command has changed this repository yet, so there is nothing to show or undo")
}

// List returns an iterator over the entries, newest first, as of the start of the iteration. An error ends
// the sequence. Damage in older entries does not hide the newer ones.
func (l *Log) List(ctx context.Context) iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		if err := l.each(ctx, func(e Entry) bool { return yield(e, nil) }); err != nil {
			yield(Entry{}, err)
		}
	}
}

// each calls fn for the entries, newest first. If fn returns false, each stops and returns nil.
func (l *Log) each(ctx context.Context, fn func(Entry) bool) error {
	newest, _ := durable.Noted(l.fs, l.path+NoteEnding) // read first, since other processes may be appending
	f, err := l.fs.Open(l.path)
	switch {
	case errors.Is(err, os.ErrNotExist) && newest > 0:
		return l.truncatedError(0, newest)
	case errors.Is(err, os.ErrNotExist):
		return nil
	case err != nil:
		return fmt.Errorf("operation log %s: %w", l.path, err)
	}
	defer f.Close()

	newer, end, _, err := l.tail(f, newest)
	if err != nil || end == 0 || !fn(newer) {
		return err
	}
	lines := reverseReader{f: f, at: end}
	if _, _, err = lines.next(); err != nil { // skip the line of the entry that tail returned
		return l.damageError(0, err)
	}

	for newer.N > 1 {
		if err := ctx.Err(); err != nil {
			return fmt.Errorf("operation log: %w", err)
		}
		line, offset, err := lines.next()
		var e Entry
		if err == nil {
			e, err = decode(line)
		}
		if err == nil && e.N != newer.N-1 {
			err = fmt.Errorf("operation %d comes before operation %d", e.N, newer.N)
		}
		if err != nil {
			return l.damageError(offset, err)
		}
		if !fn(e) {
			return nil
		}
		newer = e
	}
	if lines.more() {
		return l.damageError(0, errors.New("text before operation 1"))
	}
	return nil
}

// tail returns the last valid entry, the offset at which its line ends, and the size of the file. If there is
// no valid entry, last and end are zero. It reports damage if the entry's number is below newest, a number
// that the log is known to have reached.
func (l *Log) tail(f billy.File, newest uint64) (last Entry, end, size int64, err error) {
	last, end, size, err = l.lastValid(f)
	if err == nil && last.N < newest {
		return Entry{}, 0, 0, l.truncatedError(end, newest)
	}
	return last, end, size, err
}

// lastValid returns the last intact entry of the log, the offset at which it ends, and the file's size.
// Unlike [Log.tail], it does not check whether later entries have been lost.
func (l *Log) lastValid(f billy.File) (last Entry, end, size int64, err error) {
	size, err = f.Seek(0, io.SeekEnd)
	if err != nil {
		return Entry{}, 0, 0, fmt.Errorf("operation log %s: %w", l.path, err)
	}
	lines := reverseReader{f: f, at: size}
	for range 2 { // only the very last line may be torn
		if !lines.more() {
			return Entry{}, 0, size, nil
		}
		end = lines.position()
		line, offset, lineErr := lines.next()
		if lineErr != nil {
			return Entry{}, 0, 0, l.damageError(offset, lineErr)
		}
		if known, ok := l.appended.Load().(decodedLine); ok && bytes.Equal(known.line, line) {
			return known.entry.clone(), end, size, nil
		}
		last, err = decode(line)
		if err == nil {
			return last, end, size, nil
		}
		err = l.damageError(offset, err)
		if !isTorn(line) {
			break
		}
	}
	return Entry{}, 0, 0, err
}

// truncatedError returns the error for a log that has lost its last entries: it once reached the entry number
// newest, but now ends earlier.
func (l *Log) truncatedError(end int64, newest uint64) error {
	return l.damageError(end, fmt.Errorf("it is truncated: operation %d is missing", newest))
}

// damageError returns the error for an unreadable line. A line of a later version is not reported as damage.
func (l *Log) damageError(offset int64, err error) error {
	if errors.Is(err, object.ErrLater) {
		return fmt.Errorf("operation log %s at byte %d: %w", l.path, offset, err)
	}
	return fmt.Errorf("%w: %s at byte %d: %w", ErrDamaged, l.path, offset, err)
}

// open opens the file for appending, and reports whether it had to create it.
func (l *Log) open() (f billy.File, isNew bool, err error) {
	f, err = l.fs.OpenFile(l.path, os.O_RDWR, 0)
	if errors.Is(err, os.ErrNotExist) {
		f, err = l.fs.OpenFile(l.path, os.O_RDWR|os.O_CREATE, 0o666)
		isNew = true
	}
	return f, isNew, err
}

// write writes line at offset and returns when it is durable, the file's name included.
func (l *Log) write(f billy.File, offset int64, line []byte, isNew bool) error {
	if _, err := f.Seek(offset, io.SeekStart); err != nil {
		return err
	}
	if _, err := f.Write(line); err != nil {
		return err
	}
	if err := durable.File(f); err != nil || !isNew {
		return err
	}
	return durable.Folder(l.fs, slashpath.Dir(l.path))
}

// reverseReader reads the lines of a file from the end.
type reverseReader struct {
	f   io.ReaderAt
	at  int64  // file offset of buf
	buf []byte // bytes read but not yet returned
}

const backwardsChunkBytes = 2 << 10

// position returns the offset in the file at which the unread data ends. Since b reads backwards, that is the
// end of the line that it reads next.
func (b *reverseReader) position() int64 { return b.at + int64(len(b.buf)) }

func (b *reverseReader) more() bool { return b.position() > 0 }

// next returns the previous line of the file, with its line feed if it has one, and its offset. The line is
// valid until the next call. A line longer than LineMaxBytes is an error.
func (b *reverseReader) next() (line []byte, offset int64, err error) {
	for chunk := int64(backwardsChunkBytes); ; chunk *= 2 {
		// The last byte may be this line's own line feed, so search for the line feed before it.
		if i := bytes.LastIndexByte(b.buf[:max(len(b.buf)-1, 0)], '\n'); i >= 0 || b.at == 0 {
			line, offset = b.buf[i+1:], b.at+int64(i+1)
			b.buf = b.buf[:i+1]
			return line, offset, nil
		}
		if len(b.buf) > LineMaxBytes {
			return nil, b.at, errors.New("line is too long")
		}
		n := min(chunk, b.at)
		grown := make([]byte, n, n+int64(len(b.buf)))
		if _, err := crypt.SalvageAt(b.f, grown, b.at-n); err != nil && !errors.Is(err, io.EOF) {
			return nil, b.at, err
		}
		b.buf = append(grown, b.buf...)
		b.at -= n
	}
}
