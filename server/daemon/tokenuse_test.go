package daemon

import (
	"context"
	"encoding/hex"
	"net/http"
	"slices"
	"strconv"
	"testing"
	"time"

	"aergo/consensus/directory"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/net/transfer"
	"aergo/net/tunnel"
	"aergo/repo/key"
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
