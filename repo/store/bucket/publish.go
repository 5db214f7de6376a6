package bucket

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"aergo/internal/backoff"
)

const (
	// tailsMaxBytes bounds the tails of all files in a root.
	tailsMaxBytes = 48 << 10
	// tailMaxBytes bounds the tail of a file that is published.
	tailMaxBytes = 24 << 10
	// partMaxBytes bounds a part, and what a file that is being written holds in memory.
	partMaxBytes = 16<<20 - saltBytes
	// joinMaxBytes bounds the parts at the end of a file that are joined.
	joinMaxBytes = 4 << 20
	// filesMax is how many files a root names before it moves them to its table.
	filesMax = 256
	// saltBytes are random bytes at the beginning of each part. So no part is ever written a second time, and
	// one that Sweep is about to delete cannot come back into use.
	saltBytes = 16
	// attempts is how often a request is repeated that the store has not answered.
	attempts = 5
)

// randomName returns a name that nobody else gives. Reading random bytes does not fail.
func randomName() string {
	var b [12]byte
	_, _ = rand.Read(b[:])
	return hex.EncodeToString(b[:])
}

// Whole runs fn so that what it changes is published at its end as one change, or not at all if it fails. If
// a lock is named, it is given back with the same request.
func (f *Folder) Whole(ctx context.Context, releases string, fn func() error) error {
	if err := f.ensureFresh(); err != nil {
		return err
	}
	f.mu.Lock()
	f.whole++
	outermost := f.whole == 1
	f.mu.Unlock()
	err := fn()
	if outermost {
		if err == nil {
			err = f.publish(ctx, f.isShared, f.releaseEdit(releases))
		}
		if err == nil {
			f.forgetLease(releases)
		} else {
			f.revert()
		}
	}
	f.mu.Lock()
	f.whole--
	f.mu.Unlock()
	return err
}

// isShared reports whether a file is published together with the others.
func (f *Folder) isShared(path string) bool {
	return f.apart == "" || !strings.HasPrefix(path, f.apart)
}

// isSeparate reports whether a file is published by itself; see Apart.
func (f *Folder) isSeparate(path string) bool { return !f.isShared(path) }

// revert forgets what was written and not published, but for files that are apart.
func (f *Folder) revert() {
	f.mu.Lock()
	defer f.mu.Unlock()
	for path := range f.dirty {
		if f.isShared(path) {
			delete(f.dirty, path)
			f.set(path, f.view.file(path))
		}
	}
}

// sync publishes what was written, if the change of the file is not part of a larger one.
func (f *Folder) sync(n *inode) error {
	f.mu.Lock()
	path, within := n.path, f.whole > 0
	f.mu.Unlock()
	scope := func(string) bool { return true }
	if within {
		if f.isShared(path) {
			return nil // nobody sees it before the end of Whole, which waits for all of it
		}
		scope = f.isSeparate
	}
	err := f.publish(f.ctx, scope, nil)
	if errors.Is(err, ErrConflict) || errors.Is(err, ErrLost) {
		f.abandon(scope)
	}
	return err
}

// abandon resets files to what others have published. Open handles write to nothing from then on, since they
// would undo what others have written.
func (f *Folder) abandon(scope func(path string) bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for path := range f.dirty {
		if !scope(path) {
			continue
		}
		delete(f.dirty, path)
		if f.files[path] != nil {
			f.unlink(path)
		}
		f.set(path, f.view.file(path))
	}
}

