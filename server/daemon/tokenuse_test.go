package daemon

import (
	"context"
	"encoding/hex"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"aergo/consensus/directory"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/net/transfer"
	"aergo/net/tunnel"
	"aergo/ops/proposal"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/server/people"
)

// TestTheKeyOfATokenIsFixed pins the derivation, on which clients and hosts of all releases must agree.
func TestTheKeyOfATokenIsFixed(t *testing.T) {
	t.Parallel()
	seed, err := hex.DecodeString("ec28389635db3b28157ed0288150a9928fa70a5c13c9f340bc8cda46aa90b573") // by RFC 5869
	must.Do(t, err)
	got, err := key.OfToken("aergo-example")
	must.Do(t, err)
	if want := key.FromSeed([key.SeedSize]byte(seed)); got.Public() != want.Public() {
		t.Errorf("got the %v, want the %v", got, want)
	}
}

// readWithToken reads the repository shop as a clone would, and returns the token's key.
func (c *company) readWithToken(token string) key.Public {
	c.t.Helper()
	to, err := tunnel.ParseAddress(c.d.GatewayURL() + "/shop")
	must.Do(c.t, err)
	client := tunnel.NewClient(to, tunnel.ClientOptions{Token: token})
	defer func() { must.Do(c.t, client.Close()) }()
	dial := func(ctx context.Context) (transfer.Stream, error) { return client.Open(ctx, transfer.Protocol) }
	there, err := transfer.Open(c.t.Context(), dial, "shop", transfer.ClientOptions{Spool: faultfs.New(), Attempts: -1})
	must.Do(c.t, err)
	must.Do(c.t, there.Close())

	private, err := key.OfToken(token)
	must.Do(c.t, err)
	return private.Public()
}

func TestARepositoryRevokesTheKeyOfARemovedToken(t *testing.T) {
	t.Parallel()
	c := newCompany(t, nil)
	token := c.hire("job", "finance").Token
	k := c.readWithToken(token)
	if name := c.directory("shop").PersonOf(k); name != "job" {
		t.Fatalf("the key belongs to %q", name)
	}

	c.do(people.Request{Verb: people.RemoveToken, Person: "job", Token: people.TokenID(token)})
	c.awaitDirectorySync()
	if d := c.directory("shop"); d.KeyState(k) != directory.Revoked || d.KeyState(c.person("job").Key) != directory.Current {
		t.Errorf("the keys are %v", d.Keys("job"))
	}
}

func TestATokenReadsWhereItsKeyCannotBeListed(t *testing.T) {
	t.Parallel()
	c := newCompany(t, nil)
	c.do(people.Request{Verb: people.Add, Person: "job"})
	c.changeDirectory("shop", directory.Change{Add: &directory.Identity{Name: "nightly", Kind: directory.Client, Key: c.person("job").Key}})
	c.grant("shop", "nightly", directory.Read)

	k := c.readWithToken(c.do(people.Request{Verb: people.AddToken, Person: "job"}).Secret)
	if state := c.directory("shop").KeyState(k); state != directory.Unknown {
		t.Errorf("the key is %v", state)
	}
}

