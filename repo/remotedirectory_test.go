package repo_test

import (
	"errors"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

// openRemoteDirectory opens the Directory of the repository at path as the identity who, without a clone.
func openRemoteDirectory(w *repotest.World, who, path string) *repo.RemoteDirectory {
	w.T.Helper()
	d, err := repo.OpenRemoteDirectory(w.T.Context(), w.Folder(), w.Options(who), path)
	must.Do(w.T, err)
	w.T.Cleanup(func() { must.Do(w.T, d.Close()) })
	return d
}

func change(d *repo.RemoteDirectory, t *testing.T, c directory.Change) (repo.DirectoryChangeResult, error) {
	return d.ChangeDirectory(t.Context(), repo.DirectoryChange{Changes: []directory.Change{c}})
}

// Administrators can change a repository's Directory remotely, and other identities cannot.
func TestOnlyAdministratorsChangeDirectoryRemotely(t *testing.T) {
	w := repotest.NewWorld(t)
	home := w.Init("home", "ada")
	w.Change(home, repotest.Added("bob"), repotest.Added("mallory"), repotest.Granted("bob", "*", directory.Admin),
		repotest.Granted("mallory", "*", directory.Read))
	bob, mallory, ada := openRemoteDirectory(w, "bob", "home"), openRemoteDirectory(w, "mallory", "home"), openRemoteDirectory(w, "ada",
		"home")
	seen, err := bob.Directory(t.Context())
	must.Do(t, err)
	if now, err := home.Directory(t.Context()); err != nil || seen.Block != now.Block || len(seen.Grants) != 2 {
		t.Errorf("bob sees %+v, %v", seen, err)
	}
	done, err := change(bob, t, repotest.Granted("mallory", "*", directory.Write))
	must.Do(t, err)
	now, err := home.Directory(t.Context())
	must.Do(t, err)
	if now.Block != done.Block || now.Height != done.Height || now.Grants[1].May != directory.Write {
		t.Errorf("it is %+v after %+v", now, done)
	}
	if _, err := change(mallory, t, repotest.Granted("mallory", "*", directory.Admin)); !errors.Is(err, repo.ErrNotPermitted) {
		t.Errorf("mallory: %v", err)
	}
	if now, err := home.Directory(t.Context()); err != nil || now.Block != done.Block {
		t.Errorf("what was refused has changed it: %+v, %v", now, err)
	}
	// Ada's copy of the Directory is out of date, so her change is signed again on top of bob's.
	after, err := change(ada, t, repotest.Granted("mallory", "*", directory.Propose))
	must.Do(t, err)
	now, err = home.Directory(t.Context())
	must.Do(t, err)
	if after.Height != done.Height+1 || now.Grants[1].May != directory.Propose {
		t.Errorf("it is %+v after %+v", now, after)
	}
	if _, err := home.Verify(t.Context(), repo.VerifyRequest{All: true}); err != nil {
		t.Error(err)
	}
}

// Rotating the owner's key and founding a network are refused remotely, even for the owner, because the
// repository could not make blocks afterwards.
func TestOwnerRotationAndFoundingAreRefusedRemotely(t *testing.T) {
	w := repotest.NewWorld(t)
	home := w.Init("home", "ada")
	ada := openRemoteDirectory(w, "ada", "home")
	before, err := home.Directory(t.Context())
	must.Do(t, err)
	for name, c := range map[string]directory.Change{
		"the owner's key": {Rotate: &directory.Rotation{Name: "ada", Key: repotest.Key("bob").Public()}},
		"who runs it": {
			Found: &directory.NetworkSpec{
				Network: directory.Network{SlotMillis: 1000, ToleranceMillis: 100, Seats: 1, TermRounds: 10, WindowRounds: 2, CertifyEvery: 8},
				Tokens:  100,
			},
		},
	} {
		if _, err := change(ada, t, c); !errors.Is(err, repo.ErrNotPermitted) {
			t.Errorf("%s: %v", name, err)
		}
	}
	after, err := home.Directory(t.Context())
	must.Do(t, err)
	if after.Block != before.Block {
		t.Errorf("it has changed to %+v", after)
	}
	repotest.Put(t, home, "a", "n", 1)
}

// Only the delegates can change a network's Directory. A change sent to the repository's folder, without a
// node, is refused.
func TestRemoteDirectoryOfDelegates(t *testing.T) {
	w := repotest.NewWorld(t)
	newRegistry(w)
	if _, err := change(openRemoteDirectory(w, "ada", "registry"), t, repotest.Granted("bob", "*", directory.Read)); !errors.Is(err,
		repo.ErrDelegated) {
		t.Errorf("without a node: %v", err)
	}
}