// publish makes changed files visible to everybody, those for which scope is true, and edits the root
// meanwhile. It fails with the error of edit as it is.
func (f *Folder) publish(ctx context.Context, scope func(path string) bool, edit func(*root) error) error {
	f.publishing.Lock()
	defer f.publishing.Unlock()
	if f.currentView() == nil {
		if err := f.refreshLocked(ctx); err != nil {
			return err
		}
	}
	if err := f.sealTails(ctx, scope); err != nil {
		return err
	}
	change := randomName()
	unanswered := 0
	for {
		next, took, err := f.prepare(change, scope)
		if err != nil {
			return err
		}
		if len(took) == 0 && edit == nil {
			return nil
		}
		if edit != nil {
			if err := edit(next.root); err != nil && !(errors.Is(err, errNoEdit) && len(took) > 0) {
				return ignore(err, errNoEdit)
			}
		}
		if err := f.shrinkRoot(ctx, next); err != nil {
			return err
		}
		if err := f.awaitUploads(ctx, took); err != nil {
			return err
		}
		if err = f.write(ctx, next); err == nil {
			return f.adopt(next, took)
		}
		if errors.Is(err, ErrRefused) {
			return err
		}
		if !errors.Is(err, ErrRaced) {
			if unanswered++; unanswered == attempts {
				return fmt.Errorf("%w: %w", ErrUnclear, err)
			}
		}
		now, err := f.load(ctx, "")
		switch {
		case err != nil && errors.Is(err, ErrDamaged), err != nil && ctx.Err() != nil:
			return err
		case err != nil: // the condition of the next try tells whether this one has come through
			_ = backoff.Sleep(ctx, time.Duration(unanswered)*100*time.Millisecond)
			continue
		case slices.Contains(now.root.Changes, change):
			return f.adopt(now, took) // the answer was lost, or the request came twice
		}
		if len(took) > 0 && !f.checkLeases(now) {
			return ErrLost
		}
		if err := f.setView(now); err != nil {
			return err
		}
	}
}

// awaitUploads waits until the store has all parts of some files. A nil file is one that was removed.
func (f *Folder) awaitUploads(ctx context.Context, files map[string]*file) error {
	for _, changed := range files {
		if changed == nil {
			continue
		}
		if err := f.sender.await(ctx, changed.Parts...); err != nil {
			return err
		}
	}
	return nil
}

// prepare returns the view that follows, with the files that were changed here, and these. It fails if others
// have changed one since it was first written to.
func (f *Folder) prepare(change string, scope func(string) bool) (*view, map[string]*file, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	next := &view{root: f.view.root.next(change), table: f.view.table, tag: f.view.tag}
	took := map[string]*file{}
	for path, before := range f.dirty {
		if !scope(path) {
			continue
		}
		if !isSameFile(before, f.view.file(path)) {
			return nil, nil, fmt.Errorf("%s: %w", path, ErrConflict)
		}
		var now *file
		if n := f.files[path]; n != nil {
			now = n.now
		}
		if now == f.view.file(path) {
			delete(f.dirty, path)
			continue
		}
		took[path] = now
		switch {
		case now != nil:
			stored := now.snapshot()
			stored.Rev = next.root.Number
			next.root.Files[path] = stored
		case next.table[path] != nil:
			next.root.Files[path] = nil
		default:
			delete(next.root.Files, path)
		}
	}
	return next, took, nil
}

// write replaces the root, and notes the tag of the new one.
func (f *Folder) write(ctx context.Context, next *view) error {
	var err error
	if next.packed, err = next.root.pack(); err != nil {
		return err
	}
	if next.tag == "" {
		next.tag, err = f.stores.withRoot().Create(ctx, rootName, next.packed)
	} else {
		next.tag, err = f.stores.withRoot().Replace(ctx, rootName, next.tag, next.packed)
	}
	return err
}

// adopt takes a view that has the files that were published.
func (f *Folder) adopt(next *view, took map[string]*file) error {
	f.mu.Lock()
	for path, published := range took {
		var now *file
		if n := f.files[path]; n != nil {
			now = n.now
		}
		if now == published {
			delete(f.dirty, path)
		} else {
			f.dirty[path] = next.file(path) // it was written to meanwhile
		}
	}
	f.mu.Unlock()
	return f.setView(next)
}

// checkLeases checks that this process still holds the locks that it has taken.
func (f *Folder) checkLeases(now *view) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	for name, h := range f.held {
		if now.root.Locks[name].ID != h.id {
			return false
		}
	}
	return true
}

// sealTails moves long tails of changed files into parts of their own.
func (f *Folder) sealTails(ctx context.Context, scope func(string) bool) error {
	f.mu.Lock()
	var changed []*inode
	for path := range f.dirty {
		if n := f.files[path]; n != nil && scope(path) {
			changed = append(changed, n)
		}
	}
	f.mu.Unlock()
	for _, n := range changed {
		if err := f.sealLarge(ctx, n, tailMaxBytes); err != nil {
			return err
		}
	}
	return nil
}

