package api_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/util"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/internal/test/tier"
	"aergo/ops/draft"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/crypt"
	"aergo/repo/object"
	"aergo/repo/ref"
)

const secretCell = "Qx7-secret-cell-Zk9"

// newFolderWithSecrets returns the files and the head of a repository that has secretCell in a block, a pool,
// a submission and a draft.
func newFolderWithSecrets(t *testing.T, opts repo.Options) (fs *faultfs.FS, head object.Hash) {
	t.Helper()
	fs = faultfs.New()
	r, err := repo.Init(t.Context(), fs, opts)
	must.Do(t, err)
	head = repotest.Put(t, r, secretCell, "n", 1)
	repotest.Submit(t, r, repotest.Draft(t, r, "master", repotest.PutLine(secretCell+"-accepted", 3)))
	repotest.Apply(t, r, repotest.PutLine(secretCell+"-pending", 2))
	rows := []*draft.Row{{Table: "t", ID: draft.NewPrefix + secretCell}}
	must.Do(t, draft.Of(r.Inside()).Write(secretDraft(), &draft.Draft{Who: repotest.Identity("ada"), Rows: rows}))
	must.Do(t, r.Close())
	return fs.Clone(), head
}

func secretDraft() draft.Name { return draft.NameOf(object.Hash{1}, repotest.Identity("ada")) }

// checkSecrets opens a folder made by newFolderWithSecrets, checks that all its data is readable, and commits
// to it. It returns the repository's cipher, or nil if the repository is not encrypted.
func checkSecrets(t *testing.T, fs billy.Filesystem, opts repo.Options, head object.Hash) (cipher *crypt.Cipher) {
	t.Helper()
	r, err := repo.Open(fs, opts)
	must.Do(t, err)
	defer r.Close()
	if got := repotest.Head(t, r); got != head {
		t.Fatalf("the head is %s, want %s", got, head)
	}
	repotest.WantField(t, r, secretCell+"-pending", "n", "2")
	if d, err := draft.Of(r.Inside()).Read(secretDraft()); err != nil || len(d.Rows) != 1 {
		t.Fatalf("the draft: %v", err)
	}
	repotest.Commit(t, r, "after")
	if sealed, err := r.SealSubmissions(t.Context(), "master"); err != nil || sealed.Batches != 1 {
		t.Fatalf("%d submissions are left: %v", sealed.Batches, err)
	}
	repotest.Sound(t, r)
	return r.Inside().Cipher()
}

func wantNoLeaks(t *testing.T, fs billy.Filesystem) {
	t.Helper()
	if leaks, err := repotest.Leaks(fs, secretCell); err != nil || len(leaks) > 0 {
		t.Fatalf("%q, %v", leaks, err)
	}
}

func TestEncryptionChangesNoHash(t *testing.T) {
	t.Parallel()
	plain, plainHead := newFolderWithSecrets(t, repotest.Options(t))
	if leaks, _ := repotest.Leaks(plain, secretCell); !bytes.Contains(fmt.Append(nil, leaks), []byte(secretCell)) {
		t.Fatal("the search does not find the cell in a plain repository")
	}

	opts := repotest.Options(t)
	opts.Encrypt = true
	fs, _ := newFolderWithSecrets(t, opts)
	checkSecrets(t, fs, opts, plainHead)
	wantNoLeaks(t, fs)
	if _, err := repo.Open(fs, repotest.Options(t)); !errors.Is(err, crypt.ErrNoKey) {
		t.Errorf("opening it without the key: %v", err)
	}
	if _, err := repo.Init(t.Context(), fs, repotest.Options(t)); !errors.Is(err, repo.ErrExists) {
		t.Errorf("a second init: %v", err)
	}
}

func TestEncryptingAndRotatingSurviveACrashAtEveryWrite(t *testing.T) {
	t.Parallel()
	for _, rotates := range []bool{false, true} {
		rng, opts := random.New(t), repotest.Options(t)
		opts.Encrypt = rotates
		start, head := newFolderWithSecrets(t, opts)
		for n, isDone := 0, false; !isDone; n += tier.Stride(t) {
			fs := start.Clone()
			fs.SetPlan(faultfs.CrashAt(n))
			_, err := repo.Encrypt(t.Context(), fs, opts, repo.EncryptionChange{Rotate: rotates})
			isDone = err == nil
			if !isDone && !errors.Is(err, faultfs.ErrCrashed) {
				t.Fatalf("crash at write %d: %v", n, err)
			}

			fs = fs.CrashClone(rng)
			if cipher := checkSecrets(t, fs.Clone(), opts, head); cipher == nil && isDone {
				t.Fatal("the repository is not encrypted")
			}
			status, err := repo.Encrypt(t.Context(), fs, opts, repo.EncryptionChange{})
			must.Do(t, err)
			fs = fs.SyncedClone()
			if checkSecrets(t, fs, opts, head).KeyID() != status.Key {
				t.Fatalf("crash at write %d: the new key is lost", n)
			}
			wantNoLeaks(t, fs)
		}
	}
}

