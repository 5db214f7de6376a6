package proposal_test

import (
	"fmt"
	"path"
	"sync/atomic"
	"testing"

	"github.com/go-git/go-billy/v5"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/edit"
	"aergo/ops/proposal"
	"aergo/repo"
	"aergo/repo/ref"
)

// countedFS counts the reads of the files of branches, and of those that track origin.
type countedFS struct {
	billy.Filesystem
	reads *atomic.Int64
}

func (c countedFS) Open(name string) (billy.File, error) {
	if folder := path.Base(path.Dir(name)); folder == "branches" || folder == "origin" {
		c.reads.Add(1)
	}
	return c.Filesystem.Open(name)
}

func (c countedFS) Chroot(name string) (billy.Filesystem, error) {
	inner, err := c.Filesystem.Chroot(name)
	return countedFS{inner, c.reads}, err
}

func TestOpenProposalsDoNotSlowOthers(t *testing.T) {
	t.Parallel()
	const few, factor = 5, 6
	var opening, pushing, listing [2]int64
	for i, n := range [...]int{few, few * factor} {
		w, reads := repotest.NewWorld(t), new(atomic.Int64)
		repotest.Put(t, w.Init("home", "ada"), "bolt", "price", 1)
		home := w.Open("home", "ada", countedFS{w.Paths["home"], reads})
		for j := range n {
			_, err := home.CheckoutNew(t.Context(), ref.Name(fmt.Sprint("p", j)), "master")
			must.Do(t, err)
			repotest.Put(t, home, fmt.Sprint("nut", j), "price", j)
			reads.Store(0)
			_, err = home.Review(t.Context(), proposal.Request{Kind: proposal.Open})
			must.Do(t, err)
			opening[i] = reads.Load()
		}

		reads.Store(0)
		list, err := home.Proposals(t.Context(), proposal.Query{TriesMerges: true})
		listing[i] = reads.Load()
		if err != nil || len(list) != n || list[0].Waits != "" {
			t.Fatalf("%d proposals are listed as %+v: %v", n, list, err)
		}

		repotest.Checkout(t, home, "master")
		clone := w.Clone("home", "clone", "ada")
		repotest.Put(t, clone, "bolt", "price", 2)
		reads.Store(0)
		_, err = clone.Push(t.Context(), repo.PushRequest{})
		must.Do(t, err)
		pushing[i] = reads.Load()
	}

	if opening[0] == 0 || opening[1] != opening[0] {
		t.Errorf("opening one more proposal reads %d branches instead of %d", opening[1], opening[0])
	}
	if listing[1] > factor*listing[0] {
		t.Errorf("listing %d times as many reads %d branches instead of %d", factor, listing[1], listing[0])
	}
	if more := pushing[1] - pushing[0]; more > few*(factor-1) { // the pusher gets one list of all
		t.Errorf("a push beside %d more proposals reads %d more branches", few*(factor-1), more)
	}
}

func TestProposingInACloneReadsEachTrackedBranchOnce(t *testing.T) {
	t.Parallel()
	const few, many = 5, 30
	w, reads := repotest.NewWorld(t), new(atomic.Int64)
	repotest.Put(t, w.Init("home", "ada"), "bolt", "price", 1)
	must.Do(t, w.Clone("home", "clone", "ada").Close())
	clone := w.Open("clone", "ada", countedFS{w.Paths["clone"], reads})

	var costs [many + 1]int64
	for i := range costs {
		_, err := clone.CheckoutNew(t.Context(), ref.Name(fmt.Sprint("p", i)), "master")
		must.Do(t, err)
		repotest.Put(t, clone, fmt.Sprint("nut", i), "price", i)
		reads.Store(0)
		p, err := clone.Review(t.Context(), proposal.Request{Remote: "origin", Kind: proposal.Open})
		costs[i] = reads.Load()
		if err != nil || p.Number != uint64(i+1) || p.Waits != "" {
			t.Fatalf("proposal %d is %+v: %v", i+1, p, err)
		}
	}
	if more := costs[many] - costs[few]; costs[few] == 0 || more > many-few {
		t.Errorf("beside %d more proposals it reads %d more branches than %d", many-few, more, costs[few])
	}
}

// The check of a new head looks at the main branch first, which does not have this commit.
func TestAnyBranchVouchesForTheCommitOfAFormerWriter(t *testing.T) {
	o := newOffice(t)
	opts := o.Options("carol", "home")
	opts.Keys = repotest.Keyring(t, "carol") // without the owner's key, she seals her own commits
	hers := repotest.Open(t, o.Paths["home"], opts)
	repotest.CheckoutNew(t, hers, "side")
	sealed := repotest.Put(t, hers, "nut", "price", 2)
	repotest.Checkout(t, hers, "master")
	o.Change(o.home, directory.Change{Revoke: "carol"})

	canAdopt := func() bool {
		l, err := o.home.Inside().Ledger(t.Context())
		must.Do(t, err)
		b, err := l.Block(t.Context(), sealed)
		must.Do(t, err)
		can, err := edit.CanAdopt(t.Context(), o.home.Inside(), l, b)
		must.Do(t, err)
		return can
	}
	if !canAdopt() {
		t.Error("a commit that a branch has may not be a head")
	}
	_, err := o.home.DeleteBranch(t.Context(), "side", true)
	must.Do(t, err)
	if canAdopt() {
		t.Error("a former writer's commit that no branch has may be a head")
	}
}
