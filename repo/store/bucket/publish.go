package bucket

import (
	"compress/gzip"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

const (
	// tailsMaxBytes bounds the total size of the tails, the ends of files that are stored in the root object
	// itself.
	tailsMaxBytes = 48 << 10
	// tailMaxBytes bounds the size of one file's tail, the bytes at its end that are stored in the root
	// object, when the file is published.
	tailMaxBytes = 24 << 10
	// partMaxBytes bounds the size of a [part], a piece of a file that is uploaded as one object. It also
	// bounds the data that a file being written holds in memory.
	partMaxBytes = 16<<20 - saltBytes
	// joinMaxBytes bounds the size of the stored object that results from joining the small objects at the
	// end of a file.
	joinMaxBytes = 4 << 20
	// filesMax is the number of files that the folder's root object may list itself. Beyond that, the list of
	// files moves to a separate object, which this package calls the table.
	filesMax = 256
	// saltBytes is the number of random bytes at the start of each part, an object that holds file data. They
	// make every part unique, so a part that Sweep is about to delete cannot come back into use.
	saltBytes = 16
)

// randomName returns a unique random name. Reading random bytes never fails.
func randomName() string {
	var b [12]byte
	_, _ = rand.Read(b[:])
	return hex.EncodeToString(b[:])
}

// Whole runs fn, and then publishes all of fn's changes atomically, or discards them if fn fails. If the
// argument releases is the name of a lock, the request that publishes the changes also releases that lock.
func (f *Folder) Whole(ctx context.Context, releases string, fn func() error) error {
	if err := f.ensureFresh(); err != nil {
		return err
	}
	f.mu.Lock()
	f.wholeDepth++
	outermost := f.wholeDepth == 1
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
	f.wholeDepth--
	f.mu.Unlock()
	return err
}

// everyFile and noFile are scopes for publish.
func everyFile(string) bool { return true }
func noFile(string) bool    { return false }

// scopeOf returns the scope of the files that the named lock guards.
func (f *Folder) scopeOf(lock string) func(path string) bool {
	if lock == f.apartLock {
		return f.isSeparate
	}
	return f.isShared
}

// isShared reports whether changes to a file are published together with the rest of the folder. That is so
// unless the file lies below the path given to [Folder.Apart].
func (f *Folder) isShared(path string) bool {
	return f.apart == "" || !strings.HasPrefix(path, f.apart)
}

// isSeparate reports whether changes to a file are published independently of the rest of the folder, because
// the file lies below the path given to [Folder.Apart].
func (f *Folder) isSeparate(path string) bool { return !f.isShared(path) }

// revert discards the writes that have not been published to the object store. It keeps the writes to files
// below the path that was passed to [Folder.Apart].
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

// sync publishes the pending writes to the object store. It does nothing if a call of [Folder.Whole] is
// running and will publish the file n when it ends.
func (f *Folder) sync(n *inode) error {
	f.mu.Lock()
	path, within := n.path, f.wholeDepth > 0
	f.mu.Unlock()
	scope := everyFile
	if within {
		if f.isShared(path) {
			return nil // Whole publishes the file at its end
		}
		scope = f.isSeparate
	}
	err := f.publish(f.ctx, scope, nil)
	if errors.Is(err, ErrConflict) || errors.Is(err, ErrLost) {
		f.abandon(scope)
	}
	return err
}

// abandon discards the unpublished writes to the files for which scope returns true, so that these files have
// their published content again. Their open handles are detached, since further writes would undo the writes
// of other processes.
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

// publish makes changed files visible to all processes, limited to the paths for which scope returns true. If
// the function edit is not nil, publish also applies it to the folder's [root] object in the same request,
// and returns any error from edit unwrapped.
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
	for {
		next, changed, err := f.prepare(change, scope)
		if err != nil {
			return err
		}
		if len(changed) == 0 && edit == nil {
			return nil
		}
		if err := f.checkClaims(); err != nil {
			return err
		}
		if edit != nil {
			if err := edit(next.root); err != nil && !(errors.Is(err, errNoEdit) && len(changed) > 0) {
				return ignore(err, errNoEdit)
			}
		}
		if err := f.shrinkRoot(ctx, next); err != nil {
			return err
		}
		if err := f.awaitUploads(ctx, changed); err != nil {
			return err
		}
		now, err := f.replaceRoot(ctx, next)
		if err == nil {
			return f.adopt(now, changed)
		}
		if !errors.Is(err, ErrRaced) {
			return err
		}
		if len(changed) > 0 && !f.checkLeases(now) {
			return ErrLost
		}
		if err := f.follow(f.currentView(), now); err != nil {
			return err
		}
	}
}

// awaitUploads waits until every [part] of the files is in the object store. A nil entry in files stands for
// a removed file.
func (f *Folder) awaitUploads(ctx context.Context, files map[string]*file) error {
	for _, changed := range files {
		if changed == nil {
			continue
		}
		if err := f.uploader.await(ctx, changed.Parts...); err != nil {
			return err
		}
	}
	return nil
}

