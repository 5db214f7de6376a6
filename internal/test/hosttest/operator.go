package hosttest

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/go-git/go-billy/v5"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/internal/test/tier"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/server/people"
	"aergo/server/people/dirsync"
)

// This file has the actions of an operator on the host's machine. Each ends the test if it fails.

// Init makes a repository with one row in the table t. Its master is protected if [tier.IsProtected].
func (h *Host) Init(name string) *repo.Repo {
	h.t.Helper()
	must.Do(h.t, h.Create(h.t.Context(), name, func(folder billy.Filesystem, opts repo.Options) error {
		r, err := repo.Init(h.t.Context(), folder, opts)
		if err != nil {
			return err
		}
		repotest.Put(h.t, r, "from "+name, "n", 1)
		return r.Close()
	}))
	if tier.IsProtected() {
		h.protect(name)
	}
	return h.Repository(name)
}

// Change changes a repository's Directory as its owner.
func (h *Host) Change(name string, changes ...directory.Change) {
	h.t.Helper()
	_, err := h.Govern(h.t.Context(), object.Identity{}, name, repo.DirectoryChange{Changes: changes})
	must.Do(h.t, err)
}

// Grant gives a permission on all branches of a repository.
func (h *Host) Grant(name, subject string, may directory.Permission) {
	h.t.Helper()
	h.Change(name, repotest.Granted(subject, "*", may))
}

// Directory returns a repository's Directory as it is now.
func (h *Host) Directory(name string) *directory.Directory {
	h.t.Helper()
	d, err := h.Repository(name).Inside().CurrentDirectory(h.t.Context())
	must.Do(h.t, err)
	return d
}

// Do applies req to the registry of people, as the operator.
func (h *Host) Do(req people.Request) people.Result {
	h.t.Helper()
	done, err := h.People.Do(h.t.Context(), "operator:"+Owner, req)
	must.Do(h.t, err)
	return done
}

// Visitor returns a client that is not signed in.
func (h *Host) Visitor() *Visitor { return NewVisitor(h.t, h.URL) }

// Hire adds a person, and returns a client with their token.
func (h *Host) Hire(name string, teams ...string) *Visitor {
	h.t.Helper()
	h.Do(people.Request{Verb: people.Add, Person: name, Teams: teams})
	v := h.Visitor()
	v.Token = h.Do(people.Request{Verb: people.AddToken, Person: name}).Secret
	return v
}

// Followed waits until all repositories have been synchronized with the registry, and returns the changes
// that could not be applied.
func Followed(t testing.TB, registry *people.Registry) []dirsync.Trouble {
	t.Helper()
	last, err := registry.Last()
	must.Do(t, err)

	var report dirsync.Report
	must.Become(t, "the repositories follow", func() bool {
		report, err = dirsync.ReadReport(registry)
		return err == nil && report.Followed == last
	})
	return report.Troubles
}

// SecretFile returns the path of a new file that holds a secret.
func SecretFile(t testing.TB, secret string) string {
	t.Helper()
	at := filepath.Join(t.TempDir(), "secret")
	must.Do(t, os.WriteFile(at, []byte(secret+"\n"), 0o600))
	return at
}
