package backup

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"path"
	"strings"
	"syscall"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/hint"
	"aergo/repo/crypt"
)

// ToFile returns a single backup file as a Destination. An earlier archive of that name is replaced.
func ToFile(fs billy.Filesystem, name string) Destination { return &archiveTarget{fs: fs, name: name} }

// ToSeries returns the next backup in a folder of backups as a Destination. It takes only the packs that are
// missing or damaged there. keep is the number of intact backups to retain: that many of the newest stay, and
// the repository's older backups are removed. If keep is 0, none is removed.
func ToSeries(fs billy.Filesystem, keep int) Destination {
	return &seriesTarget{archiveTarget{fs: fs}, keep}
}

// archiveTarget is a backup that is being written.
type archiveTarget struct {
	fs   billy.Filesystem
	name string
	// earlier has the packs of earlier backups by their file names. If it is nil, packs go into the archive.
	earlier  map[string]sharedPack
	verifier Verifier
}

// sharedPack is a pack file that an earlier backup has stored outside that backup's archive file.
type sharedPack struct {
	backup *ArchiveFolder
	entry  Entry
}

func (t *archiveTarget) receive(ctx context.Context, j *copyJob) error {
	j.out.Archive = t.name
	w, err := CreateArchive(t.fs, t.name, Kind, j.Made)
	if err != nil {
		return err
	}
	m := &w.manifest
	m.Origin, m.IsNode, m.IsShared, m.IsInStore = j.Origin, j.IsNode, j.IsShared, j.IsInStore

	err = j.transfer(ctx, func(f storedFile) (string, bool, error) {
		if f.isPack && t.earlier != nil {
			return t.sharePack(w, f, j.isEncrypted)
		}
		if err := w.Add(f.name, f.content, f.bytes); err != nil {
			return "", false, err
		}
		return m.Files[len(m.Files)-1].SHA256, true, nil
	})
	if err != nil {
		return errors.Join(err, w.Abort())
	}

	return w.CloseChecked(func(name string) error {
		written, err := OpenArchive(t.fs, name)
		if err != nil {
			return err
		}
		if err := t.verifier.Verify(written); err != nil {
			return err
		}
		return j.check(ctx, written)
	})
}

// sharePack stores a pack beside the archive, unless an earlier backup has an intact copy. Replacing a
// damaged copy repairs the earlier backups, too.
func (t *archiveTarget) sharePack(w *ArchiveWriter, f storedFile, isEncrypted bool) (sha256 string, isNew bool, err error) {
	salt, err := saltOf(f, isEncrypted)
	if err != nil {
		return "", false, fmt.Errorf("%s: %w", f.name, err)
	}
	// A pack is append-only, so its number, salt and length identify its contents.
	beside := fmt.Sprintf("%s-%s-%d", strings.TrimSuffix(f.name, path.Ext(f.name)), hex.EncodeToString(salt), f.bytes)
	earlier, isShared := t.earlier[beside]
	e := earlier.entry
	isNew = !isShared || t.verifier.VerifyFile(earlier.backup, e) != nil
	if isNew {
		if e, err = WriteSharedFile(t.fs, beside, f.content, f.bytes); err != nil {
			return "", false, err
		}
	}
	e.Name = f.name
	w.AddReference(e)
	return e.SHA256, isNew, nil
}

// saltOf returns the random bytes at the start of a pack. For an encrypted pack it uses the first nonce,
// which changes when the pack is rewritten with a new key.
func saltOf(pack storedFile, isEncrypted bool) ([]byte, error) {
	salt, offset := make([]byte, 8), int64(12)
	if isEncrypted {
		offset = crypt.NonceOffset
	}
	_, err := pack.content.ReadAt(salt, offset)
	return salt, err
}

type seriesTarget struct {
	archiveTarget
	keep int
}

func (t *seriesTarget) receive(ctx context.Context, j *copyJob) error {
	if err := t.readEarlier(); err != nil {
		return err
	}
	if err := t.archiveTarget.receive(ctx, j); err != nil || t.keep == 0 {
		return err
	}
	var err error
	if j.out.Removed, err = t.prune(j.description); err != nil {
		return fmt.Errorf("wrote %s, but could not remove the older backups: %w", t.name, err)
	}
	return nil
}

// readEarlier names the next backup, and finds the packs of the earlier ones.
func (t *seriesTarget) readEarlier() error {
	numbers, err := SeriesNumbers(t.fs)
	if err != nil {
		return err
	}
	t.name, t.earlier = SeriesName(1), map[string]sharedPack{}
	for _, n := range numbers {
		t.name = SeriesName(n + 1)
		before, err := OpenArchive(t.fs, SeriesName(n))
		if IsBroken(err) || errors.Is(err, syscall.EIO) { // a bad sector must not stop all later backups
			continue
		}
		if err != nil {
			return err
		}
		if kind := before.Manifest.Kind; kind != Kind && n == numbers[len(numbers)-1] {
			return hint.With(fmt.Errorf("the folder holds a %s: %w", kind, ErrTaken), "give the repository a folder of its own: aergo backup DIR/")
		}
		for _, e := range before.Manifest.Files {
			if e.Beside != "" {
				t.earlier[e.Beside] = sharedPack{before, e}
			}
		}
	}
	return nil
}
