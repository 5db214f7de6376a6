package daemon

import (
	"net/url"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/hosttest"
	"aergo/internal/test/must"
	"aergo/repo"
	"aergo/server/daemon/service"
	"aergo/server/people"
	"aergo/server/people/dirsync"
	"aergo/server/people/signin"
)

// company is a running daemon that manages people. Its registry is opened separately, as a command on the
// daemon's machine would open it.
type company struct {
	*world
	d        *Daemon
	registry *people.Registry
}

// newCompany starts a host with the repository shop, which @finance may write to.
func newCompany(t testing.TB, configure func(*signin.Config)) *company {
	t.Helper()
	c := &company{world: newWorld(t)}
	c.registry = people.Open(c.root, people.Options{Own: c.ring})
	c.init("shop")
	c.open(configure)
	c.grant("shop", "role:finance", directory.Write)
	return c
}

func (c *company) open(configure func(*signin.Config)) {
	c.t.Helper()
	c.d = c.start(func(o *Options) {
		o.Settings.Gateway, o.Settings.Postgres = "127.0.0.1:0", "127.0.0.1:0"
		if configure != nil {
			configure(&service.Find[*signin.Service](o.Settings.Services).Config)
		}
	})
}

// changeDirectory applies changes to a repository's Directory as its owner.
func (c *company) changeDirectory(repository string, changes ...directory.Change) {
	c.t.Helper()
	must.Do(c.t, c.d.hosting.Use(c.t.Context(), repository, func(r *repo.Repo) error {
		_, err := r.ChangeDirectory(c.t.Context(), repo.DirectoryChange{Changes: changes})
		return err
	}))
}

func (c *company) grant(repository, subject string, may directory.Permission) {
	c.t.Helper()
	c.changeDirectory(repository, directory.Change{Grant: &directory.Grant{Subject: subject, Pattern: "*", May: may}})
}

func (c *company) directory(repository string) (d *directory.Directory) {
	c.t.Helper()
	must.Do(c.t, c.d.hosting.Use(c.t.Context(), repository, func(r *repo.Repo) (err error) {
		d, err = r.Inside().CurrentDirectory(c.t.Context())
		return err
	}))
	return d
}

func (c *company) do(req people.Request) people.Result {
	c.t.Helper()
	done, err := c.registry.Do(c.t.Context(), "operator:ada", req)
	must.Do(c.t, err)
	return done
}

// hire adds a person to the registry and to the teams, and returns an HTTP client that has the person's
// token.
func (c *company) hire(name string, teams ...string) *visitor {
	c.t.Helper()
	c.do(people.Request{Verb: people.Add, Person: name, Teams: teams})
	v := c.visitor()
	v.Token = c.do(people.Request{Verb: people.AddToken, Person: name}).Secret
	return v
}

// awaitDirectorySync waits until every repository's Directory has caught up with the registry, and returns
// the changes that could not be applied.
func (c *company) awaitDirectorySync() []dirsync.Trouble { return hosttest.Followed(c.t, c.registry) }

func (c *company) person(name string) *people.Person {
	c.t.Helper()
	p, err := c.registry.ByName(name)
	must.Do(c.t, err)
	return p
}

// visitor is an HTTP client that acts as a browser, or as a program with a token.
type visitor = hosttest.Visitor

func (c *company) visitor() *visitor {
	return hosttest.NewVisitor(c.t, func() string { return c.d.GatewayURL() })
}

// Paths of the gateway.
const (
	shopAPI    = "/api/v1/repositories/shop/-/"
	accountAPI = "/api/v1/account"
)

func signInForm(name, password string) url.Values {
	return url.Values{"name": {name}, "password": {password}}
}
