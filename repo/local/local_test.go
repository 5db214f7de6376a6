package local_test

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"aergo/net/rpc"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/local"
	"aergo/repo/lock"
)

// newLedger creates a repository, and returns its folder and its owner.
func newLedger(t *testing.T) (string, local.User) {
	t.Helper()
	folder := t.TempDir()
	ada := local.User{Home: filepath.Join(folder, "home"), Identity: "ada"}
	r, err := local.Init(t.Context(), filepath.Join(folder, "bank"), ada)
	if err != nil {
		t.Fatal(err)
	}
	if err := r.Close(); err != nil {
		t.Fatal(err)
	}
	return filepath.Join(folder, "bank"), ada
}

func TestOpenLooksInTheFoldersAbove(t *testing.T) {
	ledger, ada := newLedger(t)
	below := filepath.Join(ledger, "reports", "august")
	if err := os.MkdirAll(below, 0o755); err != nil {
		t.Fatal(err)
	}
	ada.Folder = ledger
	for _, folder := range []string{ledger, below, filepath.Join(ledger, rpc.RepositoryFolder), ".", "reports/august"} {
		r, err := local.Open(t.Context(), folder, ada)
		if err != nil {
			t.Errorf("%s: %v", folder, err)
			continue
		}
		r.Close()
	}
	if _, err := local.Open(t.Context(), filepath.Dir(ledger), ada); !errors.Is(err, repo.ErrNoRepository) {
		t.Errorf("a folder without a repository: %v", err)
	}
}

