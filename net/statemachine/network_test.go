package statemachine_test

import (
	"errors"
	"testing"

	"aergo/consensus/directory"
	"aergo/consensus/hashchain"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
)

// founding returns the change that founds a network. Its anchor is made up: the default anchor costs a
// million hashes, and only a consensus engine would notice the difference.
func founding(n directory.Network, tokens uint64) directory.Change {
	return directory.Change{Found: &directory.NetworkSpec{Network: n, Anchor: object.Hash{0xa}, Tokens: tokens}}
}

// foundNetwork founds a network from a new repository of ada's, with bob as a server and mallory as a client.
// It returns the repository in a sandbox.
func foundNetwork(w *repotest.World) *repo.Repo {
	w.T.Helper()
	r := w.Init("origin", "ada")
	n := directory.Network{SlotMillis: 1000, ToleranceMillis: 100, Seats: 3, TermRounds: 10, WindowRounds: 2, CertifyEvery: 8}
	w.Change(r, directory.Change{Found: &directory.NetworkSpec{Network: n, Tokens: 100}})
	if _, err := r.ChangeDirectory(w.T.Context(),
		repo.DirectoryChange{Changes: []directory.Change{repotest.Granted("ada", "*", directory.Admin)}}); !errors.Is(err, repo.ErrDelegated) {
		w.T.Errorf("the owner changes the Directory alone: %v", err)
	}
	r = sandboxRepo(w, r)
	bob := repotest.Added("bob")
	bob.Add.Kind = directory.Server
	w.Change(r, bob, repotest.Added("mallory"), repotest.Granted("bob", "*", directory.Read), repotest.Granted("mallory", "*", directory.Read))
	return r
}

// sandboxRepo returns a network's repository in a sandbox, where it can be changed as during a delegate's
// turn.
func sandboxRepo(w *repotest.World, r *repo.Repo) *repo.Repo {
	w.T.Helper()
	tree, err := machine(r).Tree(w.T.Context())
	must.Do(w.T, err)
	sandbox, err := machine(r).Sandbox(w.T.Context(), tree)
	must.Do(w.T, err)
	return sandbox.Repo()
}

// This test follows a network's Directory through its life: the founding, the allotment of tokens, a
// candidate that registers and resigns, and users who stake, vote and register names.
func TestNetworkDirectoryRecordsCandidatesVotesAndNames(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	r := foundNetwork(w)
	as := func(who string, changes ...directory.Change) error {
		_, err := r.ChangeDirectory(t.Context(), repo.DirectoryChange{Changes: changes, As: who})
		return err
	}
	info, err := r.Directory(t.Context())
	must.Do(t, err)
	if info.Network == nil || info.Network.Founded != 1 || info.Owner.Name != "ada" || len(info.Candidates) != 1 ||
		info.Votes[0] != (directory.Vote{Name: "ada", Stake: 100, For: "ada"}) {
		t.Fatalf("founded is %+v", info)
	}
	w.Change(r, directory.Change{Allot: &directory.Allotment{Name: "bob", Amount: 50}},
		directory.Change{Allot: &directory.Allotment{Name: "mallory", Amount: 5}})
	must.Do(t, as("bob", directory.Change{Candidate: &directory.Candidate{}}))
	must.Do(t, as("mallory", directory.Change{Vote: &directory.Vote{Stake: 5, For: "bob"}}))
	must.Do(t, as("mallory", directory.Change{Name: &directory.Name{Name: "stock", Addresses: []string{"host:1"}}}))
	if err := as("bob", directory.Change{Candidate: &directory.Candidate{}}); !errors.Is(err, repo.ErrNothing) {
		t.Errorf("a candidate stands again: %v", err)
	}
	must.Do(t, as("bob", directory.Change{Candidate: &directory.Candidate{Resigned: true}}))
	info, err = r.Directory(t.Context())
	must.Do(t, err)
	anchor := hashchain.AnchorOf(repotest.Key("bob"), info.Lineage, 0)
	if len(info.Candidates) != 2 || info.Candidates[1] != (directory.Candidate{Name: "bob", Anchor: anchor, Resigned: true}) {
		t.Errorf("the candidates are %+v", info.Candidates)
	}
	if len(info.Names) != 1 || info.Names[0].Identity != "mallory" || len(info.Votes) != 2 || len(info.Tokens) != 3 {
		t.Errorf("the Directory is %+v", info)
	}
	for name, c := range map[string]directory.Change{
		"another's vote": {Vote: &directory.Vote{Name: "bob", For: "ada"}}, "tokens": {Allot: &directory.Allotment{Name: "mallory", Amount: 500}},
		"a grant": repotest.Granted("mallory", "*", directory.Admin),
	} {
		if err := as("mallory", c); !errors.Is(err, repo.ErrNotPermitted) {
			t.Errorf("mallory writes %s: %v", name, err)
		}
	}
	// Reducing an identity's tokens also reduces its stake.
	w.Change(r, directory.Change{Allot: &directory.Allotment{Name: "mallory", Amount: 2}})
	if info, err = r.Directory(t.Context()); err != nil || info.Votes[1] != (directory.Vote{Name: "mallory", Stake: 2, For: "bob"}) {
		t.Errorf("the votes are %+v, %v", info.Votes, err)
	}
	if v, err := r.Verify(t.Context(), repo.VerifyRequest{All: true}); err != nil {
		t.Errorf("verified %+v, %v", v, err)
	}
}

