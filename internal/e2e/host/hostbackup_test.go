package host_test

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"aergo/internal/test/hosttest"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/backup"
	"aergo/repo"
	"aergo/repo/durable"
	"aergo/repo/object"
	"aergo/server/hostbackup"
	"aergo/server/people"
)

// newHost returns a host with two repositories and a person, and its description for a backup.
func newHost(t *testing.T) (*hosttest.Host, hostbackup.Host) {
	t.Helper()
	h, home := hosttest.New(t), t.TempDir()
	h.Init("shop")
	h.Init("team/stock")
	h.Do(people.Request{Verb: people.Add, Person: "ben"})

	addKey(t, home, hosttest.Owner, repotest.Key(hosttest.Owner))
	must.Do(t, os.Mkdir(filepath.Join(home, "cache"), 0o700))
	must.Do(t, os.WriteFile(filepath.Join(home, "cache", "large"), []byte("derived"), 0o600))
	return h, hostbackup.Host{Root: h.Root(), Home: home, Identity: hosttest.Owner, Repositories: h}
}

func backUp(t *testing.T, h hostbackup.Host, into string, keep int) hostbackup.Backup {
	t.Helper()
	made, err := hostbackup.Make(t.Context(), h, into, keep, time.Now())
	must.Do(t, err)
	return made
}

// restore restores a host backup into new folders, and returns the host's root and home.
func restore(t *testing.T, from string) (root, home string) {
	t.Helper()
	root, home = t.TempDir(), t.TempDir()
	_, err := hostbackup.Restore(t.Context(), from, root, home)
	must.Do(t, err)
	return root, home
}

// headIn checks the integrity of a restored repository, and returns its head.
func headIn(t *testing.T, root, name string) object.Hash {
	t.Helper()
	r, err := repo.Open(durable.Disk(filepath.Join(root, name, ".aergo")), repotest.Options(t))
	must.Do(t, err)
	defer r.Close()
	repotest.Sound(t, r)
	return repotest.Head(t, r)
}

func TestHostRestoreKeepsRepositoriesAndPeople(t *testing.T) {
	t.Parallel()
	h, copied := newHost(t)
	backups := t.TempDir()
	root, home := restore(t, backUp(t, copied, backups, 0).Path)

	for _, name := range []string{"shop", "team/stock"} {
		if got, want := headIn(t, root, name), repotest.Head(t, h.Repository(name)); got != want {
			t.Errorf("%s is at %s, want %s", name, got, want)
		}
	}

	registry := people.Open(root, people.Options{})
	ben, err := registry.ByName("ben")
	if err != nil || ben == nil {
		t.Fatalf("ben is not back: %v", err)
	}
	_, err = registry.PrivateKey(t.Context(), ben)
	must.Do(t, err)

	if files, _ := filepath.Glob(filepath.Join(home, "*", "*")); len(files) != 1 || filepath.Base(files[0]) != "ada.key" {
		t.Errorf("the home has %v, and not just the keys", files)
	}
}

func TestTheBackupsThatAreKeptStayWhole(t *testing.T) {
	t.Parallel()
	h, copied := newHost(t)
	backups := t.TempDir()

	var made []hostbackup.Backup
	var heads []object.Hash
	for n := range 3 {
		heads = append(heads, h.Put("shop", "a", n))
		made = append(made, backUp(t, copied, backups, 2))
	}

	if _, err := os.Stat(made[0].Path); !errors.Is(err, fs.ErrNotExist) || made[2].Removed != 1 {
		t.Errorf("%d backups are removed; of the first: %v", made[2].Removed, err)
	}
	for from, want := range map[string]object.Hash{made[1].Path: heads[1], backups: heads[2]} {
		if root, _ := restore(t, from); headIn(t, root, "shop") != want {
			t.Errorf("%s does not bring back %s", from, want)
		}
	}
}

// damagedShopHost is a host whose repository shop fails to open.
type damagedShopHost struct{ *hosttest.Host }

func (h damagedShopHost) Peek(ctx context.Context, name string, fn func(*repo.Repo) error) error {
	if name == "shop" {
		return errors.New("a pack is missing")
	}
	return h.Host.Peek(ctx, name, fn)
}

func TestADamagedRepositoryKeepsItsLastCopy(t *testing.T) {
	t.Parallel()
	h, copied := newHost(t)
	backups := t.TempDir()
	backUp(t, copied, backups, 1)
	stock := h.Put("team/stock", "a", 1)

	copied.Repositories = damagedShopHost{h}
	made, err := hostbackup.Make(t.Context(), copied, backups, 1, time.Now())
	if err == nil || !strings.HasPrefix(err.Error(), "cannot back up shop: ") || made.Removed != 0 {
		t.Fatalf("the backup is %+v: %v", made, err)
	}

	root, _ := restore(t, backups)
	if headIn(t, root, "shop") != repotest.Head(t, h.Repository("shop")) || headIn(t, root, "team/stock") != stock {
		t.Error("the backup lacks the last copy of shop, or the new one of stock")
	}
}

func TestARestoreOverwritesNothing(t *testing.T) {
	t.Parallel()
	_, copied := newHost(t)
	backups := t.TempDir()
	backUp(t, copied, backups, 0)
	must.Do(t, os.WriteFile(filepath.Join(copied.Home, "keys", "ada.key"), []byte("another key"), 0o600))

	empty := t.TempDir()
	for _, into := range [][2]string{{copied.Root, empty}, {empty, copied.Home}} {
		if _, err := hostbackup.Restore(t.Context(), backups, into[0], into[1]); !errors.Is(err, repo.ErrExists) {
			t.Errorf("a restore into %v: %v", into, err)
		}
		if left, _ := os.ReadDir(empty); len(left) > 0 {
			t.Errorf("it has left %v", left)
		}
	}
}

