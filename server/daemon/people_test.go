package daemon

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/server/daemon/service"
	"aergo/server/gateway"
	"aergo/server/people"
)

const submitToShop = shopAPI + "submit?branch=master&wait=block"

// addMachineKey registers the test key of identity as a machine key of the person called name, and returns
// the public key.
func (c *company) addMachineKey(v *visitor, name, identity string) key.Public {
	c.t.Helper()
	v.Wants(200, "add-key", "/api/v1/people/add-key", people.Request{Key: people.NewKeyProof(name, repotest.Key(identity))})
	return repotest.Key(identity).Public()
}

func (c *company) connectAs(v *visitor, repository string) *sqlClient {
	c.t.Helper()
	config, err := pgconn.ParseConfig(c.d.PostgresURL() + "/" + repository + "?user=somebody&sslmode=disable")
	must.Do(c.t, err)
	config.Password = v.Token
	conn, err := pgconn.ConnectConfig(c.t.Context(), config)
	must.Do(c.t, err)
	c.t.Cleanup(func() { _ = conn.Close(context.Background()) })
	return &sqlClient{conn: conn}
}

// The daemon signs the changes that a person makes over HTTP and Postgres, while the person's machine signs
// its own. A clone can distinguish the two.
func TestTheHostSignsForItsPeople(t *testing.T) {
	t.Parallel()
	c := newCompany(t, nil)
	ben, cyd := c.hire("ben", "finance"), c.hire("cyd", "sales")
	ben.Wants(200, "", submitToShop, repotest.PutLine("by http", 1))
	cyd.Wants(404, "", submitToShop, repotest.PutLine("by cyd", 1))
	if got := c.connectAs(ben, "shop").query("UPDATE t SET n = 2 WHERE key = 'from shop'"); got != "UPDATE 1" {
		t.Fatal(got)
	}
	ben.Wants(200, `"signed_by_host":true`, shopAPI+"blame?table=t&key=by+http", nil)

	c.addMachineKey(ben, "ben", "bob")
	clone, err := c.clone(c.d, "bob", "shop")
	must.Do(t, err)
	repotest.Put(t, clone, "by machine", "n", 3)
	_, err = clone.Push(t.Context(), repo.PushRequest{})
	must.Do(t, err)

	for row, byHost := range map[string]bool{"by http": true, "from shop": true, "by machine": false} {
		blamed, err := clone.Blame(t.Context(), "t", row, "")
		must.Do(t, err)
		if b := blamed[0]; b.SignedByHost != byHost || b.Author.Name != "ben" || c.directory("shop").Bearer(b.Author.Key).Name != "ben" {
			t.Errorf("%s: %+v", row, b)
		}
	}
	if c.directory("shop").Identity("cyd") != nil {
		t.Error("the Directory lists somebody whom it grants nothing")
	}
	_, err = clone.Verify(t.Context(), repo.VerifyRequest{})
	must.Do(t, err)
}

func TestPeopleMakeRepositories(t *testing.T) {
	t.Parallel()
	c := newCompany(t, nil)
	ben, cyd := c.hire("ben"), c.hire("cyd", "sales")
	ben.Wants(200, "", "/new", url.Values{"name": {"prices"}})
	ben.Wants(200, "@sales", "/r/prices/-/access", url.Values{"who": {"@sales"}, "may": {"read"}})

	ben.Wants(200, "", "/api/v1/repositories/prices/-/submit?branch=master&wait=block", repotest.PutLine("a", 1))
	cyd.Wants(200, "ben (signed by the host)", "/r/prices/-/row?table=t&key=a", nil)
}

// endlessService adds a route whose response streams until the request ends.
type endlessService struct{}

func (endlessService) Start(host service.Host) error {
	stream := func(w io.Writer) (err error) {
		for block := make([]byte, 1<<16); err == nil; {
			_, err = w.Write(block)
		}
		return err
	}
	answer := func(*gateway.Visit) (gateway.Answer, error) { return gateway.Answer{Stream: stream}, nil }
	host.Show(gateway.Part{Routes: []gateway.Route{{Name: "endless", Handle: answer}}})
	return nil
}

