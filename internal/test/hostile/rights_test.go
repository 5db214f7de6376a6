package hostile

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"aergo/consensus/directory"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/net/transfer"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/server/daemon"
)

// keyState is the state of a guest's key in the Directory.
type keyState string

func keyStates() []keyState {
	return []keyState{"unknown", "current", "rotated", "revoked", "expired", "early"}
}

// grantKind says how a permission was granted: by name, by role, to anyone, or by ownership.
type grantKind string

// guests serves the repositories of a world to peers that are identified by their keys, and enforces each
// repository's Directory.
type guests struct {
	*world
	keys map[string]key.Public
}

// Allow implements transfer.Host.
func (g guests) Allow(ctx context.Context, peer, name string, verb transfer.Action, to ref.Name) error {
	r := g.repos[name]
	if r == nil {
		return fmt.Errorf("%w: there is no such repository", transfer.ErrDenied)
	}
	return daemon.Rights{}.Allow(ctx, r, daemon.Request{Who: g.keys[peer], Repository: name, Action: verb, Branch: to})
}

// Repository implements transfer.Host.
func (g guests) Repository(ctx context.Context, peer, name string) (transfer.Repository, error) {
	if r := g.repos[name]; r != nil {
		return submittable{repo.AsRemote(r), r}, nil
	}
	return g.world.Repository(ctx, peer, name)
}

// submittable is a repository that takes submissions.
type submittable struct {
	repo.Remote
	repo.Submitter
}

// guest is a peer with a permission, granted in a certain way, and a key in a certain state.
type guest struct {
	name  string
	may   directory.Permission
	how   grantKind
	state keyState
}

// effectivePermission returns the permission that the guest has, given the state of its key.
func (g guest) effectivePermission() directory.Permission {
	switch {
	case g.how == "owner", g.state == "current", g.how == "anyone" && g.state != "revoked":
		return g.may
	}
	return directory.None
}

// TestPeersCanDoOnlyWhatTheirRightsAllow tries every operation for every combination of permission, kind of
// grant and key state. A peer that may not read must get the same response as for a repository that does not
// exist.
func TestPeersCanDoOnlyWhatTheirRightsAllow(t *testing.T) {
	w := newWorld(t)
	g := guests{w, map[string]key.Public{}}
	var err error
	w.server, err = transfer.NewServer(transfer.ServerOptions{Host: g, Spool: w.spool})
	must.Do(t, err)
	tried := 0
	for _, how := range []grantKind{"name", "role", "anyone"} {
		for _, may := range []directory.Permission{directory.None, directory.Read, directory.Propose, directory.Write, directory.Admin} {
			if how == "anyone" && (may == directory.Propose || may == directory.Admin) {
				continue // these permissions cannot be granted to anyone
			}
			name := fmt.Sprintf("%s-%s", how, may)
			r := w.init(name, "ada")
			head := apply(t, r, repotest.PutLine("a", 1))
			for _, state := range keyStates() {
				who := guest{fmt.Sprintf("%s-%s", state, name), may, how, state}
				g.enlist(t, r, who)
				tried += g.checkRights(t, r, name, head, who)
			}
			g.keys["ada"] = repotest.Key("ada").Public()
			tried += g.checkRights(t, r, name, head, guest{"ada", directory.Admin, "owner", "current"})
		}
	}
	t.Logf("%d things were tried", tried)
	if tried < 450 {
		t.Errorf("only %d things were tried", tried)
	}
}

// enlist creates the guest's key, and records its identity, grant and key state in the Directory.
func (g guests) enlist(t *testing.T, r *repo.Repo, who guest) {
	t.Helper()
	must.Do(t, g.Opts.Keys.Add(t.Context(), who.name, repotest.Key(who.name)))
	g.keys[who.name] = repotest.Key(who.name).Public()
	identity := &directory.Identity{Name: who.name, Kind: directory.Client, Key: g.keys[who.name], Roles: []string{"staff"}}
	switch who.state {
	case "expired":
		identity.Until = 1
	case "early":
		identity.Since = 1 << 50
	}
	var changes []directory.Change
	if who.state != "unknown" {
		changes = append(changes, directory.Change{Add: identity})
	}
	subject := map[grantKind]string{"name": who.name, "role": directory.RolePrefix + "staff", "anyone": directory.Anyone}[who.how]
	if who.may != directory.None && (who.how != "name" || who.state != "unknown") {
		changes = append(changes, directory.Change{Grant: &directory.Grant{Subject: subject, Pattern: "*", May: who.may}})
	}
	switch who.state {
	case "rotated":
		changes = append(changes, directory.Change{Rotate: &directory.Rotation{Name: who.name, Key: repotest.Key(who.name + "-next").Public()}})
	case "revoked":
		changes = append(changes, directory.Change{Revoke: who.name})
	}
	for _, c := range changes {
		if _, err := r.ChangeDirectory(t.Context(), repo.DirectoryChange{Changes: []directory.Change{c}}); err != nil &&
			!errors.Is(err, repo.ErrNothing) {
			t.Fatal(err)
		}
	}
}

// dial returns a dialer that connects to the server as the peer who. between wraps the client's end of the
// stream.
func (g guests) dial(who string, between func(transfer.Stream) transfer.Stream) transfer.Dialer {
	return func(ctx context.Context) (transfer.Stream, error) {
		here, there := net.Pipe()
		g.serving.Go(func() { _ = g.server.Serve(context.WithoutCancel(ctx), there, who) })
		return between(here), nil
	}
}