func TestRefusedRequestsOfATokenAreRecorded(t *testing.T) {
	t.Parallel()
	c := newCompany(t, nil)
	job := c.hire("job", "finance")
	job.Wants(http.StatusForbidden, "", shopAPI+"protections", map[string]any{"branch": "master", "approvals": 1})
	must.Do(t, c.d.gateway.server.Shutdown(t.Context())) // waits until the request is reported

	var got []string
	must.Do(t, c.registry.Uses().History(0, func(e people.Entry) error {
		got = append(got, e.Repository+": "+e.Words())
		return nil
	}))
	id := people.TokenID(job.Token)
	want := []string{
		": job used the token " + id + ": sign in",
		"shop: job was refused with the token " + id + ": HTTP protections (not-permitted)",
	}
	if !slices.Equal(slices.Compact(got), want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestUsesOfATokenAreRecordedWithinBounds(t *testing.T) {
	t.Parallel()
	var recent recentUses
	now, read := time.Now(), tokenUse{token: people.Parent{Person: "job", Token: "1"}, what: "read"}
	if !recent.add(read, now) || recent.add(read, now) {
		t.Error("a use is not recorded exactly once")
	}
	for n := 2; n < 2*maxHourlyUses; n++ {
		if got := recent.add(tokenUse{token: read.token, what: strconv.Itoa(n)}, now); got != (n <= maxHourlyUses) {
			t.Fatalf("use %d: recorded is %t", n, got)
		}
	}
	if !recent.add(tokenUse{token: read.token, what: "read", refusal: "denied"}, now) || !recent.add(read, now.Add(time.Hour)) {
		t.Error("the limit hides a refusal, or the next hour")
	}
}

func TestTheKeyOfAnEndedTokenWaitsOnlyForItsProposal(t *testing.T) {
	t.Parallel()
	for _, theft := range []people.Request{
		{Verb: people.Revoke, Person: "job", Stolen: true},
		{Verb: people.Revoke, Person: "adam", Stolen: true}, // who has made the token
		{Verb: people.RemoveKey, Person: "job"},
	} {
		t.Run(string(theft.Verb)+" "+theft.Person, func(t *testing.T) {
			t.Parallel()
			c := newCompany(t, nil)
			token := c.addProgram(c.hire("adam", people.Admins), "job").Token
			k := c.readWithToken(token)
			c.proposeWithToken("job", token)
			c.do(people.Request{Verb: people.RemoveToken, Person: "job", Token: people.TokenID(token)})
			c.awaitDirectorySync()
			if state := c.directory("shop").KeyState(k); state != directory.Current {
				t.Fatalf("after its token has ended, the key is %v", state)
			}

			batch := object.Batch{Author: object.Identity{Name: "job", Key: k}}
			late, served := repo.Submission{Branch: "master", Batch: batch.Encode()}, servedRepo{d: c.d, name: "shop"}
			_, submitted := served.Submit(t.Context(), late)
			_, governed := served.Govern(t.Context(), late)
			for _, err := range []error{submitted, governed} {
				if !errors.Is(err, repo.ErrNotPermitted) || !strings.Contains(err.Error(), "no longer valid") {
					t.Errorf("error is %v", err)
				}
			}

			theft.Key = k.Short()
			c.do(theft)
			c.awaitDirectorySync()
			if state := c.directory("shop").KeyState(k); state != directory.Revoked {
				t.Errorf("the stolen key is %v", state)
			}
		})
	}
}

// proposeWithToken opens a proposal of a commit that the key of a person's token has signed.
func (c *company) proposeWithToken(name, token string) {
	c.t.Helper()
	ctx := c.t.Context()
	private, err := key.OfToken(token)
	must.Do(c.t, err)
	opts, err := c.d.optionsByName("shop", "propose")
	must.Do(c.t, err)
	opts.Keys, opts.Identity = opts.Keys.With(name, private), name

	must.Do(c.t, c.d.hosting.Use(ctx, "shop", func(r *repo.Repo) error {
		_, err := r.CreateBranch(ctx, "stable", "master")
		must.Do(c.t, err)
		return actAs(ctx, r, opts, func(as *repo.Repo) error {
			repotest.Put(c.t, as, "a", "n", 2)
			_, err := as.Review(ctx, proposal.Request{Kind: proposal.Open, From: "master", Into: "stable"})
			return err
		})
	}))
}

func TestRefusalsAtThePostgresPortAreRecorded(t *testing.T) {
	t.Parallel()
	c := newCompany(t, nil)
	c.grant("shop", "role:readers", directory.Read)
	must.Do(t, c.d.hosting.Use(t.Context(), "shop", func(r *repo.Repo) error {
		_, err := r.SetRule(t.Context(), proposal.RuleRequest{Branch: "master", Approvals: 1})
		return err
	}))

	var want []string
	for _, login := range []struct{ name, team, statement, code, words string }{
		{"stranger", "guests", "SELECT 1", "3D000", "Postgres CONNECT (3D000)"},
		{"reader", "readers", "CREATE TABLE notes (id int PRIMARY KEY)", "25006", "Postgres CREATE TABLE (25006)"},
		{"writer", "finance", "CREATE TABLE notes (id int PRIMARY KEY)", "42501", "Postgres COMMIT (42501)"},
		{"clumsy", "finance", "SELECT nothing", "42703", ""},
	} {
		token := c.hire(login.name, login.team).Token
		config, err := pgconn.ParseConfig(c.d.PostgresURL() + "/shop?sslmode=disable")
		must.Do(t, err)
		config.User, config.Password = login.name, token

		client := &sqlClient{}
		client.conn, client.err = pgconn.ConnectConfig(t.Context(), config)
		client.check(t, login.statement, login.code)
		if client.err == nil {
			must.Do(t, client.conn.Close(t.Context()))
		}
		if login.words != "" {
			want = append(want, "shop: "+login.name+" was refused with the token "+people.TokenID(token)+": "+login.words)
		}
	}
	c.d.postgres.Load().stop() // waits until the statements are reported

	var got []string
	must.Do(t, c.registry.Uses().History(0, func(e people.Entry) error {
		if strings.Contains(e.Words(), "refused") {
			got = append(got, e.Repository+": "+e.Words())
		}
		return nil
	}))
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
