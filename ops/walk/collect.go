package walk

import (
	"context"
	"maps"
	"os"
	"path"

	"github.com/go-git/go-billy/v5"

	"aergo/ops/blobstore"
	"aergo/ops/plumbing"
	"aergo/ops/synced"
	"aergo/repo/durable"
	"aergo/repo/object"
	"aergo/repo/store"
)

// GCReport compares a repository before and after a garbage collection.
type GCReport struct {
	BytesBefore, BytesAfter     uint64 // size of packs, indexes, pools and file contents
	ObjectsBefore, ObjectsAfter uint64
	Pools                       uint64 // number of pool files removed
}

// FreedBytes returns by how much the repository has shrunk.
func (g GCReport) FreedBytes() uint64 { return g.BytesBefore - min(g.BytesAfter, g.BytesBefore) }

// Collect removes all objects that are not reachable from a ref, a pool, an operation that can still be
// undone, or a block in keep. It also removes the contents of files that no remaining object refers to. The
// caller must hold the lock.
func Collect(ctx context.Context, r *plumbing.Repository, keep ...object.Hash) (GCReport, error) {
	var out GCReport
	if err := synced.CheckNone(ctx, r); err != nil {
		return out, err
	}
	if _, err := r.Ledger(ctx); err != nil {
		return out, err
	}
	var err error
	if out.ObjectsBefore, out.BytesBefore, err = measureStorage(ctx, r); err != nil {
		return out, err
	}
	all, err := newLiveSet(ctx, r, r.CountProgress("scanning", int(out.ObjectsBefore)))
	if err != nil {
		return out, err
	}
	all.roots.Blocks = append(all.roots.Blocks, keep...)
	if err := all.mark(ctx, r); err != nil {
		return out, err
	}

	moved, pools, err := all.sweep(ctx, r, r.Store)
	if err != nil {
		return out, err
	}
	out.Pools = pools
	out.ObjectsAfter, out.BytesAfter, err = measureStorage(ctx, r)
	out.ObjectsAfter += uint64(moved) // values that moved to volumes still exist
	return out, err
}

// liveSet holds everything that garbage collection must keep.
type liveSet struct {
	roots    *Roots
	walker   *Walker // adds the objects that it visits to the set
	onObject func()  // reports progress
	erasures uint64  // the repository's ErasureChanges when the set was made

	live   HashSet
	values []object.Hash // objects of long values, each after the objects that it refers to
	files  blobstore.Set

	sparedPieces map[object.Hash]bool // garbage that stays in the volumes
	isUploading  bool                 // no content may be removed
}

// newLiveSet returns a set of reachable objects for garbage collection. The set is still empty, but holds the
// repository's current [Roots], from which the search starts.
func newLiveSet(ctx context.Context, r *plumbing.Repository, step func()) (*liveSet, error) {
	roots, err := RootsOf(ctx, r)
	if err != nil {
		return nil, err
	}
	all := &liveSet{roots: roots, onObject: step, erasures: r.ErasureChanges(), live: HashSet{}, files: blobstore.Set{}}
	all.walker = all.live.Stored(r)

	add := all.walker.Found
	all.walker.Found = func(ctx context.Context, kind object.Kind, h object.Hash) error {
		all.onObject()
		return add(ctx, kind, h)
	}
	all.walker.File = all.files.Add
	all.walker.Value = func(h object.Hash) { all.values = append(all.values, h) }
	return all, nil
}

// mark adds all objects and files that must be kept, and fails if one of the objects is missing.
func (all *liveSet) mark(ctx context.Context, r *plumbing.Repository) error {
	if err := addAcceptedFiles(r, all.files); err != nil {
		return err
	}
	if err := all.roots.Walk(ctx, all.walker); err != nil {
		return err
	}
	return walkRetained(ctx, r, all.walker)
}

// A compactor is a store, or an evacuation of it.
type compactor interface {
	Compact(ctx context.Context, keep func(object.Hash) bool) error
}

// sweep removes from the repository everything that is not among the live objects and files in all. It
// returns the number of long values that were moved to volumes, and the number of pool files that were
// removed.
func (all *liveSet) sweep(ctx context.Context, r *plumbing.Repository, packs compactor) (values int, pools uint64, err error) {
	// A value must be durable in a volume before it is removed from the packs.
	moved, inVolumes, err := blobstore.CopyValues(ctx, r, all.values)
	if err != nil {
		return 0, 0, err
	}
	lives := all.live.Contains
	if err := packs.Compact(r.WithStoreProgress(ctx, "packing"), func(h object.Hash) bool { return lives(h) && !moved[h] }); err != nil {
		return 0, 0, err
	}
	others := func(h object.Hash) bool { return inVolumes && lives(h) || all.sparedPieces[h] }
	if all.isUploading {
		r.Opts.Note("unused file contents were kept, because files are being stored; run aergo gc again afterwards")
	} else if err := blobstore.Collect(ctx, r, all.files, others); err != nil {
		return 0, 0, err
	}
	if pools, err = removePools(r, all.roots); err != nil {
		return 0, 0, err
	}
	_, err = r.Refs.Clean(ctx)
	return len(moved), pools, err
}

