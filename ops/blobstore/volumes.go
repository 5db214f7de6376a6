package blobstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/plumbing"
	"aergo/repo/crypt"
	"aergo/repo/durable"
	"aergo/repo/object"
	"aergo/repo/store"
	"aergo/repo/store/backend"
)

// OwnLocation names the repository's own folder among its volumes.
const OwnLocation = "own"

// ErrVolume is returned if a volume is absent, or cannot be used as requested.
var ErrVolume = problem.New("contents.volume", "cannot use the volume")

// Volumes is the set of locations that store a repository's file contents. Each volume has all contents,
// except for any that were stored while it was offline.
type Volumes struct {
	repo *plumbing.Repository
	all  []*volume
}

type volume struct {
	location    string
	fs          billy.Filesystem
	disk        *store.Disk
	lastFailure atomic.Int64 // when it last failed to respond, in Unix nanoseconds
}

// backoffTime is how long a volume that failed to respond is treated as offline, since each failed attempt is
// slow.
const backoffTime = 10 * time.Second

// volumeFile marks every volume other than the repository's own. A folder without it is an empty mount point.
const volumeFile = "volume"

// volumeCache holds the volumes that an open repository has used.
type volumeCache struct {
	mu  sync.Mutex
	all map[string]*volume // keyed by location and folder name suffix
}

// Close implements io.Closer.
func (c *volumeCache) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	var err error
	for _, v := range c.all {
		err = errors.Join(err, v.close())
	}
	return err
}

func (v *volume) close() error {
	err := v.disk.Close()
	if s := v.bucketFolder(); s != nil && v.location != OwnLocation {
		err = errors.Join(err, s.Close())
	}
	return err
}

// volumeLocations returns where the contents of a repository are kept.
func volumeLocations(r *plumbing.Repository) []string {
	if all := r.Config().Volumes; len(all) > 0 {
		return all
	}
	return []string{OwnLocation}
}

// Open returns the volumes that are online. It fails if none is.
func Open(r *plumbing.Repository) (*Volumes, error) {
	out := &Volumes{repo: r}
	var remote []*volume // object stores, which are read last
	for _, ignoreBackoff := range [...]bool{false, true} {
		for _, location := range volumeLocations(r) {
			v, err := openVolume(r, location)
			switch {
			case err != nil:
				return nil, err
			case v.isBackingOff() && !ignoreBackoff || !v.isPresent():
			case v.bucketFolder() != nil:
				remote = append(remote, v)
			default:
				out.all = append(out.all, v)
			}
		}
		out.all = append(out.all, remote...)
		if len(out.all) > 0 {
			return out, nil
		}
	}
	return nil, hint.With(fmt.Errorf("%w: all volumes are offline (%s)", ErrVolume, strings.Join(volumeLocations(r), ", ")),
		"mount the disk of one of them, and check with aergo store volumes")
}

// bucketFolder is a folder in an object store.
type bucketFolder interface {
	Whole(ctx context.Context, releases string, fn func() error) error
	Passing(path string)
	ReadOn()
	Close() error
}

// bucketFolder returns the volume's folder in an object store, or nil for a local volume.
func (v *volume) bucketFolder() bucketFolder {
	s, _ := crypt.Stored(v.fs).(bucketFolder)
	return s
}

// volumeCacheOf returns the cache of the volumes that r has used since it was opened.
func volumeCacheOf(r *plumbing.Repository) *volumeCache {
	return plumbing.Shared(r, func(*plumbing.Repository) *volumeCache { return &volumeCache{all: map[string]*volume{}} })
}

func openVolume(r *plumbing.Repository, location string) (*volume, error) {
	suffix := ""
	if location != OwnLocation {
		var err error
		if suffix, err = claimedSuffix(r, location); err != nil {
			return nil, err
		}
	}
	return openNamed(r, location, suffix)
}

func openNamed(r *plumbing.Repository, location, suffix string) (*volume, error) {
	o := volumeCacheOf(r)
	o.mu.Lock()
	defer o.mu.Unlock()
	if v := o.all[location+"\n"+suffix]; v != nil {
		return v, nil
	}
	fs, err := folderOf(r, location, suffix)
	if err != nil {
		return nil, err
	}
	// Use quick compression: file contents are large, and often compressed already.
	disk, err := store.Open(fs, store.Options{Quick: true, SealPackBytes: writeBytes, CacheBytes: cacheBytes, Named: namedIn(fs)})
	if err != nil {
		return nil, err
	}
	v := &volume{location: location, fs: fs, disk: disk}
	o.all[location+"\n"+suffix] = v
	return v, nil
}

