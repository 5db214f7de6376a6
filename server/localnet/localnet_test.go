package localnet

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/net/rpc"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/local"
)

func program() Program {
	return Program{
		Name: "test", User: func(u local.User) local.User { return u },
		Caller: func(c rpc.Caller, path string, tell rpc.Notes) repo.Options {
			return local.UserOf(c, tell).Options(path)
		},
	}
}

func request(nodes int) Request {
	settings := directory.Network{Engine: directory.Instant, SlotMillis: 100, Seats: nodes, TermRounds: 1, WindowRounds: 1, CertifyEvery: 1}
	return Request{Nodes: nodes, Network: settings, Tokens: 100, Owner: "ada", OwnerKey: key.FromSeed([key.SeedSize]byte{1})}
}

func read(t *testing.T, dir string) []*Node {
	t.Helper()
	nodes, err := Read(dir)
	must.Do(t, err)
	return nodes
}

func TestEveryNodeHasTheRepositoryAndKnowsTheOthers(t *testing.T) {
	ctx, dir := t.Context(), filepath.Join(t.TempDir(), "new")
	must.Do(t, Make(ctx, program(), dir, request(2)))
	must.Do(t, Make(ctx, program(), dir, request(3))) // keeps the existing network

	nodes := read(t, dir)
	if len(nodes) != 2 || nodes[0].listen == nodes[1].listen {
		t.Fatalf("%+v", nodes)
	}
	for _, n := range nodes {
		r, err := local.Open(ctx, n.Path(), n.User(program()))
		must.Do(t, err)
		d, err := r.Directory(ctx)
		must.Do(t, errors.Join(err, r.Close()))

		for _, other := range nodes {
			isThere := func(i directory.Identity) bool {
				return i.Name == other.Name && slices.Contains(i.Addresses, other.Address())
			}
			if !slices.ContainsFunc(d.Identities, isThere) || !strings.HasPrefix(other.listen, "127.0.0.1:") {
				t.Errorf("%s does not know %s at %s", n.Name, other.Name, other.Address())
			}
		}
		if len(d.Candidates) != 2 || !slices.Contains(d.Grants, directory.Grant{Subject: "ada", Pattern: "*", May: directory.Admin}) {
			t.Errorf("%s: %+v, %+v", n.Name, d.Candidates, d.Grants)
		}
	}
}

func TestMakeIsAllOrNothing(t *testing.T) {
	dir, bad := t.TempDir(), request(1)
	must.Do(t, os.MkdirAll(filepath.Join(dir, newNodesFolder, "d1"), 0o777)) // left by a killed attempt
	bad.Network.Seats = 0
	err := Make(t.Context(), program(), dir, bad)
	if left, _ := os.ReadDir(dir); !errors.Is(err, directory.ErrBadChange) || len(left) > 0 {
		t.Errorf("%v, and it leaves %v", err, left)
	}

	must.Do(t, os.WriteFile(filepath.Join(dir, "notes"), nil, 0o666))
	err = Make(t.Context(), program(), dir, request(1))
	if left, _ := os.ReadDir(dir); !errors.Is(err, ErrNotEmpty) || len(left) != 1 {
		t.Errorf("beside another file: %v, and it leaves %v", err, left)
	}
}

func TestNodesGoByTheirSettings(t *testing.T) {
	dir := t.TempDir()
	must.Do(t, Make(t.Context(), program(), dir, request(1)))
	nodes := read(t, dir)
	set := func(text string) {
		must.Do(t, os.WriteFile(filepath.Join(nodes[0].home(), settingsFile), []byte(text), 0o600))
	}

	for _, text := range []string{"listen = []", "listen = 7", "listen"} {
		set(text)
		if _, err := Read(dir); err == nil {
			t.Errorf("%q is taken", text)
		}
	}

	set(`listen = ["127.0.0.1:0"]`) // another test may have taken the node's port
	must.Do(t, Stop(t.Context(), nodes))
	must.Do(t, errors.Join(Start(t.Context(), program(), nodes), Stop(context.Background(), nodes)))
	if log, err := os.ReadFile(nodes[0].Log()); err != nil || len(log) == 0 {
		t.Errorf("the log is empty: %v", err)
	}
}
