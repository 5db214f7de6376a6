package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"slices"
	"syscall"
	"time"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/memfs"

	"aergo/internal/hint"
	"aergo/ops/blobstore"
	"aergo/ops/inventory"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo/crypt"
	"aergo/repo/object"
	"aergo/repo/store"
)

// FromRepository returns an open repository as a Source. Writers are blocked only while its small files are
// copied, and in an object store not at all.
func FromRepository(r *plumbing.Repository) Source {
	return &repositorySource{repo: r, origin: Origin{ID: OriginID(r.Config()), Path: r.FS.Root()}}
}

// FromSuccessor is FromRepository for a successor that was made only to be copied. Its backups count as those
// of the repository at address, whose Directory has the given genesis. For backedUp see [MarkRestore].
func FromSuccessor(r *plumbing.Repository, genesis object.Hash, address string, backedUp time.Time) Source {
	return &repositorySource{repo: r, origin: Origin{ID: OriginID(plumbing.Config{Directory: genesis}), Path: address}, backedUp: backedUp}
}

// IsStandIn reports whether a backup, whose repository has the configuration c, was made by FromSuccessor.
// Its maker then owns that repository, and not the one whose backup they have made.
func IsStandIn(a *ArchiveFolder, c plumbing.Config) bool {
	return a.Manifest.Origin.ID != "" && a.Manifest.Origin.ID != OriginID(c)
}

type repositorySource struct {
	repo     *plumbing.Repository
	origin   Origin
	backedUp time.Time
	lastPack string            // the pack that may still grow
	progress plumbing.Progress // of copying the packs
}

func (s *repositorySource) describe() (description, error) {
	r := s.repo
	can := r.Capabilities()
	return description{
		Manifest: Manifest{
			Kind: Kind, Made: r.Opts.Clock(), IsNode: can.AwaitsFinality, IsShared: can.ManyUsers, IsInStore: !r.IsDurableWhenSynced(),
			Origin: s.origin,
		},
		isEncrypted: r.Cipher() != nil, keys: r.Opts.Keys, note: r.Opts.Note, backedUp: s.backedUp,
	}, nil
}

// openPack is a pack that is to be copied. Because the file is open, its contents stay readable even if it is
// deleted meanwhile.
type openPack struct {
	name  string
	file  billy.File
	bytes int64
}

func (s *repositorySource) each(ctx context.Context, put putFunc) error {
	copyAll := func(snapshot func(context.Context, putFunc) ([]openPack, error)) error {
		packs, err := snapshot(ctx, put)
		for _, p := range packs {
			if err == nil {
				err = s.copyPack(p, put)
			}
			err = errors.Join(err, p.file.Close())
		}
		return err
	}
	if s.repo.IsDurableWhenSynced() {
		return copyAll(s.snapshotLocked)
	}
	// An object store shows only whole changes, and none of other processes during Atomically. So the copy
	// takes no lock, and works with the right to read.
	return s.repo.Atomically(ctx, func() error { return copyAll(s.snapshot) })
}

// snapshotLocked is snapshot for a repository that others may be changing.
func (s *repositorySource) snapshotLocked(ctx context.Context, put putFunc) ([]openPack, error) {
	r := s.repo
	unlock, err := r.Acquire(ctx)
	if err == nil {
		defer unlock()
		if unlock, err = r.Opts.Intake.Acquire(ctx, r.Opts.Waiting); err == nil {
			defer unlock()
		}
	}
	if errors.Is(err, os.ErrPermission) { // without the lock, concurrent changes cannot be excluded
		return nil, hint.With(err,
			"a backup needs write access to the repository's folder; without it, make a copy with aergo clone REPOSITORY")
	}
	// A disk that has become read-only needs no lock, since nothing can change, and its repositories are the
	// ones that most need a backup.
	if err = plumbing.Ignore(err, syscall.EROFS); err != nil {
		return nil, err
	}
	if err := r.Recover(ctx); err != nil {
		return nil, err
	}
	if err := blobstore.TruncateAllTornTails(ctx, r); err != nil {
		return nil, err
	}
	return s.snapshot(ctx, put)
}

