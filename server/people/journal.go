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

// The journal is a file with one entry in each line, as JSON. It only grows. A last line without its end is
// what a crash has left: it does not count, and the next change takes its place.

// scanEntries calls fn with each entry from an offset on, and with the offset behind it.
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
	// What is wrong with the line is not wrapped: it would be taken for a mistake in the request.
	err = fmt.Errorf("%s: %w: the entry at byte %d cannot be read: %s", r.journal, repo.ErrFormat, offset, err.Error())
	return problem.Explain(err, "the host's list of people is damaged, or was written by a newer version of aergo",
		"restore the file from a backup, or use the version of aergo that wrote it")
}

// refresh reads what has been written since the last time, by any process. If nothing has, that takes one
// system call.
func (r *Registry) refresh() error {
	info, err := os.Stat(r.journal)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	r.mu.RLock()
	fresh := info == nil && r.file == nil || info != nil && info.Size() == r.read && os.SameFile(info, r.file)
	r.mu.RUnlock()
	if fresh {
		return nil
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	r.roll.Store(nil)
	if info, err = os.Stat(r.journal); err != nil { // an error: a lost journal must not readmit people who have left
		return err
	}
	if !os.SameFile(info, r.file) || info.Size() < r.read { // a backup has taken its place
		r.state, r.read, r.file = newState(), 0, info
	}

	return r.scanEntries(r.read, func(e Entry, end int64) error {
		if err := r.state.apply(e); err != nil {
			return r.errDamaged(r.read, err)
		}
		r.read = end
		return nil
	})
}

// write adds the entry that compose makes, unless its Verb is empty. Nobody else changes the registry
// meanwhile.
func (r *Registry) write(ctx context.Context, by string, compose func() (Entry, error)) (Entry, error) {
	written, err := r.writeAll(ctx, by, func() ([]Entry, error) {
		e, err := compose()
		if e.Verb == "" {
			return nil, err
		}
		return []Entry{e}, err
	})
	if len(written) == 0 {
		return Entry{}, err
	}
	return written[0], err
}

// writeAll is write for any number of entries, which take one write and one sync.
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
		end, last := r.read, r.state.last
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

// WithLock runs fn while nobody changes the registry, so that a copy of its folder is of one moment.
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

// reserveBytes of the disk are set aside behind the journal's end, so that access can be taken away when the
// disk is full. They hold about 2,000 entries, and no change that only gives access may use them.
const reserveBytes = 256 << 10

func (e Entry) takesAway() bool {
	return slices.Contains([]ChangeKind{Revoke, Suspend, SignOut, Leave, LeaveGroup, SetGroups, RemoveKey, RemoveToken}, e.Verb)
}

// append writes entries behind the last whole one, and returns when they are durable.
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
		if full := r.allocate(f, end, int64(lines.Len())+reserveBytes); !slices.ContainsFunc(entries, Entry.takesAway) {
			err = full
		}
	}
	if err == nil {
		if _, err = f.WriteAt(lines.Bytes(), end); err != nil {
			_ = f.Truncate(end) // so that none of the entries counts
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

// Reserve sets the space for revocations aside, which a journal that was copied or restored lacks.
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
