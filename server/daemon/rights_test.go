package daemon

import (
	"errors"
	"fmt"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/net/transfer"
	"aergo/repo"
	"aergo/repo/ref"
)

// keyState is the state of a client's key in the Directory.
type keyState string

const (
	current keyState = "current"
	rotated keyState = "rotated"
	revoked keyState = "revoked"
	unknown keyState = "unknown"
)

// For every permission and every key state, the test tries to read, to push to the client's own branches, and
// to push to other branches. Only a current key has its permission.
func TestRightsTable(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.init("a")
	d := w.start(nil)
	may := []directory.Permission{directory.None, directory.Read, directory.Propose, directory.Write, directory.Admin}
	for _, p := range may {
		for _, state := range []keyState{current, rotated, revoked, unknown} {
			t.Run(fmt.Sprintf("%s, %s key", p, state), func(t *testing.T) {
				name := fmt.Sprintf("%s-%s", p, state)
				w.addIdentity(t, d, name, p, state)
				counts := p
				if state != current {
					counts = directory.None
				}
				w.checkAccess(t, d, name, counts)
			})
		}
	}
	t.Run("owner", func(t *testing.T) { w.checkAccess(t, d, "ada", directory.Admin) })
}

// addIdentity creates a key for name, and changes the Directory so that the key has the permission may and
// the given state.
func (w *world) addIdentity(t *testing.T, d *Daemon, name string, may directory.Permission, state keyState) {
	t.Helper()
	must.Do(t, w.ring.Add(t.Context(), name, repotest.Key(name)))
	var changes []directory.Change
	if state != unknown {
		changes = append(changes,
			directory.Change{Add: &directory.Identity{Name: name, Kind: directory.Client, Key: repotest.Key(name).Public()}})
		if may != directory.None {
			changes = append(changes, directory.Change{Grant: &directory.Grant{Subject: name, Pattern: "*", May: may}})
		}
	}
	switch state {
	case rotated:
		changes = append(changes, directory.Change{Rotate: &directory.Rotation{Name: name, Key: repotest.Key(name + "-next").Public()}})
	case revoked:
		changes = append(changes, directory.Change{Revoke: name})
	}
	for _, c := range changes {
		must.Do(t, d.Repositories().Use(t.Context(), "a", func(r *repo.Repo) error {
			_, err := r.ChangeDirectory(t.Context(), repo.DirectoryChange{Changes: []directory.Change{c}})
			return err
		}))
	}
}

// checkAccess clones and pushes as name, and checks that exactly the operations that may permits succeed.
func (w *world) checkAccess(t *testing.T, d *Daemon, name string, may directory.Permission) {
	t.Helper()
	clone, err := w.clone(d, name, "a")
	if may < directory.Read {
		if !errors.Is(err, repo.ErrNoRepository) || errors.Is(err, transfer.ErrDenied) {
			t.Fatalf("read: %v", err)
		}
		return
	}
	must.Do(t, err)
	repotest.Put(t, clone, "by "+name, "n", 1)
	for _, push := range []struct {
		to    ref.Name
		least directory.Permission
	}{
		{"master", directory.Write}, {ref.Name(name + "+fix"), directory.Propose},
		{ref.Name(name), directory.Propose}, {"other+fix", directory.Write},
	} {
		_, err := clone.Push(t.Context(), repo.PushRequest{Branch: push.to})
		if may >= push.least && err != nil || may < push.least && !errors.Is(err, transfer.ErrDenied) {
			t.Errorf("push to %s: %v", push.to, err)
		}
	}
}
