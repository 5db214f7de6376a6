package people

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/net/invite"
	"aergo/repo"
	"aergo/repo/key"
)

func addLink(t *testing.T, r *Registry, kind invite.Kind, by, name string) string {
	t.Helper()
	_, secret, err := r.AddLink(t.Context(), Link{Invitation: invite.Invitation{Kind: kind, By: by, Name: name}}, 0)
	must.Do(t, err)
	return secret
}

func admitAll(Link, *Person) error { return nil }

func wantRefused(t *testing.T, r *Registry, secret, why string) {
	t.Helper()
	_, _, err := r.Accept(t.Context(), Acceptance{Secret: secret, Name: "eve", Admit: admitAll})
	if !errors.Is(err, repo.ErrNotPermitted) || !strings.Contains(err.Error(), why) {
		t.Errorf("got %v, want a link that %s", err, why)
	}
}

func TestOnlyOneOfManyCallersGetsALink(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	r := Open(root, Options{})
	do(t, r, Request{Verb: Add, Person: "ben"})
	secret := addLink(t, r, invite.Device, "ben", "ben")

	var accepted atomic.Int32
	var callers sync.WaitGroup
	for range 8 {
		callers.Go(func() { // each is a process of its own
			if _, _, err := Open(root, Options{}).Accept(t.Context(), Acceptance{Secret: secret, Admit: admitAll}); err == nil {
				accepted.Add(1)
			}
		})
	}
	callers.Wait()
	if accepted.Load() != 1 {
		t.Errorf("%d callers have accepted the link", accepted.Load())
	}

	journal, err := os.ReadFile(r.journal)
	must.Do(t, err)
	if p, _ := r.ByToken(secret); p != nil || strings.Contains(string(journal), secret) {
		t.Errorf("the secret works as a token, or is stored:\n%s", journal)
	}
}

func TestLinksEnd(t *testing.T) {
	t.Parallel()
	now := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	r := Open(t.TempDir(), Options{Clock: func() time.Time { return now }})
	first := addLink(t, r, invite.Newcomer, "operator:ada", "")
	for _, name := range []string{"tess", "ben", "cy"} {
		do(t, r, Request{Verb: Add, Person: name})
	}
	wantRefused(t, r, first, "has expired")

	own, mailed := addLink(t, r, invite.Device, "tess", "tess"), addLink(t, r, invite.Newcomer, "tess", "dan")
	wantRefused(t, r, mailed[:20], "is incomplete")
	now = now.Add(time.Hour)
	wantRefused(t, r, own, "has expired")
	_, err := r.FindLink(mailed, key.Public{})
	must.Do(t, err)
	now = now.AddDate(0, 0, 7)
	wantRefused(t, r, mailed, "has expired")

	// Neither restoring a person nor their next sign-in brings a link back.
	byBen, forBen := addLink(t, r, invite.Newcomer, "ben", "dan"), addLink(t, r, invite.Recovery, "tess", "ben")
	do(t, r, Request{Verb: Revoke, Person: "ben"})
	do(t, r, Request{Verb: Restore, Person: "ben"})
	stolen := addLink(t, r, invite.Device, "cy", "cy")
	do(t, r, Request{Verb: SignOut, Person: "cy"})
	for _, secret := range []string{byBen, forBen, stolen} {
		wantRefused(t, r, secret, "was withdrawn")
	}
}

func TestAFailedAcceptanceLeavesTheLinkOpenAndNoKeyBehind(t *testing.T) {
	t.Parallel()
	r := Open(t.TempDir(), Options{})
	secret, failure := addLink(t, r, invite.Newcomer, "operator:ada", "ben"), errors.New("the repository is away")
	_, _, err := r.Accept(t.Context(), Acceptance{Secret: secret, Admit: func(Link, *Person) error { return failure }})
	keys, _ := filepath.Glob(filepath.Join(r.folder, "keys", "*.key"))
	if !errors.Is(err, failure) || mustFind(t, r, "ben") != nil || len(keys) > 0 {
		t.Fatalf("got %v, and the keys %q", err, keys)
	}

	_, ben, err := r.Accept(t.Context(), Acceptance{Secret: secret, Admit: admitAll})
	must.Do(t, err)
	if ben.IsProgram() {
		t.Error("an administrator could add tokens for ben")
	}
}

func TestALinkForANewcomerNeverSignsInAsAnotherPerson(t *testing.T) {
	t.Parallel()
	r := Open(t.TempDir(), Options{})
	secret := addLink(t, r, invite.Newcomer, "operator:ada", "ben")
	do(t, r, Request{Verb: Add, Person: "Ben"})
	for _, k := range []key.Public{{}, machineKey(1).Public()} {
		if _, _, err := r.Accept(t.Context(), Acceptance{Secret: secret, Key: k, Admit: admitAll}); !errors.Is(err, directory.ErrNameTaken) {
			t.Errorf("got %v", err)
		}
	}
	_, _, err := r.Accept(t.Context(), Acceptance{Secret: secret, Caller: mustFind(t, r, "ben"), Admit: admitAll})
	must.Do(t, err)
}

func TestOnePersonHasALimitedNumberOfOpenLinks(t *testing.T) {
	t.Parallel()
	r := Open(t.TempDir(), Options{})
	for range MaxLinks {
		addLink(t, r, invite.Newcomer, "tess", "ben")
	}
	_, _, err := r.AddLink(t.Context(), Link{Invitation: invite.Invitation{Kind: invite.Newcomer, By: "tess", Name: "cy"}}, 0)
	if !errors.Is(err, repo.ErrTooLarge) {
		t.Errorf("got %v", err)
	}
	addLink(t, r, invite.Newcomer, "uma", "cy")
}