// cachesFolder caches the data that was read from volumes in object stores.
const cachesFolder = "volumes"

// folderName returns the name of a repository's folder at a location, which several repositories may share.
// genesis is the first block of its Directory.
func folderName(genesis object.Hash) string { return "aergo-" + genesis.String()[:16] }

func folderOf(r *plumbing.Repository, location, suffix string) (billy.Filesystem, error) {
	if location == OwnLocation {
		return r.FS.Chroot(plumbing.ContentsFolder)
	}
	caches := r.Opts.DerivedPath
	if caches != "" {
		caches = filepath.Join(caches, cachesFolder)
	}
	name := folderName(r.Config().Directory)
	if suffix != "" {
		name += "-" + suffix
	}
	fs, err := backend.OpenBelow(location, name, caches)
	if s, ok := fs.(bucketFolder); ok {
		s.Passing(".")
	}
	return r.Cipher().Wrap(fs), err
}

// reopenVolume opens a volume again, so that its files are read afresh.
func reopenVolume(r *plumbing.Repository, location, suffix string) (*volume, error) {
	o := volumeCacheOf(r)
	o.mu.Lock()
	if v := o.all[location+"\n"+suffix]; v != nil {
		_ = v.close() // nothing is being written
		delete(o.all, location+"\n"+suffix)
	}
	o.mu.Unlock()
	return openNamed(r, location, suffix)
}

func (v *volume) isPresent() bool {
	if v.location == OwnLocation {
		return true
	}
	_, err := crypt.Stored(v.fs).Stat(volumeFile)
	v.recordResponse(err)
	return err == nil
}

// OfflineVolumes returns the locations of the local volumes that are offline. It does not contact object
// stores.
func OfflineVolumes(r *plumbing.Repository) (all []string) {
	for _, location := range r.Config().Volumes {
		if backend.IsStore(location) {
			continue
		}
		if v, err := openVolume(r, location); err != nil || !v.isPresent() {
			all = append(all, location)
		}
	}
	return all
}

// isBackingOff reports whether the volume failed to respond within the last backoffTime.
func (v *volume) isBackingOff() bool {
	return time.Since(time.Unix(0, v.lastFailure.Load())) < backoffTime
}

// recordResponse starts the volume's backoff if err means that the volume did not respond.
func (v *volume) recordResponse(err error) {
	if err != nil && !errors.Is(err, os.ErrNotExist) && !errors.Is(err, store.ErrNotFound) &&
		!errors.Is(err, store.ErrCorrupt) && !errors.Is(err, context.Canceled) {
		v.lastFailure.Store(time.Now().UnixNano())
	}
}

// atomically runs fn, and makes its changes to the volume atomic if the volume is in an object store.
func (v *volume) atomically(ctx context.Context, fn func() error) error {
	s := v.bucketFolder()
	if s == nil || v.location == OwnLocation { // the own volume is part of the repository's change
		return fn()
	}
	err := s.Whole(ctx, "", fn)
	if err != nil {
		v.disk.Forget() // the cache may list objects that were not written
	}
	return err
}

// get returns an object from any volume that has it intact. Other packages read through a Reader.
func (s *Volumes) get(ctx context.Context, h object.Hash) ([]byte, error) {
	return readFirst(s, func(disk *store.Disk) ([]byte, error) { return disk.Get(ctx, h) })
}

// readFirst calls read on each volume in turn, and returns the first successful result.
func readFirst[T any](s *Volumes, read func(disk *store.Disk) (T, error)) (T, error) {
	var none T
	var first error
	for _, v := range s.all {
		if v.isBackingOff() && len(s.all) > 1 {
			first = cmp.Or(first, fmt.Errorf("%w: %s is not responding", ErrVolume, v.location))
			continue
		}
		data, err := read(v.disk)
		if err == nil {
			return data, nil
		}
		v.recordResponse(err)
		if first == nil || errors.Is(first, store.ErrNotFound) {
			first = err
		}
	}
	return none, first
}

// Has reports whether a volume has an object.
func (s *Volumes) Has(ctx context.Context, h object.Hash) (bool, error) {
	return s.anyVolume(func(d *store.Disk) (bool, error) { return d.Has(ctx, h) })
}

// anyVolume reports whether test is true of a volume. Errors count only if it is true of none.
func (s *Volumes) anyVolume(test func(*store.Disk) (bool, error)) (bool, error) {
	var failed error
	for _, v := range s.all {
		has, err := test(v.disk)
		if has {
			return true, nil
		}
		failed = errors.Join(failed, err)
	}
	return false, failed
}

