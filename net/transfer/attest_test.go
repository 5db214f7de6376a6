package transfer

import (
	"testing"

	"aergo/consensus/directorytree"
	"aergo/consensus/lightclient"
	"aergo/internal/test/chains"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/finality"
	"aergo/ops/remote"
	"aergo/repo"
)

// finalize makes the current refs of a repository final.
func finalize(t *testing.T, r *repo.Repo, c *chains.Chain) *lightclient.Finality {
	t.Helper()
	refs, err := r.Offer(t.Context())
	must.Do(t, err)
	f := c.Add(directorytree.NewTree(refs.Directory, refs.Head.Branch, refs.Branches, refs.Tags))
	must.Do(t, r.SetFinality(t.Context(), f, c.Blocks))
	return f
}

func newChain(t *testing.T, w *world, r *repo.Repo) *chains.Chain {
	t.Helper()
	info, err := r.Directory(t.Context())
	must.Do(t, err)
	return chains.New(info.Lineage, repotest.Key("ada"))
}

// remoteAttest requests a remote's finality proof, first in full and then with a proof that it extends an
// earlier height.
func remoteAttest(t *testing.T, w *world, y transport) {
	up := w.init("up", "ada")
	repotest.Put(t, up, "a", "n", 1)
	r, err := w.remote(y, "up")
	must.Do(t, err)
	defer r.Close()
	from := r.(repo.Attester)
	got, err := from.Attest(t.Context(), repo.AttestRequest{})
	must.Do(t, err)
	if got.Finality != nil {
		t.Errorf("nobody vouches, and there is height %d", got.Finality.Height())
	}
	c := newChain(t, w, up)
	old := finalize(t, up, c)
	c.Idle()
	repotest.Put(t, up, "a", "n", 2)
	now := finalize(t, up, c)
	got, err = from.Attest(t.Context(), repo.AttestRequest{Size: old.Height()})
	must.Do(t, err)
	if got.Finality.ID() != now.ID() || got.Finality.Tree.Hash() != now.Tree.Hash() {
		t.Errorf("height %d, want %d", got.Finality.Height(), now.Height())
	}
	must.Do(t, lightclient.Compare(old.Log(), now.Log(), got.Then))
}

func TestClonesOverTheWireKnowTheirNetwork(t *testing.T) {
	w := newWorld(t)
	up := w.init("up", "ada")
	c := newChain(t, w, up)
	repotest.Put(t, up, "a", "n", 1)
	finalize(t, up, c)
	down := w.clone("up", "bob")
	repotest.Put(t, up, "a", "n", 2)
	want := finalize(t, up, c)
	_, err := down.Fetch(t.Context(), "", "")
	must.Do(t, err)
	got, err := finality.Read(down.Inside().FS, remote.AttestedFile(repo.DefaultRemote))
	must.Do(t, err)
	if got.ID() != want.ID() {
		t.Errorf("height %d, want %d", got.Height(), want.Height())
	}
}