// findReachable returns the set of objects to keep, and fails if one of them is missing.
func findReachable(ctx context.Context, r *plumbing.Repository) (liveSet, error) {
	if _, err := r.Ledger(ctx); err != nil { // opens the store
		return liveSet{}, err
	}
	all, err := newLiveSet(ctx, r, func() {})
	if err != nil {
		return liveSet{}, err
	}
	err = all.mark(ctx, r)
	return *all, err
}

// CheckComplete fails if a repository lacks an object that it has to keep.
func CheckComplete(ctx context.Context, r *plumbing.Repository) error {
	_, err := findReachable(ctx, r)
	return err
}

// LiveValues returns the objects of the long values that a repository has to keep, each after the objects
// that it refers to.
func LiveValues(ctx context.Context, r *plumbing.Repository) ([]object.Hash, error) {
	all, err := findReachable(ctx, r)
	return all.values, err
}

// addAcceptedFiles adds the files named by submissions that are in no block yet.
func addAcceptedFiles(r *plumbing.Repository, files blobstore.Set) error {
	names, err := r.BranchFolders(plumbing.InboxesFolder)
	if err != nil {
		return err
	}
	for _, name := range names {
		c, err := r.Inbox(name).Load()
		if err != nil {
			return err
		}
		for _, a := range c.Open {
			for _, chunk := range a.Chunks {
				maps.Copy(files, blobstore.SetOf(object.FilesIn(chunk.Names)...))
			}
		}
	}
	return nil
}

// RootsOf returns the roots for garbage collection: the objects named by refs, by pools, and by the
// operations that can still be undone.
func RootsOf(ctx context.Context, r *plumbing.Repository) (*Roots, error) {
	roots := &Roots{}
	if _, err := roots.AddRefs(ctx, r, failOnFault); err != nil {
		return nil, err
	}
	if err := roots.addOperations(ctx, r); err != nil {
		return nil, err
	}
	if err := roots.addPools(r); err != nil {
		return nil, err
	}
	if err := roots.addSightings(ctx, r); err != nil {
		return nil, err
	}
	return roots, nil
}

// addSightings adds the Directories that were seen at the remotes, which may need them back.
func (roots *Roots) addSightings(ctx context.Context, r *plumbing.Repository) error {
	blocks, err := r.SightedBlocks()
	if err != nil {
		return err
	}
	stored, err := SelectStored(ctx, r.Store, blocks)
	roots.Blocks = append(roots.Blocks, stored...)
	return err
}

// SelectStored returns the hashes of those objects that a store has.
func SelectStored(ctx context.Context, in store.Reader, all []object.Hash) (stored []object.Hash, err error) {
	for _, h := range all {
		has, err := in.Has(ctx, h)
		if err != nil {
			return nil, err
		}
		if has {
			stored = append(stored, h)
		}
	}
	return stored, nil
}

// addPools adds the pools of all branches and stashes.
func (roots *Roots) addPools(r *plumbing.Repository) error {
	names, err := r.PendingBranches()
	if err != nil {
		return err
	}
	for _, name := range names {
		c, err := r.PendingJournal(name).Load()
		if err != nil {
			return err
		}
		roots.Pools = append(roots.Pools, Pool{name, c.References()})
	}
	return nil
}

// removePools removes the files of pools to which no undo can return.
func removePools(r *plumbing.Repository, roots *Roots) (removed uint64, err error) {
	names, err := r.PendingBranches()
	if err != nil {
		return 0, err
	}
	for _, name := range names {
		j := r.PendingJournal(name)
		files, err := j.Files()
		if err != nil {
			return removed, err
		}
		for i, n := range files {
			if i == len(files)-1 || roots.poolFiles[poolFile{name, n}] {
				continue
			}
			if err := j.Remove(n); err != nil {
				return removed, err
			}
			removed++
		}
	}
	return removed, nil
}

// measureStorage counts the objects, and the bytes of packs and pools.
func measureStorage(ctx context.Context, r *plumbing.Repository) (objects, bytes uint64, err error) {
	err = r.Store.Each(ctx, func(store.Info) error {
		objects++
		return nil
	})
	if err != nil {
		return 0, 0, err
	}
	for _, folder := range [...]string{plumbing.PacksFolder, plumbing.ContentsFolder, plumbing.PoolsFolder} {
		n, err := sizeBytes(r.FS, folder)
		if err != nil {
			return 0, 0, err
		}
		bytes += n
	}
	return objects, bytes, nil
}

// sizeBytes returns the total size of the files below a folder.
func sizeBytes(fs billy.Filesystem, folder string) (uint64, error) {
	infos, err := durable.List(fs, folder)
	if err != nil {
		return 0, plumbing.Ignore(err, os.ErrNotExist)
	}
	var sum uint64
	for _, info := range infos {
		if !info.IsDir() {
			sum += uint64(max(info.Size(), 0))
			continue
		}
		n, err := sizeBytes(fs, path.Join(folder, info.Name()))
		if err != nil {
			return 0, err
		}
		sum += n
	}
	return sum, nil
}