func (p *connTracker) count() (watched int) {
	p.each(func(_ *trackedConn, isValid func() bool, _ []Request) {
		if isValid != nil {
			watched++
		}
	})
	return watched
}

func TestLeaverLosesAllAccess(t *testing.T) {
	t.Parallel()
	c := newCompany(t, nil)
	must.Do(t, c.d.Stop(t.Context()))
	c.d = c.start(func(o *Options) {
		o.Settings.Gateway, o.Settings.Postgres = "127.0.0.1:0", "127.0.0.1:0"
		o.Settings.Services = append(o.Settings.Services, endlessService{})
	})
	ben, cyd := c.hire("ben", "finance"), c.hire("cyd", "finance")
	machine, kept := c.addMachineKey(ben, "ben", "bob"), c.person("ben").Key

	// One repository already lists ben's machine key under another name. A second one lists a different
	// person called ben.
	c.init("old")
	c.changeDirectory("old", directory.Change{Add: &directory.Identity{Name: "benjamin", Kind: directory.Client, Key: machine}})
	c.init("other")
	c.changeDirectory("other", directory.Change{Add: &directory.Identity{Name: "ben", Kind: directory.Client,
		Key: repotest.Key("namesake").Public()}})

	// Give ben every kind of credential and open connection.
	earlier := c.visitor()
	var err error
	earlier.Token, err = TokensOf(c.root).Add(repotest.Identity("ben"))
	must.Do(t, err)
	sql, staying := c.connectAs(ben, "shop"), c.connectAs(cyd, "shop")
	_, err = c.connect(c.d, "bob", "shop")
	must.Do(t, err)
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, c.d.GatewayURL()+shopAPI+"endless", nil)
	must.Do(t, err)
	req.SetBasicAuth("", ben.Token)
	download, err := ben.Client.Do(req)
	must.Do(t, err)
	defer download.Body.Close()
	must.Become(t, "four are watched", func() bool { return c.d.conns.count() == 4 })

	c.do(people.Request{Verb: people.Revoke, Person: "ben"})
	ben.Wants(401, "", shopAPI+"status", nil)
	earlier.Wants(401, "", shopAPI+"status", nil)
	if _, err := c.connect(c.d, "bob", "shop"); !errors.Is(err, repo.ErrNoRepository) {
		t.Errorf("ben's machine connects: %v", err)
	}

	must.Become(t, "ben's idle connections are cut", func() bool {
		return c.d.conns.count() == 1 && c.d.activeConversations.Load() == 0 && c.d.postgresConnections() == 1
	})
	if got, others := sql.query("SELECT 1"), staying.query("SELECT 1"); got != "28P01" || others != "[1]" {
		t.Errorf("ben is answered %s, and cyd %s", got, others)
	}

	troubles := c.awaitDirectorySync()
	shop, old := c.directory("shop"), c.directory("old")
	if shop.KeyState(kept) != directory.Revoked || shop.KeyState(machine) != directory.Revoked || old.KeyState(machine) != directory.Revoked {
		t.Errorf("ben's keys are %v and %v", shop.Keys("ben"), old.Keys("benjamin"))
	}
	if len(troubles) != 1 || troubles[0].Repository != "other" || c.directory("other").Identity("ben").Key == (directory.Key{}) {
		t.Errorf("the troubles are %v", troubles)
	}

	// Ben is restored under the same name, without the earlier keys and tokens.
	must.Become(t, "the operator's token is gone", func() bool {
		_, known, err := TokensOf(c.root).find(earlier.Token)
		return err == nil && !known
	})
	c.do(people.Request{Verb: people.Restore, Person: "ben"})
	c.do(people.Request{Verb: people.Join, Person: "ben", Teams: []string{"@finance"}})
	ben.Wants(401, "", shopAPI+"status", nil)
	ben.Token = c.do(people.Request{Verb: people.AddToken, Person: "ben"}).Secret
	ben.Wants(200, "", submitToShop, repotest.PutLine("back", 1))
}