func unwrappedStream(s transfer.Stream) transfer.Stream { return s }

// streamRecorder records the bytes that are read from a stream.
type streamRecorder struct {
	transfer.Stream
	got *bytes.Buffer
}

func (r streamRecorder) Read(b []byte) (int, error) {
	n, err := r.Stream.Read(b)
	r.got.Write(b[:n])
	return n, err
}

// responseBytes returns the server's raw response to a peer that must not learn whether the repository
// exists.
func (g guests) responseBytes(t *testing.T, who, name string) string {
	t.Helper()
	var got bytes.Buffer
	c, err := transfer.Open(t.Context(), g.dial(who, func(s transfer.Stream) transfer.Stream { return streamRecorder{s, &got} }), name,
		transfer.ClientOptions{Spool: faultfs.New(), Attempts: -1, Wait: noWait})
	if err == nil {
		must.Do(t, c.Close())
		t.Errorf("%s is let in to %s", who, name)
	}
	if !errors.Is(err, repo.ErrNoRepository) || errors.Is(err, transfer.ErrDenied) {
		t.Errorf("%s hears of %s: %v", who, name, err)
	}
	return got.String()
}

func noWait(ctx context.Context, _ time.Duration) error { return ctx.Err() }

// checkRights tries every operation as the guest, and checks that exactly the permitted ones succeed. It
// returns the number of operations tried.
func (g guests) checkRights(t *testing.T, r *repo.Repo, name string, head object.Hash, who guest) int {
	t.Helper()
	permission := who.effectivePermission()
	check := func(what string, isAllowed bool, err error, want ...error) {
		t.Helper()
		if isAllowed && err != nil {
			t.Errorf("%s in %s: %s: %v", who.name, name, what, err)
		}
		refused := false
		for _, w := range want {
			refused = refused || errors.Is(err, w)
		}
		if !isAllowed && !refused {
			t.Errorf("%s in %s: %s, which it may not: %v", who.name, name, what, err)
		}
	}
	_, err := r.ChangeDirectory(t.Context(), repo.DirectoryChange{As: who.name, Changes: []directory.Change{
		{Grant: &directory.Grant{Subject: "role:" + who.name, Pattern: "x*", May: directory.Propose}},
	}})
	check("change the Directory", permission >= directory.Admin, err, repo.ErrNotPermitted)
	_, err = r.Submit(t.Context(), g.submission(t, r, name, who))
	check("submit", permission >= directory.Write, err, repo.ErrNotPermitted)
	if permission < directory.Read {
		nothing := strings.Repeat("x", len(name)) // same length, so that sizes reveal nothing
		got, want := g.responseBytes(t, who.name, name), g.responseBytes(t, who.name, nothing)
		if strings.ReplaceAll(got, name, nothing) != want || !strings.Contains(got, name) {
			t.Errorf("%s hears %q, and %q where there is nothing", who.name, got, want)
		}
		return 3
	}
	c, err := transfer.Open(t.Context(), g.dial(who.name, unwrappedStream), name,
		transfer.ClientOptions{Spool: faultfs.New(), Attempts: -1, Wait: noWait})
	must.Do(t, err)
	_, err = c.Refs(t.Context())
	check("list", true, err)
	_, err = c.Objects().Get(t.Context(), head)
	check("fetch", true, err)
	must.Do(t, c.Close())
	g.serving.Wait()
	holder := who.how == "owner" || who.state == "current"
	for _, push := range []struct {
		to ref.Name
		ok bool
	}{
		{"master", permission >= directory.Write},
		{ref.Name(who.name), permission >= directory.Write || permission == directory.Propose && holder},
		{ref.Name(who.name + "+fix"), permission >= directory.Write || permission == directory.Propose && holder},
		{ref.Name(who.name + "x"), permission >= directory.Write},
		{"other+fix", permission >= directory.Write},
	} {
		c, err := transfer.Open(t.Context(), g.dial(who.name, unwrappedStream), name,
			transfer.ClientOptions{Spool: faultfs.New(), Attempts: -1, Wait: noWait})
		must.Do(t, err)
		_, err = c.Merge(t.Context(), repo.AsRemote(r).Objects(), repo.RemoteMerge{Branch: push.to, Head: head})
		check("push to "+string(push.to), push.ok, err, transfer.ErrDenied)
		must.Do(t, c.Close())
		g.serving.Wait()
	}
	return 9
}

// submission returns a batch for master, signed by the guest.
func (g guests) submission(t *testing.T, r *repo.Repo, name string, who guest) repo.Submission {
	t.Helper()
	f := newForger(g.world, name)
	batch := f.batch(repotest.Signer(who.name), f.head, nil, set("by "+who.name, 1))
	out := repo.Submission{Branch: "master", Batch: batch.Encode()}
	seal, err := f.mem.Seal(t.Context(), batch.ID)
	must.Do(t, err)
	out.Seal = seal
	for _, chunk := range batch.Chunks {
		data, err := f.mem.Get(t.Context(), chunk.Hash)
		must.Do(t, err)
		out.Chunks = append(out.Chunks, data)
	}
	return out
}
