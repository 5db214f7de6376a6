package blobstore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/internal/problem"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/store"
)

// objectStore holds the objects of a repository. All are in its packs, except for long values that were moved
// to the volumes, which are searched only when the packs lack an object. Each, Prefix and the methods that
// change the packs ignore the volumes.
//
// It never finds the objects of private files. Otherwise a writer could refer to a private piece as a long
// value, and have it sent to everyone.
type objectStore struct {
	*store.Disk
	repo   *plumbing.Repository // has its own config, since any process may move the values
	cached atomic.Pointer[searchedVolumes]
}

// searchedVolumes caches the volumes that were most recently opened to search for objects.
type searchedVolumes struct {
	*Volumes
	locations []string
	holds     []func(object.Hash) bool
}

// OpenObjects implements plumbing.Options.Objects.
func OpenObjects(r *plumbing.Repository, packs billy.Filesystem, opts store.Options) (plumbing.Store, error) {
	o := &objectStore{repo: r.WithOptions(r.Opts, r.Config())}
	opts.Elsewhere = o.hasCached
	disk, err := store.Open(packs, opts)
	if err != nil {
		return nil, err
	}
	o.Disk = disk
	return o, nil
}

// offlineError reports that a value may be in a volume that is offline. It matches store.ErrNotFound too, so
// that a caller that does not need the object can continue.
func offlineError(locations []string) error {
	err := fmt.Errorf("%w: long values are stored in %s, which is offline", ErrVolume, strings.Join(locations, ", "))
	return hint.With(problem.Mark(err, store.ErrNotFound),
		"reconnect it; or recreate it with aergo store repair "+locations[0]+", then run aergo fsck --repair to fetch its data from the remotes")
}

// hasCached reports whether the cached indexes of the volumes list an object. It does not open any volume.
func (o *objectStore) hasCached(h object.Hash) bool {
	volumes := o.cached.Load()
	return volumes != nil && slices.ContainsFunc(volumes.holds, func(has func(object.Hash) bool) bool { return has(h) })
}

// valuesInVolumes rereads the configuration and reports whether long values are stored in volumes.
func (o *objectStore) valuesInVolumes() (bool, error) {
	err := o.repo.RefreshConfig()
	return o.repo.Config().Values == plumbing.InVolumes, plumbing.Ignore(err, plumbing.ErrNoRepository) // being created
}

// volumes returns the volumes if they store long values, and nil otherwise. It reuses the cached volumes
// unless fresh is true.
func (o *objectStore) volumes(fresh bool) (*searchedVolumes, error) {
	if yes, err := o.valuesInVolumes(); !yes || err != nil {
		o.cached.Store(nil)
		return nil, err
	}
	all := volumeLocations(o.repo)
	if cached := o.cached.Load(); cached != nil && !fresh && slices.Equal(cached.locations, all) {
		return cached, nil
	}
	found, err := Open(o.repo)
	if errors.Is(err, ErrVolume) {
		err = offlineError(all)
	}
	if err != nil {
		return nil, err
	}
	next := &searchedVolumes{Volumes: found, locations: all}
	for _, v := range found.all {
		if has, err := v.disk.Holds(); err == nil { // on error, objects are looked up one by one
			next.holds = append(next.holds, func(h object.Hash) bool { return has(h) && isPublicIn(v.disk, h) })
		}
	}
	o.cached.Store(next)
	return next, nil
}

// isPublicIn reports whether the store has the object h, and h is not part of a private file. It reads only
// the store's index.
func isPublicIn(disk *store.Disk, h object.Hash) bool {
	info, err := disk.Stat(context.Background(), h)
	return err == nil && info.Kind != object.KindPrivate
}

// offline returns the locations of the volumes that are unavailable.
func (s *searchedVolumes) offline() (all []string) {
	return lists.Filter(s.locations, func(location string) bool {
		return !slices.ContainsFunc(s.all, func(v *volume) bool { return v.location == location && !v.isBackingOff() })
	})
}

