package repo_test

import (
	"errors"
	"slices"
	"testing"

	"aergo/consensus/directory"
	"aergo/consensus/directorytree"
	"aergo/consensus/lightclient"
	"aergo/internal/test/chains"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/remote"
	"aergo/repo"
	"aergo/repo/object"
)

// newRegistry founds a network in a repository called "registry", whose Directory holds the identity bob and
// the given names.
func newRegistry(w *repotest.World, names ...directory.Name) *repo.Repo {
	w.T.Helper()
	r := w.Init("registry", "ada")
	n := directory.Network{SlotMillis: 1000, ToleranceMillis: 100, Seats: 1, TermRounds: 10, WindowRounds: 2, CertifyEvery: 8}
	changes := []directory.Change{{Found: &directory.NetworkSpec{Network: n, Anchor: object.Hash{1}, Tokens: 100}}, repotest.Added("bob")}
	for _, n := range names {
		changes = append(changes, directory.Change{Name: &n})
	}
	w.Change(r, changes...)
	return r
}

func resolve(w *repotest.World, network, name string) (repo.NameResolution, error) {
	return repo.ResolveName(w.T.Context(), w.Folder(), w.Options("mallory"), network, name)
}

// certify makes the network's only delegate certify a tree of r's refs, with service as its Directory block.
func certify(w *repotest.World, r *repo.Repo, service object.Hash) {
	w.T.Helper()
	refs, err := r.Offer(w.T.Context())
	must.Do(w.T, err)
	c := chains.New(refs.Lineage, repotest.Key("ada"))
	f := c.Add(directorytree.NewTree(service, refs.Head.Branch, refs.Branches, refs.Tags))
	must.Do(w.T, w.Paths["registry"].MkdirAll("network", 0o777))
	must.Do(w.T, r.SetFinality(w.T.Context(), f, c.Blocks))
}

func lineageOf(t *testing.T, r *repo.Repo) object.Hash {
	t.Helper()
	info, err := r.Directory(t.Context())
	must.Do(t, err)
	return info.Lineage
}

// A repository that is cloned by its name in a network is fetched from its own address, and the clone does
// not depend on the network afterwards.
func TestClonesByName(t *testing.T) {
	w := repotest.NewWorld(t)
	stock := w.Init("stock", "ada")
	repotest.Put(t, stock, "a", "n", 1)
	lineage, err := repo.LineageAt(t.Context(), w.Options("ada"), "gone", "stock")
	must.Do(t, err)
	if lineage != lineageOf(t, stock) {
		t.Fatalf("the lineage is %s", lineage)
	}
	newRegistry(w, directory.Name{Identity: "bob", Name: "stock", Lineage: lineage, Addresses: []string{"gone", "registry", "stock"}})
	got, err := resolve(w, "registry", "bob/stock")
	must.Do(t, err)
	if got.Lineage != lineage || !slices.Equal(got.Addresses, []string{"gone", "registry", "stock"}) || got.Certified {
		t.Fatalf("resolved is %+v", got)
	}
	fs := w.Folder()
	mine, cloned, err := repo.Clone(t.Context(), fs, w.Options("mallory"), repo.CloneRequest{Named: &got.Name})
	must.Do(t, err)
	defer mine.Close()
	remotes, err := mine.Remotes(t.Context())
	must.Do(t, err)
	if cloned.From != "stock" || len(remotes) != 1 || remotes[0].URL != "stock" || lineageOf(t, mine) != lineage {
		t.Errorf("cloned is %+v, of %+v", cloned, remotes)
	}
	delete(w.Paths, "registry")
	repotest.Put(t, stock, "a", "n", 2)
	if _, err := mine.Pull(t.Context(), repo.PullRequest{}); err != nil {
		t.Errorf("without the network: %v", err)
	}
}