func TestInterruptedInitCanBeRepeatedEncrypted(t *testing.T) {
	t.Parallel()
	for _, firstEncrypts := range []bool{false, true} {
		rng, opts := random.New(t), repotest.Options(t)
		for n := 0; ; n++ {
			fs := faultfs.New()
			fs.SetPlan(faultfs.CrashAt(n))
			opts.Encrypt = firstEncrypts
			if r, err := repo.Init(t.Context(), fs, opts); err == nil {
				r.Close()
				break
			}

			fs, opts.Encrypt = fs.CrashClone(rng), true
			r, err := repo.Init(t.Context(), fs, opts)
			if errors.Is(err, repo.ErrExists) {
				r, err = repo.Open(fs, opts)
			}
			must.Do(t, err)
			repotest.Put(t, r, secretCell, "n", 1)
			repotest.Sound(t, r)
			r.Close()
		}
	}
}

func TestOpenHandleDoesNotWriteAfterANewKey(t *testing.T) {
	t.Parallel()
	for _, rotates := range []bool{false, true} {
		opts := repotest.Options(t)
		opts.Encrypt = rotates
		fs, head := newFolderWithSecrets(t, opts)
		stale, err := repo.Open(fs, opts)
		must.Do(t, err)
		repotest.Sound(t, stale)
		_, err = repo.Encrypt(t.Context(), fs, opts, repo.EncryptionChange{Rotate: rotates})
		must.Do(t, err)

		_, commitErr := stale.Commit(t.Context(), repo.CommitRequest{Message: "late"})
		_, repairErr := stale.RepairStorage(t.Context())
		_, asErr := stale.As(t.Context(), opts)
		if !errors.Is(commitErr, crypt.ErrChanged) || !errors.Is(repairErr, crypt.ErrChanged) || !errors.Is(asErr, plumbing.ErrReplaced) {
			t.Errorf("commit: %v; repair: %v; As: %v", commitErr, repairErr, asErr)
		}
		stale.Close()
		checkSecrets(t, fs, opts, head)
	}
}

func TestDamagedRepositoryIsNotEncrypted(t *testing.T) {
	t.Parallel()
	opts := repotest.Options(t)
	fs, _ := newFolderWithSecrets(t, opts)
	repotest.Bend(t, fs, "packs/pack-00000001.aergo", 60)
	if _, err := repo.Encrypt(t.Context(), fs, opts, repo.EncryptionChange{}); err == nil {
		t.Error("the damage went unnoticed")
	}
	if _, err := plumbing.ReadConfig(fs); err != nil {
		t.Errorf("the folder has changed: %v", err)
	}
}

func TestEncryptedRepositoryRecoversFromTornTails(t *testing.T) {
	t.Parallel()
	opts := repotest.Options(t)
	opts.Encrypt = true
	start, head := newFolderWithSecrets(t, opts)
	for _, pattern := range []string{"oplog", plumbing.IntentFile, "packs/*.aergo", "pools/master/0*", "inboxes/master/0*"} {
		fs := start.Clone()
		names, err := util.Glob(fs, pattern)
		must.Do(t, err)
		name := slices.Max(names)
		stored, err := util.ReadFile(fs, name)
		must.Do(t, err)
		must.Do(t, util.WriteFile(fs, name, append(stored, make([]byte, 200)...), 0o644))
		checkSecrets(t, fs, opts, head)
	}
}

func TestAlteredSegmentOfARefIsAnError(t *testing.T) {
	t.Parallel()
	opts := repotest.Options(t)
	opts.Encrypt = true
	fs, _ := newFolderWithSecrets(t, opts)
	name := plumbing.RefFile("branches/master")
	stored, err := util.ReadFile(fs, name)
	must.Do(t, err)
	stored[len(stored)-1] ^= 1
	must.Do(t, util.WriteFile(fs, name, stored, 0o644))

	r, err := repo.Open(fs, opts)
	must.Do(t, err)
	defer r.Close()
	if _, err := r.Status(t.Context()); !errors.Is(err, crypt.ErrSegment) || !errors.Is(err, ref.ErrDamaged) {
		t.Errorf("error is %v", err)
	}
}

// fullDisk reports little free space.
type fullDisk struct{ billy.Filesystem }

func (fullDisk) FreeBytes() (int64, bool) { return 10_000, true }

// lossyDisk changes the first byte of each write to the copies that encryption makes.
type lossyDisk struct{ billy.Filesystem }

type lossyFile struct{ billy.File }

func (d lossyDisk) OpenFile(name string, flag int, perm os.FileMode) (billy.File, error) {
	f, err := d.Filesystem.OpenFile(name, flag, perm)
	if err == nil && strings.HasSuffix(name, ".encrypting.tmp") {
		f = lossyFile{f}
	}
	return f, err
}

func (f lossyFile) Write(b []byte) (int, error) { return f.File.Write(append([]byte{^b[0]}, b[1:]...)) }

func TestEncryptChecksForRoomAndReadsItsCopiesBack(t *testing.T) {
	t.Parallel()
	opts := repotest.Options(t)
	fs, head := newFolderWithSecrets(t, opts)
	before := repotest.Snapshot(t, fs)
	_, err := repo.Encrypt(t.Context(), fullDisk{fs}, opts, repo.EncryptionChange{})
	if !errors.Is(err, syscall.ENOSPC) || repotest.Snapshot(t, fs) != before {
		t.Errorf("on a full disk: %v", err)
	}
	if _, err := repo.Encrypt(t.Context(), lossyDisk{fs}, opts, repo.EncryptionChange{}); !errors.Is(err, syscall.EIO) {
		t.Errorf("on a disk that changes bytes: %v", err)
	}
	checkSecrets(t, fs, opts, head)
}