// readWithFallback reads an object from the packs or, if they lack it, from the volumes. If reopen is set and
// the cached volumes lack the object, the volumes are opened again.
func readWithFallback[T any](o *objectStore, h object.Hash, reopen bool, read func(disk *store.Disk) (T, error)) (out T, err error) {
	packed, failed := read(o.Disk)
	if failed == nil {
		return packed, nil
	}
	if !errors.Is(failed, store.ErrNotFound) {
		return out, failed
	}
	known := o.hasCached(h)
	if out, err = readFromVolumes(o, h, failed, reopen, read); err == nil || !known || !errors.Is(err, store.ErrNotFound) {
		return out, err
	}
	o.cached.Store(nil) // another process has moved the object back to the packs
	if out, again := read(o.Disk); again == nil {
		return out, nil
	}
	return out, err
}

// readFromVolumes reads an object that the packs lack from the volumes. missing is the error that the packs
// returned.
func readFromVolumes[T any](o *objectStore, h object.Hash, missing error, reopen bool, read func(disk *store.Disk) (T, error)) (T, error) {
	var none T
	for fresh := o.cached.Load() == nil; ; fresh = true {
		in, err := o.volumes(fresh)
		if err != nil {
			return none, err
		}
		if in == nil {
			return none, missing
		}
		out, err := readFirst(in.Volumes, func(disk *store.Disk) (T, error) {
			out, err := read(disk)
			if err == nil && !isPublicIn(disk, h) {
				return none, missing
			}
			return out, err
		})
		if err == nil {
			return out, nil
		}
		offline := in.offline()
		if !fresh && (reopen || len(offline) > 0) {
			continue
		}
		if len(offline) > 0 && !errors.Is(err, store.ErrCorrupt) && !errors.Is(err, context.Canceled) {
			err = offlineError(offline)
		}
		return none, err
	}
}

// Get implements store.Reader.
func (o *objectStore) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	return readWithFallback(o, h, true, func(disk *store.Disk) ([]byte, error) { return disk.Get(ctx, h) })
}

// Seal implements store.Reader.
func (o *objectStore) Seal(ctx context.Context, h object.Hash) ([]byte, error) {
	return readWithFallback(o, h, true, func(disk *store.Disk) ([]byte, error) { return disk.Seal(ctx, h) })
}

// Stat implements store.Store.
func (o *objectStore) Stat(ctx context.Context, h object.Hash) (store.Info, error) {
	return readWithFallback(o, h, false, func(disk *store.Disk) (store.Info, error) { return disk.Stat(ctx, h) })
}

// Has implements store.Reader. An object that may be in an offline volume counts as missing.
func (o *objectStore) Has(ctx context.Context, h object.Hash) (bool, error) {
	_, err := o.Stat(ctx, h)
	return err == nil, plumbing.Ignore(err, store.ErrNotFound)
}

// Stored implements store.StoredReader.
func (o *objectStore) Stored(ctx context.Context, h object.Hash) (packed []byte, sizeBytes int) {
	packed, sizeBytes = o.Disk.Stored(ctx, h)
	if packed != nil || !o.hasCached(h) {
		return packed, sizeBytes
	}
	for _, v := range o.cached.Load().online() {
		packed, sizeBytes = v.disk.Stored(ctx, h)
		if packed != nil {
			break
		}
	}
	return packed, sizeBytes
}

// online returns the volumes that are responding.
func (s *searchedVolumes) online() []*volume {
	if s == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(s.all), (*volume).isBackingOff)
}

// Forget drops the caches, so that objects are read from the current files and verified again.
func (o *objectStore) Forget() {
	o.Disk.Forget()
	o.cached.Swap(nil).dropCaches()
}

// StoredBytes implements store.FrameReader.
func (o *objectStore) StoredBytes() (int64, error) {
	sum, err := o.Disk.StoredBytes()
	if err != nil {
		return 0, err
	}
	in, err := o.volumes(false)
	if err != nil {
		return sum, plumbing.Ignore(err, ErrVolume)
	}
	largest := int64(0)
	for _, v := range in.online() {
		if n, err := v.disk.StoredBytes(); err == nil {
			largest = max(largest, n)
		}
	}
	return sum + largest, nil
}