// sealLarge moves the tail of a file into parts if it is longer than a limit. What does not fill a part stays
// while the file is being written to.
func (f *Folder) sealLarge(ctx context.Context, n *inode, limitBytes int) error {
	n.sealing.Lock()
	defer n.sealing.Unlock()
	for {
		f.mu.Lock()
		before, streaming := n.now, f.isStreaming(n.path)
		f.mu.Unlock()
		if len(before.Tail) <= limitBytes {
			return nil
		}
		parts, rest, err := f.join(ctx, before)
		if err != nil {
			return err
		}
		whole, first, isLarge := before.buf, len(parts), len(rest) > joinMaxBytes
		for len(rest) >= f.sender.partBytes() || limitBytes < partMaxBytes && len(rest) > 0 {
			piece := rest[:min(len(rest), f.sender.partBytes())]
			if whole == nil || len(parts) < len(before.Parts) {
				whole = withSalt(piece)
			}
			p, err := f.send(ctx, whole[:saltBytes+len(piece)], streaming && isLarge)
			if err != nil {
				return err
			}
			parts, rest, whole = append(parts, p), rest[len(piece):], nil
		}
		f.mu.Lock()
		if n.now == before {
			n.now = (&file{ID: before.ID, Rev: before.Rev, Parts: parts}).withAppended(rest, f.sender)
			if streaming && before.buf != nil && first == len(before.Parts) && parts[first].Bytes == partMaxBytes {
				f.sender.reuse(parts[first].Object, before.buf)
			}
		}
		f.mu.Unlock()
		f.sender.awaitBuffer(ctx)
	}
}

// join returns the parts of a file that stay as they are, and the bytes behind them: its tail, and small
// parts before that.
func (f *Folder) join(ctx context.Context, now *file) ([]part, []byte, error) {
	parts, rest := slices.Clone(now.Parts), now.Tail
	for len(parts) > 0 {
		last := parts[len(parts)-1]
		if last.Bytes > 2*int64(len(rest)) || last.Bytes+int64(len(rest)) > joinMaxBytes {
			break
		}
		joined := make([]byte, last.Bytes, last.Bytes+int64(len(rest)))
		if err := f.reader.readAt(ctx, last, joined, 0, false); err != nil {
			return nil, nil, err
		}
		parts, rest = parts[:len(parts)-1], append(joined, rest...)
	}
	return parts, rest, nil
}

// shrinkRoot keeps a root small: it moves the tails of its files into one part, and the files into a table if
// there are many.
func (f *Folder) shrinkRoot(ctx context.Context, next *view) error {
	tails := 0
	for _, now := range next.root.Files {
		if now != nil {
			tails += len(now.Tail)
		}
	}
	many := len(next.root.Files) > filesMax
	if tails > tailsMaxBytes || many && tails > 0 {
		if err := f.bundle(ctx, next.root); err != nil {
			return err
		}
	}
	if !many {
		return nil
	}
	table := maps.Clone(next.table)
	if table == nil {
		table = map[string]*file{}
	}
	for path, now := range next.root.Files {
		if now == nil {
			delete(table, path)
		} else {
			table[path] = now
		}
	}
	data, err := pack(table)
	if err != nil {
		return err
	}
	at, err := f.put(ctx, data)
	if err != nil {
		return err
	}
	next.root.Table, next.root.Files, next.table = &at, map[string]*file{}, table
	return nil
}

// bundle moves the tails of all files into one part.
func (f *Folder) bundle(ctx context.Context, r *root) error {
	var all []byte
	var moved []string
	for _, path := range slices.Sorted(maps.Keys(r.Files)) {
		now := r.Files[path]
		if now == nil || len(now.Tail) == 0 {
			continue
		}
		parts, rest, err := f.join(ctx, now)
		if err != nil {
			return err
		}
		parts = append(parts, part{At: int64(len(all)), Bytes: int64(len(rest))})
		all = append(all, rest...)
		r.Files[path] = &file{ID: now.ID, Rev: now.Rev, Parts: parts}
		moved = append(moved, path)
	}
	at, err := f.put(ctx, all)
	if err != nil {
		return err
	}
	for _, path := range moved {
		p := &r.Files[path].Parts[len(r.Files[path].Parts)-1]
		p.Object, p.ObjectBytes, p.At, p.In = at.Object, at.ObjectBytes, at.At+p.At, at.In
	}
	return nil
}
