package blobstore

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"aergo/internal/lists"
	"aergo/internal/problem"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/store"
)

// Fetch copies the contents of files from another repository, and returns the files that the source lacks. It
// requests only missing objects, so repeating an interrupted call resumes it. The caller must not hold the
// lock. For a private file, Fetch gets only the public header ([object.PrivateHead]).
func Fetch(ctx context.Context, r *plumbing.Repository, from exchange.Source, files Set) (missing []object.FileRef, err error) {
	return fetch(ctx, r, from, files, nil)
}

// FetchPrivate is like Fetch, but gets the contents of the private files in a set. It covers only files whose
// public headers ([object.PrivateHead]) are already stored. gate checks this repository's access. The source
// makes its own check, and any content that it withholds is reported as missing.
func FetchPrivate(ctx context.Context, r *plumbing.Repository, from exchange.Source, files Set, gate Gate) ([]object.FileRef, error) {
	lacking, err := FindLackingPrivate(ctx, r, files, gate)
	if err != nil {
		return nil, err
	}
	contents, heads := Set{}, map[object.FileRef]*object.PrivateHead{}
	for _, head := range lacking {
		contents[head.Content] = struct{}{}
		heads[head.Content] = head
	}

	missing, err := fetch(ctx, r, from, contents, heads)
	for i, content := range missing {
		missing[i] = heads[content].Ref()
	}
	return missing, err
}

// fetch gets public files or, if heads is not nil, the contents of private files. heads maps each of these
// contents to the public part of its file, the [object.PrivateHead].
func fetch(
	ctx context.Context, r *plumbing.Repository, from exchange.Source, files Set, heads map[object.FileRef]*object.PrivateHead,
) (missing []object.FileRef, err error) {
	if len(files) == 0 {
		return nil, nil
	}
	isStored, err := PresenceFunc(r)
	if err != nil {
		return nil, err
	}
	w, err := NewWriter(context.WithoutCancel(ctx), r) // keep received data on cancellation
	if err != nil {
		return nil, err
	}
	defer w.Close()
	f := fetchJob{ctx: ctx, repo: r, from: from, writer: w, isStored: isStored, fetched: map[object.Hash]struct{}{}, heads: heads}
	lacking, err := FindIncomplete(ctx, r, files)
	if err != nil {
		return nil, err
	}
	if err := f.checkQuota(lacking); err != nil {
		return nil, err
	}
	for ref, isAbsent := range lacking {
		f.deep = f.deep || !isAbsent
		f.group = append(f.group, ref)
		f.bytes += ref.SizeBytes
		if f.bytes >= groupBytes {
			if err := f.fetchGroup(); err != nil {
				return nil, errors.Join(err, w.Flush())
			}
		}
	}
	err = f.fetchGroup()
	return f.missing, errors.Join(err, w.Flush())
}

// checkQuota fails if the files would exceed the repository's quota. It runs before any of them is
// transferred. A private file needs space only for its small public header. Only a file's root object shows
// that it is private, so the roots of large files are read before the fetch is refused.
func (f *fetchJob) checkQuota(files map[object.FileRef]bool) error {
	if len(files) == 0 {
		return nil
	}
	quotaErr := f.repo.CheckQuota(totalBytes(files))
	if quotaErr == nil {
		return nil
	}

	public := maps.Clone(files)
	maps.DeleteFunc(public, func(ref object.FileRef, _ bool) bool {
		if ref.SizeBytes <= object.MaxSizeBytes {
			return false
		}
		root, err := f.from.Get(f.ctx, ref.Hash)
		return err == nil && object.IsPrivateHead(root)
	})
	return f.repo.CheckQuota(totalBytes(public))
}

func totalBytes(files map[object.FileRef]bool) int64 {
	const limit = 1 << 61 // the sizes are untrusted; avoid overflow
	var sum uint64
	for ref := range files {
		sum = min(sum+min(ref.SizeBytes, limit), limit)
	}
	return int64(sum)
}

// groupBytes is the amount of data that is requested at a time.
const groupBytes = 32 << 20