// prepare returns the next version of the folder's content, which includes the locally changed files for
// which scope returns true. It also returns these files. It fails with ErrConflict if another process has
// changed one of these files since this process began to write to that file.
func (f *Folder) prepare(change string, scope func(string) bool) (*view, map[string]*file, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	next := &view{root: f.view.root.next(change), table: f.view.table, tag: f.view.tag}
	changed := map[string]*file{}
	for path, before := range f.dirty {
		if !scope(path) {
			continue
		}
		if !isSameFile(before, f.view.file(path)) {
			return nil, nil, fmt.Errorf("%s: %w", path, ErrConflict)
		}
		var now *file
		if n := f.files[path]; n != nil {
			now = n.content
		}
		if now == f.view.file(path) {
			delete(f.dirty, path)
			continue
		}
		changed[path] = now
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
	return next, changed, nil
}

// adopt makes next the current version of the folder's content. The map changed holds the locally written
// files that have just been published in that version.
func (f *Folder) adopt(next *view, changed map[string]*file) error {
	f.mu.Lock()
	for path, published := range changed {
		var now *file
		if n := f.files[path]; n != nil {
			now = n.content
		}
		if now == published {
			delete(f.dirty, path)
		} else {
			f.dirty[path] = next.file(path) // the file was written to again in the meantime
		}
	}
	f.mu.Unlock()
	return f.setView(next)
}

// checkLeases reports whether this process still holds all the locks that it has taken, according to the
// version of the folder in the argument now.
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

// sealTails uploads the long tails of changed files as separate objects. A file's tail is the bytes at its
// end, which are otherwise stored inside the root object, the object that lists the folder's content.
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

// sealLarge uploads a file's tail, the bytes after its last uploaded part, as further parts if the tail is
// longer than limitBytes. While a file is being written, the limit is partMaxBytes, and a remainder that does
// not fill a part stays in the tail.
func (f *Folder) sealLarge(ctx context.Context, n *inode, limitBytes int) error {
	n.sealing.Lock()
	defer n.sealing.Unlock()
	for {
		f.mu.Lock()
		before, streaming := n.content, f.isStreaming(n.path)
		f.mu.Unlock()
		if len(before.Tail) <= limitBytes {
			return nil
		}
		parts, rest, err := f.join(ctx, before)
		if err != nil {
			return err
		}
		whole, first, isLarge := before.buf, len(parts), len(rest) > joinMaxBytes
		for len(rest) >= f.uploader.partBytes() || limitBytes < partMaxBytes && len(rest) > 0 {
			piece := rest[:min(len(rest), f.uploader.partBytes())]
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
		if n.content == before {
			n.content = (&file{ID: before.ID, Rev: before.Rev, Parts: parts}).withAppended(rest, f.uploader)
			if streaming && before.buf != nil && first == len(before.Parts) && parts[first].Bytes == partMaxBytes {
				f.uploader.reuse(parts[first].Object, before.buf)
			}
		}
		f.mu.Unlock()
		f.uploader.awaitBuffer(ctx)
	}
}

// join prepares to combine the small uploaded parts at the end of a file into one part. It returns the parts
// that stay as they are, and the rest of the file: the data of the small parts, followed by the bytes that
// are in no part yet (Tail).
func (f *Folder) join(ctx context.Context, now *file) ([]part, []byte, error) {
	parts, rest := slices.Clone(now.Parts), now.Tail
	for len(parts) > 0 {
		last := parts[len(parts)-1]
		if last.Bytes > 2*int64(len(rest)) || last.Bytes+int64(len(rest)) > int64(min(joinMaxBytes, f.uploader.maxBytes)) {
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

// shrinkRoot keeps the root object, which lists the folder's content, small. It moves the ends of files that
// are stored inside the root (the tails) into one separate object. If there are many files, it also moves the
// list of files into a separate object, called the table.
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
	table := next.files()
	data, err := pack(table, gzip.BestSpeed)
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

// bundle takes the end of each file that is not in an uploaded object yet (its Tail), and uploads these ends
// together, in as few objects as the limit on a part's size allows.
func (f *Folder) bundle(ctx context.Context, r *root) error {
	var all []byte
	var moved []*part // the pieces of all
	upload := func() error {
		at, err := f.put(ctx, all)
		for _, p := range moved {
			p.Object, p.ObjectBytes, p.At, p.In = at.Object, at.ObjectBytes, at.At+p.At, at.In
		}
		all, moved = nil, nil
		return err
	}

	for _, path := range slices.Sorted(maps.Keys(r.Files)) {
		now := r.Files[path]
		if now == nil || len(now.Tail) == 0 {
			continue
		}
		parts, rest, err := f.join(ctx, now)
		if err != nil {
			return err
		}
		if len(all) > 0 && len(all)+len(rest) > f.uploader.maxBytes {
			if err := upload(); err != nil {
				return err
			}
		}
		parts = append(parts, part{At: int64(len(all)), Bytes: int64(len(rest))})
		all, moved = append(all, rest...), append(moved, &parts[len(parts)-1])
		r.Files[path] = &file{ID: now.ID, Rev: now.Rev, Parts: parts}
	}
	return upload()
}
