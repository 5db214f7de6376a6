package people

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"

	"aergo/internal/problem"
	"aergo/repo"
	"aergo/repo/durable"
)

// The journal is an append-only file with one JSON entry per line. An unterminated last line is the remainder
// of a crash: it is ignored, and the next change overwrites it.

// scanEntries calls fn with each entry from offset on, and with the offset of the entry's end.
func (r *Registry) scanEntries(offset int64, fn func(e Entry, end int64) error) error {
	f, err := os.Open(r.journal)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer f.Close()
	if _, err := f.Seek(offset, io.SeekStart); err != nil {
		return err
	}

	lines := bufio.NewReader(f)
	for {
		line, err := lines.ReadBytes('\n')
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}

		var e Entry
		if err := json.Unmarshal(line, &e); err != nil {
			return r.errDamaged(offset, err)
		}
		offset += int64(len(line))
		if err := fn(e, offset); err != nil {
			return err
		}
	}
}

func (r *Registry) errDamaged(offset int64, err error) error {
	// Do not wrap err: callers would take it for a mistake in the request.
	err = fmt.Errorf("%s: %w: the entry at byte %d cannot be read: %s", r.journal, repo.ErrFormat, offset, err.Error())
	return problem.Explain(err, "the host's list of people is damaged, or was written by a newer version of aergo",
		"restore the file from a backup, or use the version of aergo that wrote it")
}

// refresh reads the entries that any process has appended since the last call. If there are none, it costs
// one system call.
func (r *Registry) refresh() error {
	info, err := os.Stat(r.journal)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	r.mu.RLock()
	fresh := info == nil && r.file == nil || info != nil && info.Size() == r.offset && os.SameFile(info, r.file)
	r.mu.RUnlock()
	if fresh {
		return nil
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	r.snapshot.Store(nil)
	if info, err = os.Stat(r.journal); err != nil { // fail, since a lost journal must not readmit revoked people
		return err
	}
	if !os.SameFile(info, r.file) || info.Size() < r.offset { // the journal was replaced, as by a restore
		r.state, r.offset, r.file = newState(), 0, info
	}

	return r.scanEntries(r.offset, func(e Entry, end int64) error {
		if err := r.state.apply(e); err != nil {
			return r.errDamaged(r.offset, err)
		}
		r.offset = end
		return nil
	})
}

// write appends the entry that compose returns. It holds the registry's lock while compose runs.
func (r *Registry) write(ctx context.Context, by string, compose func() (Entry, error)) (Entry, error) {
	written, err := r.writeAll(ctx, by, func() ([]Entry, error) {
		e, err := compose()
		return []Entry{e}, err
	})
	if len(written) == 0 {
		return Entry{}, err
	}
	return written[0], err
}

// writeAll is like write for any number of entries. They cost one write and one sync together.
func (r *Registry) writeAll(ctx context.Context, by string, compose func() ([]Entry, error)) (written []Entry, err error) {
	err = r.WithLock(ctx, func() error {
		if err := r.refresh(); err != nil {
			return err
		}
		entries, err := compose()
		if err != nil || len(entries) == 0 {
			return err
		}

		r.mu.RLock()
		end, last := r.offset, r.state.last
		r.mu.RUnlock()
		for i := range entries {
			entries[i].N, entries[i].Time, entries[i].By = last+uint64(i)+1, r.now(), by
		}

		if err := r.append(entries, end); err != nil {
			return err
		}
		written = entries
		return r.refresh()
	})
	return written, err
}

// WithLock runs fn with the registry's lock held, so that fn can make a consistent copy of the registry's
// folder.
func (r *Registry) WithLock(ctx context.Context, fn func() error) error {
	if err := os.MkdirAll(r.folder, 0o700); err != nil {
		return err
	}
	unlock, err := r.lock.Acquire(ctx, nil)
	if err != nil {
		return err
	}
	defer unlock()
	return fn()
}

// reserveBytes is the disk space that is preallocated after the journal's end, so that access can still be
// revoked when the disk is full. It holds about 2,000 entries, and changes that only grant access may not use
// it.
const reserveBytes = 256 << 10

func (e Entry) removesAccess() bool {
	return slices.Contains([]ChangeKind{Revoke, Suspend, SignOut, EndSession, Leave, LeaveGroup, SetGroups, RemoveKey, RemoveToken}, e.Verb)
}

// append writes entries at end, the end of the last complete entry, and returns when they are durable.
func (r *Registry) append(entries []Entry, end int64) error {
	var lines bytes.Buffer
	for _, e := range entries {
		if err := json.NewEncoder(&lines).Encode(e); err != nil {
			return err
		}
	}
	f, err := os.OpenFile(r.journal, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}

	info, err := f.Stat()
	if err == nil && info.Size() != end { // truncating also frees the reserve
		err = f.Truncate(end)
	}
	if err == nil {
		if full := r.allocate(f, end, int64(lines.Len())+reserveBytes); !slices.ContainsFunc(entries, Entry.removesAccess) {
			err = full
		}
	}
	if err == nil {
		if _, err = f.WriteAt(lines.Bytes(), end); err != nil {
			_ = f.Truncate(end) // discard partly written entries
		}
	}
	if err := errors.Join(err, f.Sync(), f.Close()); err != nil || end > 0 {
		return err
	}

	_ = durable.Folder(durable.Disk(r.folder), ".") // the file is new; not every system can sync a folder
	return nil
}

// History calls fn with each change whose number is above after, the oldest first.
func (r *Registry) History(after uint64, fn func(Entry) error) error {
	return r.scanEntries(0, func(e Entry, _ int64) error {
		if e.N <= after {
			return nil
		}
		e.Hash, e.Profile = "", nil
		return fn(e)
	})
}

// Reserve preallocates disk space at the end of the registry's journal file, so that revocations can be
// recorded even if the disk is full. A journal that was copied or restored lacks this space.
func (r *Registry) Reserve() error {
	f, err := os.OpenFile(r.journal, os.O_WRONLY, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer f.Close()

	end, err := f.Seek(0, io.SeekEnd)
	return cmp.Or(err, r.allocate(f, end, reserveBytes))
}
