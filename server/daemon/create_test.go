package daemon

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/net/transfer"
	"aergo/net/tunnel"
	"aergo/repo"
	"aergo/server/daemon/service"
	"aergo/server/people"
	"aergo/server/provision"
)

// TestAPersonCreatesUntilTheyLeave checks that a person with a token can create a repository over HTTP, and
// can neither read, connect nor create after being revoked.
func TestAPersonCreatesUntilTheyLeave(t *testing.T) {
	t.Parallel()
	c := newCompany(t, nil)
	to, err := tunnel.ParseAddress(c.d.GatewayURL() + "/team/prices")
	must.Do(t, err)
	client := tunnel.NewClient(to, tunnel.ClientOptions{Token: c.hire("ben", "finance").Token})
	defer client.Close()
	dial := func(ctx context.Context) (transfer.Stream, error) { return client.Open(ctx, transfer.Protocol) }

	mine := repotest.New(t)
	head := repotest.Put(t, mine, "a", "n", 1)
	stream, err := dial(t.Context())
	must.Do(t, err)
	must.Do(t, transfer.Create(t.Context(), stream, "team/prices", repo.AsRemote(mine), transfer.ClientOptions{}))
	stream.Close()

	there, err := transfer.Open(t.Context(), dial, "team/prices", transfer.ClientOptions{Spool: faultfs.New(), Attempts: -1})
	must.Do(t, err)
	defer there.Close()
	if refs, err := there.Refs(t.Context()); err != nil || refs.Branches[0].Head != head {
		t.Fatalf("the host has %+v: %v", refs.Branches, err)
	}

	ben := c.person("ben").Identity()
	c.do(people.Request{Verb: people.Revoke, Person: "ben"})
	if troubles := c.awaitDirectorySync(); len(troubles) > 0 {
		t.Errorf("the new repository does not follow: %+v", troubles)
	}
	if _, err := there.Refs(t.Context()); err == nil {
		t.Error("ben goes on reading")
	}
	if _, err := dial(t.Context()); !errors.Is(err, tunnel.ErrToken) {
		t.Errorf("ben comes again: %v", err)
	}
	if err := service.Find[*provision.Service](c.d.hosting.Services()).Create(t.Context(),
		ben.Key, "another", nil); !errors.Is(err, transfer.ErrNoCreator) {
		t.Errorf("ben makes another one: %v", err)
	}
}

func TestANewRepositoryIsWholeOrNotThere(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	outside := t.TempDir()
	must.Do(t, os.Symlink(outside, filepath.Join(w.root, "link")))
	d := w.start(nil)
	fill := func(folder billy.Filesystem, opts repo.Options) error {
		r, err := repo.Init(t.Context(), folder, opts)
		if err != nil {
			return err
		}
		return r.Close()
	}

	if err := d.hosting.Create(t.Context(), "link/a", fill); !errors.Is(err, transfer.ErrTaken) {
		t.Errorf("through a link: %v", err)
	}
	broken := errors.New("broken")
	err := d.hosting.Create(t.Context(), "team/a", func(folder billy.Filesystem, opts repo.Options) error {
		return errors.Join(fill(folder, opts), broken)
	})
	if _, left := os.Stat(filepath.Join(w.root, "team")); !errors.Is(err, broken) || left == nil {
		t.Errorf("one that fails leaves a folder: %v", err)
	}

	// Both callers find the name free before either of them claims it.
	var filling, racing sync.WaitGroup
	var outcomes [2]error
	filling.Add(len(outcomes))
	for i := range outcomes {
		racing.Go(func() {
			outcomes[i] = d.hosting.Create(t.Context(), "a", func(folder billy.Filesystem, opts repo.Options) error {
				filling.Done()
				filling.Wait()
				return fill(folder, opts)
			})
		})
	}
	racing.Wait()
	if !slices.Contains(outcomes[:], nil) || !errors.Is(errors.Join(outcomes[:]...), transfer.ErrTaken) {
		t.Errorf("two at once: %v", outcomes)
	}

	for _, folder := range []string{outside, FolderOf(w.root, unfinishedFolder)} {
		if left, err := os.ReadDir(folder); err != nil || len(left) > 0 {
			t.Errorf("%s holds %v: %v", folder, left, err)
		}
	}
}
