package blobstore

import (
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

// ErrVolume says that a volume is absent, or cannot be used as requested.
var ErrVolume = problem.New("contents.volume", "cannot use the volume")

// Volumes are the locations that keep a repository's contents. Each has all of them, except what was stored
// while it was away.
type Volumes struct {
	repo *plumbing.Repository
	all  []*volume
}

type volume struct {
	location string
	fs       billy.Filesystem
	disk     *store.Disk
	failed   atomic.Int64 // when it did not answer last, in nanoseconds since 1970
}

// restTime is how long a volume that did not answer is taken for one that is not there: asking again takes
// long.
const restTime = 10 * time.Second

// volumeFile lies in each volume beside the repository's own: a folder without it is an empty mount point.
const volumeFile = "volume"

// volumeCache holds the volumes that an open repository has used.
type volumeCache struct {
	mu  sync.Mutex
	all map[string]*volume // by place and the end of the folder's name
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

// Open returns the volumes that are there. It fails if none is.
func Open(r *plumbing.Repository) (*Volumes, error) {
	out := &Volumes{repo: r}
	var far []*volume // which are read last
	for _, rested := range [...]bool{false, true} {
		for _, location := range volumeLocations(r) {
			v, err := openVolume(r, location)
			switch {
			case err != nil:
				return nil, err
			case v.isBackingOff() && !rested || !v.isPresent():
			case v.bucketFolder() != nil:
				far = append(far, v)
			default:
				out.all = append(out.all, v)
			}
		}
		if out.all = append(out.all, far...); len(out.all) > 0 {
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

// bucketFolder returns the folder of a volume in an object store, nil for one on this machine.
func (v *volume) bucketFolder() bucketFolder {
	s, _ := crypt.Stored(v.fs).(bucketFolder)
	return s
}

// volumeCacheOf returns the volumes that an open repository has used.
func volumeCacheOf(r *plumbing.Repository) *volumeCache {
	return plumbing.Shared(r, func(*plumbing.Repository) *volumeCache { return &volumeCache{all: map[string]*volume{}} })
}

func openVolume(r *plumbing.Repository, location string) (*volume, error) {
	end := ""
	if location != OwnLocation {
		var err error
		if end, err = claimedSuffix(r, location); err != nil {
			return nil, err
		}
	}
	return openNamed(r, location, end)
}

func openNamed(r *plumbing.Repository, location, end string) (*volume, error) {
	o := volumeCacheOf(r)
	o.mu.Lock()
	defer o.mu.Unlock()
	if v := o.all[location+"\n"+end]; v != nil {
		return v, nil
	}
	fs, err := folderOf(r, location, end)
	if err != nil {
		return nil, err
	}
	// Much of it is compressed already, and it is more than is worth much time.
	disk, err := store.Open(fs, store.Options{Quick: true, SealPackBytes: writeBytes, CacheBytes: cacheBytes, Named: namedIn(fs)})
	if err != nil {
		return nil, err
	}
	v := &volume{location: location, fs: fs, disk: disk}
	o.all[location+"\n"+end] = v
	return v, nil
}

// cachesFolder holds what was read from volumes in object stores.
const cachesFolder = "volumes"

// folderName returns the name of a repository's folder at a location, which several repositories may share.
// genesis is the first block of its Directory.
func folderName(genesis object.Hash) string { return "aergo-" + genesis.String()[:16] }

func folderOf(r *plumbing.Repository, location, end string) (billy.Filesystem, error) {
	if location == OwnLocation {
		return r.FS.Chroot(plumbing.ContentsFolder)
	}
	caches := r.Opts.DerivedPath
	if caches != "" {
		caches = filepath.Join(caches, cachesFolder)
	}
	name := folderName(r.Config().Directory)
	if end != "" {
		name += "-" + end
	}
	fs, err := backend.OpenBelow(location, name, caches)
	if s, ok := fs.(bucketFolder); ok {
		s.Passing(".")
	}
	return r.Cipher().Wrap(fs), err
}

// reopenVolume opens a volume again, so that its files are read afresh.
func reopenVolume(r *plumbing.Repository, location, end string) (*volume, error) {
	o := volumeCacheOf(r)
	o.mu.Lock()
	if v := o.all[location+"\n"+end]; v != nil {
		_ = v.close() // nothing is being written
		delete(o.all, location+"\n"+end)
	}
	o.mu.Unlock()
	return openNamed(r, location, end)
}

func (v *volume) isPresent() bool {
	if v.location == OwnLocation {
		return true
	}
	_, err := crypt.Stored(v.fs).Stat(volumeFile)
	v.recordResponse(err)
	return err == nil
}

// OfflineVolumes returns the locations on this machine whose volumes are not there. It asks no object store.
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

// isBackingOff reports whether the volume did not answer a moment ago.
func (v *volume) isBackingOff() bool { return time.Since(time.Unix(0, v.failed.Load())) < restTime }

// recordResponse notes whether the volume has answered.
func (v *volume) recordResponse(err error) {
	if err != nil && !errors.Is(err, os.ErrNotExist) && !errors.Is(err, store.ErrNotFound) &&
		!errors.Is(err, store.ErrCorrupt) && !errors.Is(err, context.Canceled) {
		v.failed.Store(time.Now().UnixNano())
	}
}

// atomically runs fn so that what it changes in the volume happens as one change, where files can change so.
func (v *volume) atomically(ctx context.Context, fn func() error) error {
	s := v.bucketFolder()
	if s == nil || v.location == OwnLocation { // whose changes belong to those of the repository
		return fn()
	}
	err := s.Whole(ctx, "", fn)
	if err != nil {
		v.disk.Forget() // it may take for written what is not
	}
	return err
}

// get returns an object from any volume that has it intact. Other packages read through a Reader.
func (s *Volumes) get(ctx context.Context, h object.Hash) ([]byte, error) {
	return readFirst(s, func(disk *store.Disk) ([]byte, error) { return disk.Get(ctx, h) })
}

// readFirst reads something from the first volume that has it.
func readFirst[T any](s *Volumes, read func(disk *store.Disk) (T, error)) (T, error) {
	var none T
	var first error
	for _, v := range s.all {
		if v.isBackingOff() && len(s.all) > 1 {
			if first == nil {
				first = fmt.Errorf("%w: %s is not responding", ErrVolume, v.location)
			}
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
	var failed error
	for _, v := range s.all {
		has, err := v.disk.Has(ctx, h)
		if has {
			return true, nil
		}
		failed = errors.Join(failed, err)
	}
	return false, failed
}

// Each calls fn for the objects of all volumes, for some several times.
func (s *Volumes) Each(ctx context.Context, fn func(store.Info) error) error {
	for _, v := range s.all {
		if err := v.disk.Each(ctx, fn); err != nil {
			return err
		}
	}
	return nil
}

// EachStore calls fn for the store of each volume, with a name for people.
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

// Folders returns the folders of the volumes that are there, without the repository's own.
func (s *Volumes) Folders() []billy.Filesystem {
	var all []billy.Filesystem
	for _, v := range s.all {
		if v.location != OwnLocation {
			all = append(all, v.fs)
		}
	}
	return all
}

// put writes objects to all volumes. It fails if none takes them. The caller holds the lock.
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
	taken := 0
	for _, v := range s.all {
		err := s.checkWritable(v)
		if err == nil {
			err = v.put(ctx, each)
		}
		if err != nil {
			failed = errors.Join(failed, fmt.Errorf("volume %s: %w", v.location, err))
			continue
		}
		taken++
	}
	if taken == 0 || ctx.Err() != nil {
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

// lastFile names an object of the last commit to a volume. A tail of the packs is damage if it holds that
// object, and otherwise the remains of an interrupted commit.
const lastFile = "last"

// recordLastObject notes an object of the last commit, or that all packs are sealed if it is zero.
func (v *volume) recordLastObject(h object.Hash) error {
	if h.IsZero() {
		return plumbing.Ignore(v.fs.Remove(lastFile), os.ErrNotExist)
	}
	return durable.Replace(v.fs, lastFile, []byte(h.String()), 0o644)
}

// namedIn implements store.Options.Named.
func namedIn(fs billy.Filesystem) func(context.Context, *store.Tail) (string, error) {
	return func(_ context.Context, t *store.Tail) (string, error) {
		text, err := plumbing.ReadFile(fs, lastFile, 2*object.HashSize)
		if err != nil {
			return "", plumbing.Ignore(err, os.ErrNotExist)
		}
		if h, err := object.ParseHash(string(text)); err == nil && t.MayHold(h) {
			return lastFile, nil
		}
		return "", nil
	}
}

// TruncateAllTornTails removes what an interrupted command has left in the packs of objects and of contents,
// and fails if they are damaged.
func TruncateAllTornTails(ctx context.Context, r *plumbing.Repository) error {
	disk, err := r.OpenStore()
	if err != nil {
		return err
	}
	held, err := Open(r)
	if err != nil {
		return err
	}
	if err := held.TruncateTornTails(ctx); err != nil {
		return err
	}
	w, err := disk.Begin(ctx)
	if err != nil {
		return err
	}
	return w.Rollback()
}