// EachStore calls fn with the display name and the store of each volume.
func (s *Volumes) EachStore(fn func(name string, disk *store.Disk) error) error {
	for _, v := range s.all {
		name := v.location
		if name == OwnLocation {
			name = plumbing.ContentsFolder
		}
		if err := fn(name, v.disk); err != nil {
			return err
		}
	}
	return nil
}

// Folders returns the folders of the online volumes, except the repository's own.
func (s *Volumes) Folders() []billy.Filesystem {
	var all []billy.Filesystem
	for _, v := range s.all {
		if v.location != OwnLocation {
			all = append(all, v.fs)
		}
	}
	return all
}

// put writes objects to all volumes. It fails only if no volume accepts them. The caller must hold the lock.
func (s *Volumes) put(ctx context.Context, objects iter.Seq[piece]) error {
	each := func(yield func(piece) bool) {
		for o := range objects {
			if !yield(o) {
				return
			}
			o.release()
		}
	}
	if len(s.all) > 1 {
		all := slices.Collect(objects)
		defer func() {
			for i := range all {
				all[i].release()
			}
		}()
		each = slices.Values(all)
	}
	var failed error
	written := 0
	for _, v := range s.all {
		err := s.checkWritable(v)
		if err == nil {
			err = v.put(ctx, each)
		}
		if err != nil {
			failed = errors.Join(failed, fmt.Errorf("volume %s: %w", v.location, err))
			continue
		}
		written++
		if v.location == OwnLocation && s.repo.JoinsAtOnce() && v.disk.IsJoinDue() { // others may share another volume
			_ = v.disk.JoinSmall(ctx) // the objects are durable, and a failed join loses nothing
		}
	}
	if written == 0 || ctx.Err() != nil {
		return failed
	}
	if failed != nil {
		s.repo.Opts.Note(fmt.Sprintf("%v; the other volumes have the data; run aergo store repair PLACE to update this one", failed))
	}
	return nil
}

func (v *volume) put(ctx context.Context, objects iter.Seq[piece]) error {
	err := v.atomically(ctx, func() error { return v.write(ctx, objects) })
	v.recordResponse(err)
	return err
}

func (v *volume) write(ctx context.Context, objects iter.Seq[piece]) error {
	to, err := v.disk.Begin(ctx)
	if err != nil {
		return err
	}
	var last object.Hash
	for o := range objects {
		kind := object.KindBlob
		if object.IsPrivateHead(o.data) || object.IsPrivatePiece(o.data) {
			kind = object.KindPrivate
		}
		if err = to.Put(kind, o.hash, o.data); err != nil {
			break
		}
		last = o.hash
	}
	if err == nil {
		err = to.Commit(ctx)
	}
	if err = errors.Join(err, to.Rollback()); err != nil || last.IsZero() {
		return err
	}
	return v.recordLastObject(last)
}

// lastFile is the file that records the hash of one object from the last committed write to a volume.
// Unreadable data at the end of the volume's pack files counts as damage if that object lies in the data.
// Otherwise the data is the remains of an interrupted write.
const lastFile = "last"

// recordLastObject writes h, the hash of an object from the volume's last committed write, to lastFile. A
// zero h means that all packs are closed to further appends, and removes the file.
func (v *volume) recordLastObject(h object.Hash) error {
	if h.IsZero() {
		return plumbing.Ignore(v.fs.Remove(lastFile), os.ErrNotExist)
	}
	return durable.Replace(v.fs, lastFile, []byte(h.String()), 0o644)
}

// namedIn implements store.Options.Named.
func namedIn(fs billy.Filesystem) func(context.Context, *store.Tail) (string, error) {
	return func(_ context.Context, t *store.Tail) (string, error) {
		text, err := durable.ReadFile(fs, lastFile, 2*object.HashSize)
		if err != nil && !errors.Is(err, crypt.ErrSegment) { // a torn note names nothing
			return "", plumbing.Ignore(err, os.ErrNotExist)
		}
		if h, err := object.ParseHash(string(text)); err == nil && t.MayHold(h) {
			return lastFile, nil
		}
		return "", nil
	}
}

// TruncateAllTornTails removes incomplete writes that an interrupted command left in the repository's packs
// and in its volumes. It fails if any of them is damaged.
func TruncateAllTornTails(ctx context.Context, r *plumbing.Repository) error {
	disk, err := r.OpenStore()
	if err != nil {
		return err
	}
	volumes, err := Open(r)
	if err != nil {
		return err
	}
	if err := volumes.TruncateTornTails(ctx); err != nil {
		return err
	}
	return truncateTornTail(ctx, disk)
}