// Share implements store.Sharer. Values in volumes are not shared.
func (o *objectStore) Share() (*store.SharedPacks, error) {
	if yes, err := o.valuesInVolumes(); yes || err != nil {
		return nil, err
	}
	return o.Disk.Share()
}

// Frames implements store.FrameReader. If a volume fails to supply a frame (a compressed group of objects),
// that frame is omitted; the receiver then requests its objects by hash.
func (o *objectStore) Frames(ctx context.Context, wanted func(object.Hash) bool, fn func(frame []byte) error) error {
	if err := o.Disk.Frames(ctx, wanted, fn); err != nil {
		return err
	}
	in, err := o.volumes(false)
	if in == nil || err != nil {
		return plumbing.Ignore(err, ErrVolume)
	}
	had, err := o.Holds()
	if err != nil {
		return err
	}
	for _, v := range in.online() {
		var failed error
		before := had
		private := map[object.Hash]bool{}
		err := v.disk.Each(ctx, func(i store.Info) error {
			if i.Kind == object.KindPrivate {
				private[i.Hash] = true
			}
			return nil
		})
		if err != nil {
			continue
		}
		err = v.disk.Frames(ctx, func(h object.Hash) bool { return wanted(h) && !before(h) && !private[h] }, func(frame []byte) error {
			failed = fn(frame)
			return failed
		})
		if failed != nil || ctx.Err() != nil {
			return err
		}
		if has, holdsErr := v.disk.Holds(); err == nil && holdsErr == nil {
			had = func(h object.Hash) bool { return before(h) || has(h) }
		}
		v.recordResponse(err)
	}
	return nil
}

// Begin implements store.Store. If the repository stores long values in volumes, the returned writer can also
// read the values there.
func (o *objectStore) Begin(ctx context.Context) (store.Writer, error) {
	w, err := o.Disk.Begin(ctx)
	if err != nil {
		return nil, err
	}
	yes, err := o.valuesInVolumes()
	if err != nil {
		return nil, errors.Join(err, w.Rollback())
	}
	if inner, ok := w.(packsWriter); yes && ok {
		return &writer{packsWriter: inner, objects: o}, nil
	}
	o.cached.Store(nil)
	return w, nil
}

type packsWriter interface {
	store.FrameWriter
	store.PackedWriter
}

// writer writes objects to the repository's packs, and reads objects from both the packs and the volumes.
type writer struct {
	packsWriter
	objects *objectStore
	once    sync.Once
}

// Get implements store.Reader.
func (w *writer) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	data, err := w.packsWriter.Get(ctx, h)
	if !errors.Is(err, store.ErrNotFound) {
		return data, err
	}
	return w.objects.Get(ctx, h)
}

// Seal implements store.Reader.
func (w *writer) Seal(ctx context.Context, h object.Hash) ([]byte, error) {
	seal, err := w.packsWriter.Seal(ctx, h)
	if !errors.Is(err, store.ErrNotFound) {
		return seal, err
	}
	return w.objects.Seal(ctx, h)
}

// Has implements store.Reader. Its first lookup in the volumes drops their caches, because another process
// may have removed objects before this process took the lock. A stale answer would make the receiver of a
// transfer skip an object that is no longer stored.
func (w *writer) Has(ctx context.Context, h object.Hash) (bool, error) {
	if has, err := w.packsWriter.Has(ctx, h); has || err != nil {
		return has, err
	}
	w.once.Do(func() {
		if in, err := w.objects.volumes(true); err == nil {
			in.dropCaches()
		}
	})
	return w.objects.hasCached(h), nil
}

// dropCaches makes the volumes read their files again.
func (s *searchedVolumes) dropCaches() {
	for _, v := range s.online() {
		v.disk.Forget()
	}
}