// No request is authorized by a stale Directory, even when the background synchronization has stopped.
func TestRequestsDoNotWaitForTheSweep(t *testing.T) {
	t.Parallel()
	c := newCompany(t, nil)
	c.d.hosting.stop()
	ben, cyd := c.hire("ben", "finance"), c.hire("cyd", "finance")
	ben.Wants(200, "", shopAPI+"status", nil)

	before := c.directory("shop").Height
	c.do(people.Request{Verb: people.Revoke, Person: "cyd"})
	cyd.Wants(401, "", shopAPI+"status", nil)
	ben.Wants(200, "", shopAPI+"status", nil)
	if c.directory("shop").Height != before {
		t.Error("who reads has waited for another's revocation")
	}
	ben.Wants(200, "", submitToShop, repotest.PutLine("a", 1))
	if c.directory("shop").Identity("cyd").Key != (directory.Key{}) {
		t.Error("a block was made before the revocation")
	}

	c.do(people.Request{Verb: people.Leave, Person: "ben", Teams: []string{"finance"}})
	ben.Wants(404, "", shopAPI+"status", nil)
}

// A repository may know a person by name, and grant nothing to their teams. It gets their new key without a
// request, since other clones check signatures by the Directory alone.
func TestTheSweepReachesPeopleKnownByName(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"bob", "ada"} { // a member, and the owner
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newCompany(t, nil)
			c.changeDirectory("shop", repotest.Added("bob"))
			c.do(people.Request{Verb: people.Add, Person: name, ByOperator: true})
			must.Do(t, c.d.Stop(t.Context())) // so that only the sweep is left to notice the key
			c.do(people.Request{Verb: people.Add, Person: "cyd"})
			c.open(nil)
			c.awaitDirectorySync()

			laptop := repotest.Key("laptop")
			c.do(people.Request{Verb: people.AddKey, Person: name, Key: people.NewKeyProof(name, laptop), ByOperator: true})
			troubles := c.awaitDirectorySync()
			if _, isListed := c.directory("shop").Record(laptop.Public()); !isListed || len(troubles) > 0 {
				t.Errorf("the Directory lists the new key: %t; the troubles are %v", isListed, troubles)
			}
		})
	}
}

// A right that the host has taken away is refused even if the repository's Directory cannot be changed.
func TestADirectoryThatCannotFollow(t *testing.T) {
	t.Parallel()
	c := newCompany(t, nil)
	ben, cyd := c.hire("ben", "finance"), c.hire("cyd", "finance")
	c.awaitDirectorySync()
	must.Do(t, c.d.Stop(t.Context()))
	c.ring = repotest.Keyring(t, "bob") // drop the owner's key
	c.open(nil)

	c.do(people.Request{Verb: people.Leave, Person: "ben", Teams: []string{"finance"}})
	ben.Wants(404, "", shopAPI+"status", nil)
	cyd.Wants(200, "", shopAPI+"status", nil)
	if troubles := c.awaitDirectorySync(); len(troubles) != 1 || !strings.Contains(troubles[0].What, "cannot be changed") {
		t.Errorf("the troubles are %v", troubles)
	}
}

// In a repository that delegates run, changes to people reach the Directory through the delegates' blocks.
func TestPeopleInANetwork(t *testing.T) {
	t.Parallel()
	l := newCluster(t, 1)
	d := l.daemons["d0"]
	c := &company{world: l.world, d: d, registry: d.people.Registry()}
	grant := directory.Change{Grant: &directory.Grant{Subject: "role:finance", Pattern: "*", May: directory.Write}}
	_, err := d.hosting.Govern(t.Context(), object.Identity{}, "stock", repo.DirectoryChange{Changes: []directory.Change{grant}})
	must.Do(t, err)

	c.hire("ben", "finance").Wants(200, "", "/api/v1/repositories/stock/-/submit?branch=master&wait=final", repotest.PutLine("a", 1))
	c.do(people.Request{Verb: people.Revoke, Person: "ben"})
	if troubles := c.awaitDirectorySync(); len(troubles) > 0 || c.directory("stock").Identity("ben").Key != (directory.Key{}) {
		t.Errorf("ben is not revoked: %v", troubles)
	}
}