func TestOnlyRestorableBackupsCountAsKept(t *testing.T) {
	t.Parallel()
	for name, makeBad := range map[string]func(*testing.T, *hosttest.Host, hostbackup.Host, string){
		"incomplete": func(t *testing.T, h *hosttest.Host, host hostbackup.Host, backups string) {
			host.Repositories = damagedShopHost{h}
			if made, err := hostbackup.Make(t.Context(), host, backups, 2, time.Now()); err == nil || made.Path == "" {
				t.Fatalf("the backup is %+v: %v", made, err)
			}
		},
		"cut off": func(t *testing.T, _ *hosttest.Host, host hostbackup.Host, backups string) {
			must.Do(t, os.Truncate(backUp(t, host, backups, 2).Path, 100))
		},
		"repository cut off": func(t *testing.T, _ *hosttest.Host, host hostbackup.Host, backups string) {
			backUp(t, host, backups, 2)
			must.Do(t, os.Truncate(filepath.Join(backups, "repositories", "shop", ".backups", "00000002.tar"), 100))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h, host := newHost(t)
			backups := t.TempDir()
			good := backUp(t, host, backups, 2)
			makeBad(t, h, host, backups)

			backUp(t, host, backups, 2)
			restore(t, good.Path)
			if last := backUp(t, host, backups, 2); last.Removed != 2 {
				t.Errorf("%d backups are removed after two more good ones, want 2", last.Removed)
			}
		})
	}
}

// corruptBackupPack flips a bit in a repository's pack in the backups folder. If there are several packs, it
// chooses the longest, which is the newest.
func corruptBackupPack(t *testing.T, backups, repository string) {
	t.Helper()
	packs, _ := filepath.Glob(filepath.Join(backups, "repositories", repository, ".backups", "packs", "*"))
	var newest string
	var data []byte
	for _, pack := range packs {
		if read, _ := os.ReadFile(pack); len(read) > len(data) {
			newest, data = pack, read
		}
	}
	data[len(data)/2] ^= 1
	must.Do(t, os.WriteFile(newest, data, 0o600))
}

func TestDamageCostsOnlyItsRepository(t *testing.T) {
	t.Parallel()
	h, host := newHost(t)
	backups := t.TempDir()
	backUp(t, host, backups, 0)
	h.Put("shop", "a", 1)
	backUp(t, host, backups, 0)
	corruptBackupPack(t, backups, "shop")

	verdicts, err := hostbackup.Verify(t.Context(), backups, nil)
	if err != nil || len(verdicts) != 2 || len(verdicts[0].Problems) != 0 || len(verdicts[1].Problems) != 1 {
		t.Errorf("the verdicts are %v: %v", verdicts, err)
	}
	root := t.TempDir()
	out, err := hostbackup.Restore(t.Context(), backups, root, t.TempDir())
	if !errors.Is(err, backup.ErrDamaged) || len(out.Damaged) != 1 || filepath.Base(out.Damaged[0].Intact) != "00000001.tar" {
		t.Fatalf("the restore is %+v: %v", out, err)
	}
	must.Do(t, hostbackup.CheckRestored(root))
	headIn(t, root, "team/stock")

	// While shop cannot be read, new backups refer to its last intact copy.
	host.Repositories = damagedShopHost{h}
	if made, err := hostbackup.Make(t.Context(), host, backups, 0, time.Now()); err == nil || made.Path == "" {
		t.Fatalf("the backup is %+v: %v", made, err)
	}
	root, _ = restore(t, backups)
	headIn(t, root, "shop")
}

// countdownContext is a context whose Err reports cancellation once it has been called left times.
type countdownContext struct {
	context.Context
	left int
}

func (s *countdownContext) Err() error {
	s.left--
	if s.left < 0 {
		return context.Canceled
	}
	return nil
}

func TestAnInterruptedRestoreContinues(t *testing.T) {
	t.Parallel()
	h, host := newHost(t)
	backups, root, home := t.TempDir(), t.TempDir(), t.TempDir()
	first := backUp(t, host, backups, 0)
	head := h.Put("shop", "a", 1)
	backUp(t, host, backups, 0)
	interrupt := func(ctx context.Context, from string) {
		t.Helper()
		if _, err := hostbackup.Restore(ctx, from, root, home); err == nil || hostbackup.CheckRestored(root) == nil {
			t.Fatalf("a daemon may start after a restore that ended with %v", err)
		}
	}
	for files := range 5 {
		interrupt(&countdownContext{t.Context(), files}, first.Path)
	}
	interrupt(&countdownContext{t.Context(), 2}, backups)

	// A folder in the way stops the restore between two moves.
	obstacle := filepath.Join(root, "team", "obstacle")
	interrupt(hookContext{t.Context(), func() { must.Do(t, os.MkdirAll(obstacle, 0o700)) }}, backups)
	must.Do(t, os.RemoveAll(filepath.Dir(obstacle)))
	interrupt(t.Context(), first.Path) // parts of the other backup are in place

	_, err := hostbackup.Restore(t.Context(), backups, root, home)
	must.Do(t, errors.Join(err, hostbackup.CheckRestored(root)))
	headIn(t, root, "team/stock")
	if headIn(t, root, "shop") != head {
		t.Error("shop is not that of the newest backup")
	}
}

// hookContext is a context that calls a function on every call of Err.
type hookContext struct {
	context.Context
	call func()
}

func (c hookContext) Err() error {
	c.call()
	return nil
}
