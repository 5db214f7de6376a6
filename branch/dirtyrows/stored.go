package dirtyrows

import (
	"context"
	"slices"
	"sync/atomic"

	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table/execution"
)

// storedIndex lists the rows of one state below a prefix. Verification trusts no index files, and a column
// may have none, so each call of a block would otherwise scan the table. The index is built once scans have
// read a few times as many rows as that takes, so it never adds more than a fraction to their cost.
type storedIndex struct {
	listing
	root    object.Hash
	scanned atomic.Uint64 // the rows that scans have read for want of the index
	isTaken atomic.Bool   // some scan builds the index, or has tried to
	entries atomic.Pointer[[]string]
}

// maxStoredEntries bounds the memory of the indexes of stored rows, to about 100 MB for short keys.
const maxStoredEntries = 1 << 20

// storedIndex returns the index, perhaps unbuilt, that serves a filter on tree. It returns nil if there can
// be none.
func (x *Indexes) storedIndex(tree state.Tree, prefix []byte, f *execution.Filter) *storedIndex {
	if x == nil || f == nil {
		return nil
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	name := indexName{string(prefix), f.Name}
	if in := x.stored[name]; in != nil && in.root == tree.Root() {
		return in
	}
	if x.stored == nil || len(x.stored) > maxCountedSearches {
		x.stored = map[indexName]*storedIndex{}
	}
	x.stored[name] = &storedIndex{listing: listingOf(f), root: tree.Root()}
	return x.stored[name]
}

func (x *Indexes) countStoredEntries() (count uint64) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, in := range x.stored {
		if entries := in.entries.Load(); entries != nil {
			count += uint64(len(*entries))
		}
	}
	return count
}

// fillIfDue builds an index if that pays. If a row cannot be read, the scans go on, and report the error.
func (x *Indexes) fillIfDue(ctx context.Context, in *storedIndex, tree state.Tree, prefix []byte) {
	if in.isTaken.Load() || in.scanned.Load() == 0 {
		return
	}
	rows, err := tree.CountRange(ctx, prefix, key.PrefixEnd(prefix))
	if err != nil || in.scanned.Load() < searchesBeforeIndex*rows || in.isTaken.Swap(true) {
		return
	}
	if x.countStoredEntries()+rows > maxStoredEntries {
		return
	}

	entries := make([]string, 0, rows)
	err = tree.Range(ctx, prefix, key.PrefixEnd(prefix), func(k, row []byte) error {
		entry, err := in.entryOf(k, row)
		entries = append(entries, entry)
		return err
	})
	if err != nil {
		return
	}
	slices.Sort(entries)
	in.entries.Store(&entries)
}

// find returns the ascending keys of the stored rows that may pass a filter, or false for a scan.
func (in *storedIndex) find(f *execution.Filter) (keys [][]byte, ok bool) {
	entries := in.entries.Load()
	if entries == nil {
		return nil, false
	}
	from, to := in.boundsOf(f)
	first, _ := slices.BinarySearch(*entries, from)
	count, _ := slices.BinarySearch((*entries)[first:], to)
	if count > max(fewEntries, len(*entries)/indexShare) {
		return nil, false
	}
	return keysOf((*entries)[first : first+count]), true
}

// counting returns fn, and counts its calls as rows that were scanned.
func (in *storedIndex) counting(fn func(k, row []byte) (bool, error)) func(k, row []byte) (bool, error) {
	return func(k, row []byte) (bool, error) {
		in.scanned.Add(1)
		return fn(k, row)
	}
}