// snapshot copies the small files and the pack that is still growing. It opens the other packs and returns
// them, to be copied without the lock.
func (s *repositorySource) snapshot(ctx context.Context, put putFunc) (packs []openPack, err error) {
	all, err := listSources(ctx, s.repo)
	if err != nil {
		return nil, err
	}
	for _, source := range all {
		name := source.name
		f, err := source.fs.Open(source.file)
		if errors.Is(err, os.ErrNotExist) && (path.Dir(name) == plumbing.DraftsFolder || path.Dir(name) == plumbing.PublishedFolder) {
			continue // these folders change without the repository's lock
		}
		if err != nil {
			return packs, err
		}
		size, err := fileSize(f)
		if err == nil && isPack(name) {
			packs = append(packs, openPack{name, f, size})
			continue
		}
		if err == nil {
			_, err = put(storedFile{name: name, content: f, bytes: size})
		}
		if err = errors.Join(err, f.Close()); err != nil {
			return packs, err
		}
	}
	if len(packs) == 0 {
		return nil, nil
	}
	s.progress.Phase = "copying"
	for _, p := range packs {
		s.progress.Total += uint64(p.bytes)
	}
	last := packs[len(packs)-1]
	s.lastPack = last.name
	return packs[:len(packs)-1], errors.Join(s.copyPack(last, put), last.file.Close())
}

func isPack(name string) bool {
	return path.Dir(name) == plumbing.PacksFolder || blobstore.IsStored(name) && path.Ext(name) != ""
}

func (s *repositorySource) copyPack(p openPack, put putFunc) error {
	end := s.progress.Done + uint64(p.bytes)
	_, err := put(storedFile{name: p.name, content: countedFile{p.file, s}, bytes: p.bytes, isPack: true})
	s.advance(end - s.progress.Done) // the destination does not read a pack that it has
	return err
}

// advance reports the progress of another sizeBytes bytes of packs.
func (s *repositorySource) advance(sizeBytes uint64) {
	s.progress.Done += sizeBytes
	s.repo.Opts.Progress(s.progress)
}

// countedFile reports the bytes that are read from it as the progress of a copy.
type countedFile struct {
	content
	source *repositorySource
}

func (c countedFile) Read(b []byte) (int, error) {
	n, err := c.content.Read(b)
	c.source.advance(uint64(n))
	return n, err
}

// fileSize returns the size of a newly opened file, and seeks back to its start.
func fileSize(f billy.File) (sizeBytes int64, err error) {
	if sizeBytes, err = f.Seek(0, io.SeekEnd); err == nil {
		_, err = f.Seek(0, io.SeekStart)
	}
	return sizeBytes, err
}

// sourceFile is a file that is to be copied, and its name in the backup.
type sourceFile struct {
	fs         billy.Filesystem
	file, name string
}

// listSources returns the files that belong in a backup. The contents of stored files are read from one of
// the volumes, the locations that hold copies of them. They are restored into the repository's own folder,
// since the volumes belong to the original repository.
func listSources(ctx context.Context, r *plumbing.Repository) ([]sourceFile, error) {
	stored := crypt.Stored(r.FS)
	names, err := listFiles(stored)
	if err != nil {
		return nil, err
	}
	volumes := len(r.Config().Volumes) > 0
	settings := stored
	var all []sourceFile
	if volumes {
		held, err := blobstore.Open(r)
		if err != nil {
			return nil, err
		}
		place, from, lacking, err := held.MostComplete(ctx)
		if err != nil {
			return nil, err
		}
		if lacking > 0 {
			return nil, hint.With(fmt.Errorf("%w: %s lacks contents that only other volumes have, and so would the copy", blobstore.ErrVolume, place),
				"run aergo store repair, and then this command again")
		}
		if err := checkOffline(ctx, r); err != nil {
			return nil, err
		}
		if err := checkLargeValues(ctx, r, held, place); err != nil {
			return nil, err
		}
		from = crypt.Stored(from)
		packs, err := listFiles(from)
		if err := plumbing.Ignore(err, os.ErrNotExist); err != nil {
			return nil, err
		}
		for _, name := range packs {
			if in := path.Join(plumbing.ContentsFolder, name); blobstore.IsStored(in) && !inventory.Of(in).Has(inventory.Local) {
				all = append(all, sourceFile{from, name, in})
			}
		}
		settings = memfs.New()
		alone := r.Config()
		alone.Volumes = nil
		if err := plumbing.WriteConfig(r.Cipher().WrapFolder(settings), alone); err != nil {
			return nil, err
		}
	}
	for _, name := range names {
		switch {
		case name == plumbing.ConfigFile && r.Cipher() == nil, name == crypt.SealedConfig && r.Cipher() != nil:
			all = append(all, sourceFile{settings, name, name})
		case !volumes || !blobstore.IsStored(name):
			all = append(all, sourceFile{stored, name, name})
		}
	}
	return all, nil
}