type fetchJob struct {
	ctx      context.Context
	repo     *plumbing.Repository
	from     exchange.Source
	writer   *Writer
	isStored func(object.Hash) bool
	fetched  map[object.Hash]struct{}
	group    []object.FileRef // files to be requested together
	bytes    uint64           // total size of group
	total    uint64
	missing  []object.FileRef
	deep     bool // some files have lost a part, so a stored node may lack descendants

	heads   map[object.FileRef]*object.PrivateHead // keyed by content; nil if the files are public
	readers string                                 // readers of the content being fetched; empty if it is public
}

func (f *fetchJob) has(h object.Hash) bool {
	_, fetched := f.fetched[h]
	return fetched || f.isStored(h)
}

func (f *fetchJob) isKnown(_ context.Context, h object.Hash) (bool, error) { return f.has(h), nil }

// fetchGroup fetches the files in f.group, and empties the group.
func (f *fetchJob) fetchGroup() error {
	group := f.group
	f.group, f.bytes = nil, 0
	small := exchange.Walk{Known: f.isKnown}
	for _, ref := range group {
		if ref.SizeBytes <= groupBytes {
			small.Parts = append(small.Parts, ref.Hash)
		}
	}
	return f.withPrefetch(small, func() error {
		for _, ref := range group {
			if head := f.heads[ref]; head != nil {
				f.readers = head.Readers
			}
			err := f.fetchPart(object.RootOf(ref))
			if errors.Is(err, store.ErrNotFound) || plumbing.IsLacking(err) {
				f.missing = append(f.missing, ref)
				continue
			}
			if err != nil {
				return fmt.Errorf("file %s: %w", ref.Hash.Short(), err)
			}
		}
		return nil
	})
}

// withPrefetch prefetches the objects that are selected by the argument ahead, and then runs fn. If the
// source caches objects, they are evicted afterwards.
func (f *fetchJob) withPrefetch(ahead exchange.Walk, fn func() error) error {
	run := func() error {
		if err := exchange.Gather(f.ctx, f.from, ahead); err != nil {
			return err
		}
		return fn()
	}
	if p, ok := f.from.(exchange.CachingSource); ok {
		return p.Pass(run)
	}
	return run()
}

// fetchPart fetches an object, and stores it after the objects that it refers to.
func (f *fetchJob) fetchPart(ref object.BlobRef) error {
	if f.has(ref.Hash) && (!f.deep || ref.Level == 0) {
		return nil
	}
	data, err := f.from.Get(f.ctx, ref.Hash)
	if err != nil {
		return err
	}
	if actual := object.Sum(data); actual != ref.Hash {
		return problem.Explain(
			fmt.Errorf("chunk %s: %w: the received data has the hash %s", ref.Hash.Short(), store.ErrCorrupt, actual.Short()),
			"the file's contents arrived damaged",
			"try again; if it still fails, run aergo fsck in the repository that sent them")
	}
	children, err := object.FilePartsOf(ref, data)
	if err != nil {
		return err
	}
	if readersOf(data) != f.readers { // a row or head claims a piece that is meant for other readers
		return store.ErrNotFound
	}
	if err := f.fetchParts(children); err != nil {
		return err
	}
	if len(children) == 0 {
		f.total += uint64(len(data))
		f.repo.Opts.Progress(plumbing.Progress{Phase: "fetching files", Done: f.total >> 20})
	}
	f.fetched[ref.Hash] = struct{}{}
	return f.writer.Put(ref.Hash, slices.Clone(data))
}

// readersOf returns the readers of a piece of a private file, and "" for any other object.
func readersOf(data []byte) string {
	if !object.IsPrivatePiece(data) {
		return ""
	}
	p, err := object.DecodePrivatePiece(data)
	if err != nil {
		return ""
	}
	return p.Readers
}

// fetchParts fetches the children of a tree node, prefetching up to groupBytes at a time.
func (f *fetchJob) fetchParts(children []object.BlobRef) error {
	for len(children) > 0 {
		ahead, n, bytes := exchange.Walk{Known: f.isKnown}, 0, uint64(0)
		for n < len(children) && (n == 0 || bytes+children[n].SizeBytes <= groupBytes) {
			ahead.Parts = append(ahead.Parts, children[n].Hash)
			bytes += children[n].SizeBytes
			n++
		}
		if bytes > groupBytes { // a single oversized child prefetches its own parts
			ahead.Parts = nil
		}
		err := f.withPrefetch(ahead, func() error {
			return lists.Each(children[:n], f.fetchPart)
		})
		if err != nil {
			return err
		}
		children = children[n:]
	}
	return nil
}