func TestNamesThatLeadNowhere(t *testing.T) {
	w := repotest.NewWorld(t)
	stock := w.Init("stock", "ada")
	plain := w.Init("plain", "ada")
	r := newRegistry(w,
		directory.Name{Identity: "bob", Name: "gone", Addresses: []string{"gone"}},
		directory.Name{Identity: "bob", Name: "moved", Lineage: lineageOf(t, stock), Addresses: []string{"gone", "plain"}},
	)
	var unknown *repo.UnknownNameError
	if _, err := resolve(w, "registry", "bob/stock"); !errors.Is(err, remote.ErrNoName) ||
		!errors.As(err, &unknown) || !slices.Equal(unknown.Known, []string{"bob/gone", "bob/moved"}) {
		t.Errorf("an unknown name: %v", err)
	}
	if _, err := resolve(w, "plain", "bob/stock"); !errors.Is(err, directory.ErrNoNetwork) {
		t.Errorf("no network: %v", err)
	}
	if _, err := resolve(w, "nowhere", "bob/stock"); !errors.Is(err, repo.ErrNoRemote) {
		t.Errorf("nothing there: %v", err)
	}
	for name, want := range map[string]error{"bob/gone": repo.ErrNoAnswer, "bob/moved": remote.ErrOtherLineage} {
		got, err := resolve(w, "registry", name)
		must.Do(t, err)
		fs := w.Folder()
		if _, _, err := repo.Clone(t.Context(), fs, w.Options("mallory"), repo.CloneRequest{Named: &got.Name}); !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", name, err, want)
		}
		if left, err := fs.ReadDir(""); err != nil || len(left) > 0 {
			t.Errorf("%s: %d files are left, %v", name, len(left), err)
		}
	}
	if _, err := repo.LineageAt(t.Context(), w.Options("ada"), "stock", "plain"); !errors.Is(err, remote.ErrOtherLineage) {
		t.Errorf("two repositories by one name: %v", err)
	}
	if _, err := repo.LineageAt(t.Context(), w.Options("ada"), "gone"); !errors.Is(err, repo.ErrNoAnswer) {
		t.Errorf("nobody is there: %v", err)
	}
	if lineageOf(t, r) == lineageOf(t, plain) {
		t.Error("two repositories have one lineage")
	}
}

// A name is certified if it is in the Directory block that the delegates have certified. The Directory that
// the server presents must descend from that block.
func TestNamesAreVerifiedAgainstCertifiedDirectory(t *testing.T) {
	for name, test := range map[string]struct {
		service   func(info repo.DirectoryInfo) object.Hash
		certified bool
		err       error
	}{
		"all of it":         {func(i repo.DirectoryInfo) object.Hash { return i.Block }, true, nil},
		"what was before":   {func(i repo.DirectoryInfo) object.Hash { return i.Genesis }, false, nil},
		"another Directory": {func(repo.DirectoryInfo) object.Hash { return object.Hash{1} }, false, lightclient.ErrSplit},
	} {
		t.Run(name, func(t *testing.T) {
			w := repotest.NewWorld(t)
			r := newRegistry(w, directory.Name{Identity: "bob", Name: "stock", Addresses: []string{"stock"}})
			info, err := r.Directory(t.Context())
			must.Do(t, err)
			certify(w, r, test.service(info))
			got, err := resolve(w, "registry", "bob/stock")
			if !errors.Is(err, test.err) || got.Certified != test.certified {
				t.Errorf("%+v, %v", got, err)
			}
		})
	}
	w := repotest.NewWorld(t)
	r := newRegistry(w, directory.Name{Identity: "bob", Name: "stock", Addresses: []string{"stock"}})
	refs, err := r.Offer(t.Context())
	must.Do(t, err)
	c := chains.New(refs.Lineage, repotest.Key("mallory"))
	f := c.Add(directorytree.NewTree(refs.Directory, refs.Head.Branch, refs.Branches, refs.Tags))
	must.Do(t, r.SetFinality(t.Context(), f, c.Blocks))
	if _, err := resolve(w, "registry", "bob/stock"); !errors.Is(err, lightclient.ErrUnproven) {
		t.Errorf("certified by somebody else: %v", err)
	}
}
