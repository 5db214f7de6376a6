// Package backup backs up a repository while it is in use, and restores it. A backup holds the history, the
// Directory, pending and accepted transactions, drafts, settings and the undo log. A bundle holds only
// history, for transport as a file.
//
// Backing up a damaged repository fails, and a restore never overwrites an existing repository. Private keys
// are not copied. Neither is a delegate's record of its votes: a restored copy would lack votes that other
// nodes have already received.
//
// Files are copied as they are stored, so the backup of an encrypted repository is encrypted with the
// repository's keys. No key is needed to verify the backup's checksums, to prune the backup or to restore it.
package backup

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/memfs"

	"aergo/internal/hint"
	"aergo/ops/blobstore"
	"aergo/ops/inventory"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo/crypt"
	"aergo/repo/store"
)

// Kind marks an archive as a backup.
const Kind = Archive

// Result describes a backup.
type Result struct {
	Archive     string // file name of the archive
	Files       int
	Bytes       int64 // total size of the files
	CopiedBytes int64 // size of the files that earlier backups in the folder lacked
	Removed     int   // number of older backups that were removed
}

// ToFile backs up a repository to a single file. Writers are blocked only while its small files are copied.
func ToFile(ctx context.Context, r *plumbing.Repository, fs billy.Filesystem, name string) (Result, error) {
	c := backupJob{repo: r, fs: fs, out: Result{Archive: name}}
	err := c.run(ctx)
	return c.out, err
}

// ToFolder adds a backup of a repository to a folder of earlier backups. It copies only the packs that are
// missing or damaged there. keep is the number of intact backups to retain: ToFolder keeps that many of the
// newest, and removes the repository's older backups. If keep is 0, it removes none.
func ToFolder(ctx context.Context, r *plumbing.Repository, fs billy.Filesystem, keep int) (Result, error) {
	numbers, err := SeriesNumbers(fs)
	if err != nil {
		return Result{}, err
	}
	c := backupJob{repo: r, fs: fs, sharesPacks: true, earlier: map[string]sharedPack{}, out: Result{Archive: SeriesName(1)}}
	for _, n := range numbers {
		c.out.Archive = SeriesName(n + 1)
		before, err := OpenArchive(fs, SeriesName(n))
		if IsBroken(err) {
			continue
		}
		if err != nil {
			return Result{}, err
		}
		if kind := before.Manifest.Kind; kind != Kind && n == numbers[len(numbers)-1] {
			return Result{}, hint.With(fmt.Errorf("the folder holds a %s: %w", kind, ErrTaken),
				"give the repository a folder of its own: aergo backup DIR/")
		}
		for _, e := range before.Manifest.Files {
			if e.Beside != "" {
				c.earlier[e.Beside] = sharedPack{before, e}
			}
		}
	}
	if err := c.run(ctx); err != nil {
		return c.out, err
	}
	if keep > 0 {
		c.out.Removed, err = c.prune(keep)
	}
	return c.out, err
}

// sharedPack is a pack file that an earlier backup has stored outside that backup's archive file.
type sharedPack struct {
	backup *ArchiveFolder
	entry  Entry
}

// backupJob is a backup that is being made.
type backupJob struct {
	repo        *plumbing.Repository
	fs          billy.Filesystem
	to          *ArchiveWriter
	sharesPacks bool                  // packs are stored outside the archive
	earlier     map[string]sharedPack // by their file names in the backup folder
	verifier    Verifier
	copied      []string // packs that have been copied
	lastPack    string   // the pack that may still grow
	out         Result
	progress    plumbing.Progress // progress of copying the packs
}

// openPack is a pack that is to be copied. Because the file is open, its contents stay readable even if it is
// deleted meanwhile.
type openPack struct {
	name  string
	file  billy.File
	bytes int64
}

func (j *backupJob) run(ctx context.Context) error {
	var err error
	if j.to, err = CreateArchive(j.fs, j.out.Archive, Kind, j.repo.Opts.Clock()); err != nil {
		return err
	}
	j.to.SetOrigin(j.origin())
	if j.repo.Capabilities().AwaitsFinality {
		j.to.MarkAsNode()
	}
	packs, err := j.snapshot(ctx)
	for _, p := range packs {
		if err == nil {
			err = ctx.Err()
		}
		if err == nil {
			err = j.copyPack(p)
		}
		err = errors.Join(err, p.file.Close())
	}
	if err != nil {
		return errors.Join(err, j.to.Abort())
	}
	return j.to.CloseChecked(func(name string) error { return j.verify(ctx, name) })
}