// checkOffline fails if a volume is offline, and may be the only one with the content of a file.
func checkOffline(ctx context.Context, r *plumbing.Repository) error {
	offline := blobstore.OfflineVolumes(r)
	if len(offline) == 0 {
		return nil
	}
	files, err := walk.Files(ctx, r)
	if err != nil {
		return err
	}
	absent, err := blobstore.FindAbsent(r, files)
	if err != nil || len(absent) == 0 {
		return err
	}
	return hint.With(fmt.Errorf("%w: %s is offline, and no other volume has all stored files", blobstore.ErrVolume, offline[0]),
		"reconnect it; if it is lost for good, run aergo store repair "+hint.Quote(offline[0]))
}

// checkLargeValues fails if the storage volume at the location place lacks table values that are stored
// outside their rows. Without them, a restored repository would be incomplete.
func checkLargeValues(ctx context.Context, r *plumbing.Repository, held *blobstore.Volumes, place string) error {
	if r.Config().Values != plumbing.InVolumes {
		return nil
	}
	values, err := walk.LiveValues(ctx, r)
	if err != nil {
		return err
	}
	return held.CheckValues(r, place, values)
}

// check verifies the hash of every object in the newly written packs, and that no object is missing.
func (s *repositorySource) check(ctx context.Context, copied billy.Filesystem, written []string) error {
	fresh := copied
	if archive, ok := copied.(*ArchiveFolder); ok {
		fresh = archive.Filter(func(name string) bool { return name == s.lastPack || slices.Contains(written, name) })
	}

	for _, folder := range [...]string{plumbing.PacksFolder, plumbing.ContentsFolder} {
		if !slices.ContainsFunc(written, func(name string) bool { return path.Dir(name) == folder }) {
			continue
		}
		packs, err := fresh.Chroot(folder)
		if err != nil {
			return err
		}
		tornBytes, err := checkObjects(s.repo.WithStoreProgress(ctx, "checking"), s.repo.Cipher().Wrap(packs))
		if err != nil {
			return err
		}
		// The packs that hold file contents may end with a write in progress, which the repository does not
		// refer to yet.
		if tornBytes > 0 && folder == plumbing.PacksFolder {
			return &store.CorruptError{File: path.Base(s.lastPack), Reason: fmt.Sprintf("the last %d bytes are an incomplete write", tornBytes)}
		}
	}

	if err := checkComplete(ctx, s.repo.Cipher().WrapFolder(copied), nil); err != nil {
		return fmt.Errorf("no copy was made: %w", err)
	}
	return nil
}

// checkObjects verifies the hash of every object in a folder of packs, and returns the size of any torn tail.
func checkObjects(ctx context.Context, packs billy.Filesystem) (tornBytes int64, err error) {
	disk, err := store.Open(packs, store.Options{ReadOnly: true})
	if err != nil {
		return 0, err
	}
	stats, err := disk.Fsck(ctx, func(e *store.CorruptError) error { return e })
	return stats.TornBytes, errors.Join(err, disk.Close())
}

// listFiles returns the names of the files that belong in a backup.
func listFiles(fs billy.Filesystem) (names []string, err error) {
	err = inventory.Walk(fs, inventory.Local, func(name string, _ os.FileInfo) error {
		names = append(names, name)
		return nil
	})
	slices.Sort(names)
	return names, err
}