// TestZeroUserUsesDefaultConfigFolderAndIdentity checks that the zero User has the same configuration folder
// and identity as the command line.
func TestZeroUserUsesDefaultConfigFolderAndIdentity(t *testing.T) {
	config := t.TempDir()
	for _, name := range []string{"XDG_CONFIG_HOME", "HOME", "AppData"} {
		t.Setenv(name, config)
	}
	config, err := os.UserConfigDir()
	if err != nil {
		t.Fatal(err)
	}
	home := filepath.Join(config, local.HomeFolder)
	if err := os.MkdirAll(home, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(home, local.IdentityFile), []byte("grace\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	r, err := local.Init(t.Context(), t.TempDir(), local.User{})
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	d, err := r.Directory(t.Context())
	if err != nil || d.Owner.Name != "grace" {
		t.Errorf("owner %q, %v", d.Owner.Name, err)
	}
	if _, err := os.Stat(filepath.Join(home, rpc.KeysFolder, "grace.key")); err != nil {
		t.Error(err)
	}
	if _, err := local.Open(t.Context(), ".", local.User{Identity: "../grace"}); !errors.Is(err, key.ErrBadName) {
		t.Errorf("a bad name: %v", err)
	}
}

func TestChangesWaitForOthers(t *testing.T) {
	ledger, ada := newLedger(t)
	path, err := local.Find(ledger)
	if err != nil {
		t.Fatal(err)
	}
	release, err := lock.NewFile(filepath.Join(path, rpc.LockFile), "aergo import").Acquire(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer release()
	ada.Wait = new(time.Duration(0))
	if _, err := pay(t.Context(), ledger, ada, "ada", "ben", 1); !errors.Is(err, lock.ErrBusy) {
		t.Errorf("a change while another one is made: %v", err)
	}
	waits := ""
	ada.Wait, ada.Waiting = nil, func(holder string) {
		waits += holder // first the import; then perhaps the abandoned attempt, which gets the lock late and releases it
		release()
	}
	if _, err := pay(t.Context(), ledger, ada, "ada", "ben", 1); err != nil || !strings.HasPrefix(waits, "aergo import ") {
		t.Errorf("waited for %q: %v", waits, err)
	}
}

// TestOpenGoesThroughADaemon checks that Open uses a daemon that serves the repository, and passes it the
// caller's identity.
func TestOpenGoesThroughADaemon(t *testing.T) {
	ledger, ada := newLedger(t)
	path, err := local.Find(ledger)
	if err != nil {
		t.Fatal(err)
	}
	l, err := rpc.Listen(path)
	if err != nil {
		t.Fatal(err)
	}
	var calls atomic.Int64
	ctx, stop := context.WithCancel(context.Background())
	served := make(chan error)
	s := rpc.Server{
		Open: func(ctx context.Context, caller rpc.Caller, notes rpc.Notes) (repo.API, error) {
			r, err := repo.Open(rpc.Folder(path), local.UserOf(caller, notes).Options(path))
			if err != nil {
				return nil, err
			}
			return r, nil
		},
		Called: func(caller rpc.Caller, _ string, _ time.Duration, _ error) {
			if caller.Identity == "ada" && caller.Wait < 0 {
				calls.Add(1)
			}
		},
	}
	go func() { served <- s.Serve(ctx, l) }()
	if _, err := pay(t.Context(), ledger, ada, "ada", "ben", 1); err != nil {
		t.Error(err)
	}
	stop()
	if err := <-served; err != nil {
		t.Error(err)
	}
	if calls.Load() == 0 {
		t.Error("the daemon was not asked")
	}
}

func TestCloneOrNothing(t *testing.T) {
	ledger, ada := newLedger(t)
	fork := filepath.Join(filepath.Dir(ledger), "forks", "bank")
	if _, _, err := local.Clone(t.Context(), fork, ada, repo.CloneRequest{From: ledger + "-not"}); !errors.Is(err, repo.ErrNoRepository) {
		t.Errorf("a clone of nothing: %v", err)
	}
	if _, err := os.Stat(filepath.Dir(fork)); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a clone of nothing has left a folder: %v", err)
	}
	r, cloned, err := local.Clone(t.Context(), fork, ada, repo.CloneRequest{From: ledger})
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	if cloned.Branch != repo.DefaultBranch {
		t.Errorf("on branch %s", cloned.Branch)
	}
}

func TestSlowerInitLeavesTheRepositoryOfTheFaster(t *testing.T) {
	ledger, ada := newLedger(t)
	folder := ledger + "-2"
	ben := local.User{Home: t.TempDir(), Identity: "ben"} // the commands of one account take turns
	initialize := func() error {
		r, err := local.Init(t.Context(), folder, ben)
		if err != nil {
			return err
		}
		return r.Close()
	}
	_, err := local.Make(t.Context(), folder, ada, func(string, repo.Options) error {
		if err := initialize(); err != nil {
			t.Fatal(err)
		}
		return initialize()
	})
	if !errors.Is(err, repo.ErrExists) {
		t.Errorf("the slower init: %v", err)
	}
	r, err := local.Open(t.Context(), folder, ada)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
}

func TestFailingCloneLeavesARepositoryThatIsMadeMeanwhile(t *testing.T) {
	ledger, ada := newLedger(t)
	folder, unreachable := ledger+"-2", errors.New("the host does not answer")
	waits, made := make(chan struct{}), make(chan error, 1)
	_, err := local.Make(t.Context(), folder, ada, func(string, repo.Options) error {
		second := ada
		second.Waiting = func(string) { close(waits) }
		go func() {
			r, err := local.Init(t.Context(), folder, second)
			if err == nil {
				err = r.Close()
			}
			made <- err
		}()
		select {
		case <-waits:
		case err := <-made:
			made <- err
		}
		return unreachable
	})
	if second := <-made; second != nil || !errors.Is(err, unreachable) {
		t.Fatalf("the first command: %v; the second: %v", err, second)
	}
	r, err := local.Open(t.Context(), folder, ada)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
}

// TestPageHasTheExample checks that the example in the manual is identical to the example that is run.
func TestPageHasTheExample(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/go.md")
	if err != nil {
		t.Fatal(err)
	}
	example, err := os.ReadFile("example_test.go")
	if err != nil {
		t.Fatal(err)
	}
	_, program, _ := strings.Cut(string(example), "package local_test\n\n")
	if !strings.Contains(string(page), "```go\n"+program+"```\n") {
		t.Error("docs/reference/go.md has another example than example_test.go")
	}
}

// TestClosedRepositoryFailsWithErrClosed checks that methods of a closed repository fail with ErrClosed, and
// that closing it again is harmless.
func TestClosedRepositoryFailsWithErrClosed(t *testing.T) {
	r, err := local.Init(t.Context(), t.TempDir(), local.User{Home: t.TempDir(), Identity: "ada"})
	if err != nil {
		t.Fatal(err)
	}
	if err := r.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := r.Status(t.Context()); !errors.Is(err, repo.ErrClosed) {
		t.Errorf("status: %v", err)
	}
	if _, err := r.Commit(t.Context(), repo.CommitRequest{}); !errors.Is(err, repo.ErrClosed) {
		t.Errorf("commit: %v", err)
	}
	if err := r.Close(); err != nil {
		t.Error(err)
	}
}