// snapshot locks the repository, and copies the small files and the pack that is still growing. It opens the
// other packs and returns them, to be copied without the lock.
func (j *backupJob) snapshot(ctx context.Context) (packs []openPack, err error) {
	r := j.repo
	unlock, err := r.Acquire(ctx)
	if err == nil {
		defer unlock()
		if unlock, err = r.Opts.MempoolLock.Acquire(ctx, r.Opts.Waiting); err == nil {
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
	all, err := j.listSources(ctx)
	if err != nil {
		return nil, err
	}
	for _, s := range all {
		name := s.name
		f, err := s.fs.Open(s.file)
		if errors.Is(err, os.ErrNotExist) && (path.Dir(name) == plumbing.DraftsFolder || path.Dir(name) == plumbing.PublishedFolder) {
			continue // these folders change without the repository's lock
		}
		if err != nil {
			return packs, err
		}
		size, err := fileSize(f)
		if err == nil && (path.Dir(name) == plumbing.PacksFolder || blobstore.IsStored(name) && path.Ext(name) != "") {
			packs = append(packs, openPack{name, f, size})
			continue
		}
		if err == nil {
			err = j.addFile(name, f, size)
		}
		if err = errors.Join(err, f.Close()); err != nil {
			return packs, err
		}
	}
	if len(packs) == 0 {
		return nil, nil
	}
	j.progress.Phase = "copying"
	for _, p := range packs {
		j.progress.Total += uint64(p.bytes)
	}
	last := packs[len(packs)-1]
	j.lastPack = last.name
	return packs[:len(packs)-1], errors.Join(j.copyPack(last), last.file.Close())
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
func (j *backupJob) listSources(ctx context.Context) ([]sourceFile, error) {
	r := j.repo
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
			r.Opts.Note(fmt.Sprintf("%[2]d file objects are missing from volume %[1]s, and so from the backup; run aergo store repair to restore them",
				place, lacking))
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

// checkLargeValues fails if the storage volume at the location place lacks table values that are stored
// outside their rows. Without them, a restored repository would be incomplete.
func checkLargeValues(ctx context.Context, r *plumbing.Repository, held *blobstore.Volumes, place string) error {
	if r.Config().Values != plumbing.InVolumes {
		return nil
	}
	if _, err := r.Ledger(ctx); err != nil {
		return err
	}
	values, err := walk.LiveValues(ctx, r)
	if err != nil {
		return err
	}
	return held.CheckValues(r, place, values)
}

func (j *backupJob) addFile(name string, from io.Reader, sizeBytes int64) error {
	j.out.Files++
	j.out.Bytes += sizeBytes
	j.out.CopiedBytes += sizeBytes
	return j.to.Add(name, from, sizeBytes)
}

// advance reports the progress of another sizeBytes bytes of packs.
func (j *backupJob) advance(sizeBytes int64) {
	j.progress.Done += uint64(sizeBytes)
	j.repo.Opts.Progress(j.progress)
}

// copyCounter reports the bytes that are written to it as the progress of a backup.
type copyCounter struct{ job *backupJob }

func (c copyCounter) Write(b []byte) (int, error) {
	c.job.advance(int64(len(b)))
	return len(b), nil
}

// saltOf returns the random bytes at the start of a pack. For an encrypted pack it uses the first nonce,
// which changes when the pack is rewritten with a new key.
func (j *backupJob) saltOf(p openPack) ([]byte, error) {
	salt, offset := make([]byte, 8), int64(12)
	if j.repo.Cipher() != nil {
		offset = crypt.NonceOffset
	}
	_, err := p.file.ReadAt(salt, offset)
	return salt, err
}

// copyPack copies a pack, unless an earlier backup has an intact copy. Replacing a damaged copy repairs the
// earlier backups, too.
func (j *backupJob) copyPack(p openPack) error {
	if !j.sharesPacks {
		j.copied = append(j.copied, p.name)
		return j.addFile(p.name, io.TeeReader(p.file, copyCounter{j}), p.bytes)
	}
	salt, err := j.saltOf(p)
	if err != nil {
		return fmt.Errorf("%s: %w", p.name, err)
	}
	// A pack is append-only, so its number, salt and length identify its contents.
	beside := fmt.Sprintf("%s-%s-%d", strings.TrimSuffix(p.name, path.Ext(p.name)), hex.EncodeToString(salt), p.bytes)
	earlier, isShared := j.earlier[beside]
	e := earlier.entry
	if !isShared || j.verifier.VerifyFile(earlier.backup, e) != nil {
		if e, err = WriteSharedFile(j.fs, beside, io.TeeReader(p.file, copyCounter{j}), p.bytes); err != nil {
			return err
		}
		j.copied = append(j.copied, p.name)
		j.out.CopiedBytes += p.bytes
	} else {
		j.advance(p.bytes)
	}
	e.Name = p.name
	j.to.AddReference(e)
	j.out.Files++
	j.out.Bytes += p.bytes
	return nil
}

// verify reads the backup back, checks the hash of every object in the newly copied packs, and checks that no
// object is missing.
func (j *backupJob) verify(ctx context.Context, name string) error {
	all, err := OpenArchive(j.fs, name)
	if err != nil {
		return err
	}
	if err := j.verifier.Verify(all); err != nil {
		return err
	}

	for _, folder := range [...]string{plumbing.PacksFolder, plumbing.ContentsFolder} {
		if !slices.ContainsFunc(j.copied, func(name string) bool { return path.Dir(name) == folder }) {
			continue
		}
		packs, err := all.Filter(func(name string) bool { return name == j.lastPack || slices.Contains(j.copied, name) }).Chroot(folder)
		if err != nil {
			return err
		}
		tornBytes, err := checkObjects(j.repo.WithStoreProgress(ctx, "checking"), j.repo.Cipher().Wrap(packs))
		if err != nil {
			return err
		}
		// The packs that hold file contents may end with a write in progress, which the repository does not
		// refer to yet.
		if tornBytes > 0 && folder == plumbing.PacksFolder {
			return &store.CorruptError{File: path.Base(j.lastPack), Reason: fmt.Sprintf("the last %d bytes are an incomplete write", tornBytes)}
		}
	}

	if err := checkComplete(ctx, j.repo.Cipher().WrapFolder(all), nil); err != nil {
		return fmt.Errorf("no backup was made: %w", err)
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