// Commits made before a network was founded must still verify afterwards, also in clones.
func TestHistoryFromBeforeTheNetwork(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	r := w.Init("origin", "ada")
	repotest.Apply(t, r, `{"op":"put","table":"t","key":"a","fields":{"n":1}}`)
	repotest.Commit(t, r, "alone")
	other := w.Clone("origin", "other", "ada")
	repotest.Apply(t, other, `{"op":"put","table":"t","key":"b","fields":{"n":1}}`)
	repotest.Commit(t, other, "alone, elsewhere")
	if _, err := other.Push(t.Context(), repo.PushRequest{}); err != nil {
		t.Fatal(err)
	}
	n := directory.Network{SlotMillis: 1000, Seats: 1, TermRounds: 1, WindowRounds: 1, CertifyEvery: 1}
	w.Change(r, repotest.Added("ada")) // as a client
	w.Change(r, founding(n, 1))
	r = sandboxRepo(w, r)
	repotest.Apply(t, r, `{"op":"put","table":"t","key":"c","fields":{"n":1}}`)
	repotest.Commit(t, r, "in the network")
	clone := w.Clone("origin", "clone", "bob")
	repotest.Apply(t, clone, `{"op":"put","table":"t","key":"d","fields":{"n":1}}`)
	repotest.Commit(t, clone, "offline")
	for _, r := range []*repo.Repo{r, clone} {
		if v, err := r.Verify(t.Context(), repo.VerifyRequest{All: true}); err != nil || v.Foreign != 0 {
			t.Errorf("verified %+v, %v", v, err)
		}
	}
}

func TestChangesThatNeedANetwork(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	r := w.Init("origin", "ada")
	for _, c := range []directory.Change{
		{Allot: &directory.Allotment{Name: "ada", Amount: 1}}, {Candidate: &directory.Candidate{}}, {Vote: &directory.Vote{For: "ada"}},
		{Name: &directory.Name{Name: "x", Lineage: object.Hash{1}, Addresses: []string{"host:1"}}},
	} {
		for _, who := range []string{"ada", "mallory"} {
			if _, err := r.ChangeDirectory(t.Context(), repo.DirectoryChange{Changes: []directory.Change{c}, As: who}); !errors.Is(err,
				directory.ErrNoNetwork) {
				t.Errorf("%s in a repository alone: %v", who, err)
			}
		}
	}
}
