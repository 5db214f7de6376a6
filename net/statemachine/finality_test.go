package statemachine_test

import (
	"errors"
	"slices"
	"syscall"
	"testing"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/util"

	"aergo/consensus/directorytree"
	"aergo/consensus/lightclient"
	"aergo/internal/test/chains"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/finality"
	"aergo/ops/remote"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/table"
	"aergo/table/value"
)

// networkRepo is a repository that appears to its clones to be run by delegates. Its owner has founded the
// network alone, and other delegates have then taken over.
type networkRepo struct {
	*repotest.World
	*repo.Repo
	path  string
	chain *chains.Chain
	sent  int // number of final blocks passed to SetFinality so far
}

func newNetworkRepo(w *repotest.World, path string) *networkRepo {
	r := w.Init(path, "ada")
	info, err := r.Directory(w.T.Context())
	must.Do(w.T, err)
	n := &networkRepo{World: w, Repo: r, path: path}
	n.chain = chains.New(info.Lineage, repotest.Key("ada"))
	n.finalize(key.FromSeed([32]byte{1}), key.FromSeed([32]byte{2}), key.FromSeed([32]byte{3}), key.FromSeed([32]byte{4}))
	return n
}

// folder returns the repository's file system.
func (n *networkRepo) folder() billy.Filesystem { return n.Paths[n.path] }

// tree returns the tree of the repository's current refs.
func (n *networkRepo) tree() *directorytree.Tree {
	n.T.Helper()
	refs, err := n.Offer(n.T.Context())
	must.Do(n.T, err)
	return directorytree.NewTree(refs.Directory, refs.Head.Branch, refs.Branches, refs.Tags)
}

// finalize makes the repository's current refs final. If next is given, these keys become the new delegates.
func (n *networkRepo) finalize(next ...key.Private) *lightclient.Finality {
	n.T.Helper()
	f := n.chain.Add(n.tree(), next...)
	must.Do(n.T, n.SetFinality(n.T.Context(), f, n.chain.Blocks[n.sent:]))
	n.sent = len(n.chain.Blocks)
	n.chain.Idle()
	return f
}

func TestFinalityIsKept(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorldOnDisk(t)
	n := newNetworkRepo(w, "up")
	fs := w.Paths["up"]
	repotest.Put(t, n.Repo, "a", "n", 1)
	last := n.finalize()
	check := func(want *lightclient.Finality, blocks int) {
		t.Helper()
		got, err := n.Finality(t.Context())
		must.Do(t, err)
		ids, err := finality.Blocks(t.Context(), n.Inside())
		must.Do(t, err)
		if got.ID() != want.ID() || len(ids) != blocks || ids[want.Height()-1] != want.ID() {
			t.Fatalf("height %d and %d blocks, want %d and %d", got.Height(), len(ids), want.Height(), blocks)
		}
	}
	check(last, 3)

	// Simulate a crash that tears the end of the file. The next call rewrites the missing blocks, and may
	// repeat blocks that are already stored.
	data, err := util.ReadFile(fs, "network/blocks")
	must.Do(t, err)
	must.Do(t, util.WriteFile(fs, "network/blocks", data[:len(data)-5], 0o644))
	next := n.chain.Add(n.tree())
	must.Do(t, n.SetFinality(t.Context(), next, n.chain.Blocks[1:]))
	check(next, 5)
	must.Do(t, n.SetFinality(t.Context(), next, n.chain.Blocks[4:]))
	check(next, 5)

	if err := n.SetFinality(t.Context(), last, n.chain.Blocks[:3]); !errors.Is(err, lightclient.ErrRolledBack) {
		t.Errorf("an older one: %v", err)
	}
	fork := n.chain.Fork()
	other := fork.Add(n.tree())
	fork.Blocks[3][0] ^= 1
	if err := n.SetFinality(t.Context(), other, fork.Blocks[3:]); !errors.Is(err, lightclient.ErrSplit) {
		t.Errorf("another history: %v", err)
	}
	if report, err := n.Fsck(t.Context()); err != nil || len(report.Problems) > 0 {
		t.Errorf("%+v, %v", report.Problems, err)
	}
	n.chain.Idle()
	n.chain.Idle()
	if later := n.chain.Add(n.tree()); n.SetFinality(t.Context(), later, n.chain.Blocks[len(n.chain.Blocks)-1:]) == nil {
		t.Errorf("a gap is taken")
	}
	check(next, 5)
	must.Do(t, util.WriteFile(fs, "network/blocks", data[:64], 0o644))
	must.Do(t, util.WriteFile(fs, "finality/x", []byte("x"), 0o644))
	must.Do(t, n.AddRemote(t.Context(), "y", "y"))
	must.Do(t, util.WriteFile(fs, "finality/y", []byte("y"), 0o644))
	if report, err := n.Fsck(t.Context()); err != nil || len(report.Problems) != 2 {
		t.Errorf("damaged: %+v, %v", report.Problems, err)
	}
}

// A finality proof grows with every change of delegates. A proof that is too large to be read back is
// refused, and the previous proof is kept.
func TestFinalityHasALimit(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	w := repotest.NewWorld(t)
	w.Opts.Limits = repo.Limits{FinalityBytes: 10000}
	n := newNetworkRepo(w, "up")
	for changes := byte(0); ; changes++ {
		before, err := n.Finality(ctx)
		must.Do(t, err)
		repotest.Put(t, n.Repo, "a", "n", int(changes))
		next := n.chain.Add(n.tree(), key.FromSeed([32]byte{changes, 1}))
		err = n.SetFinality(ctx, next, n.chain.Blocks[n.sent:])
		n.sent = len(n.chain.Blocks)
		if err == nil && len(next.Encode()) <= 10000 {
			continue
		}
		after, afterErr := n.Finality(ctx)
		if !errors.Is(err, repo.ErrTooLarge) || afterErr != nil || after.ID() != before.ID() {
			t.Errorf("with %d changes of delegates: %v; then %v", changes, err, afterErr)
		}
		ids, err := finality.Blocks(ctx, n.Inside())
		must.Do(t, err)
		some, err := finality.BlocksFrom(ctx, n.Inside(), 2, 3)
		must.Do(t, err)
		if uint64(len(ids)) != before.Height() || !slices.Equal(some, ids[1:4]) {
			t.Errorf("%d final blocks are known, and %d from the second on", len(ids), len(some))
		}
		return
	}
}

// TestFinalityOutlivesFaults fails each write of SetFinality in turn, and then continues from the stored
// state, as a restarted node does.
func TestFinalityOutlivesFaults(t *testing.T) {
	t.Parallel()
	for n, done := 0, false; !done; n++ {
		w := repotest.NewWorld(t)
		up := newNetworkRepo(w, "up")
		disk := w.Paths["up"].(*faultfs.FS)
		up.chain.Idle()
		f := up.chain.Add(up.tree())
		at := disk.Ops() + n
		disk.SetPlan(faultfs.FailAt(at, syscall.EIO, 7))
		err := up.SetFinality(t.Context(), f, up.chain.Blocks[up.sent:])
		done = disk.Ops() <= at
		disk.SetPlan(nil)
		if err == nil != done {
			t.Errorf("a fault at %d: %v", n, err)
		}
		known, err := up.Finality(t.Context())
		must.Do(t, err)
		if known.ID() != f.ID() {
			must.Do(t, up.SetFinality(t.Context(), f, up.chain.Blocks[known.Height():]))
		}
		ids, err := finality.Blocks(t.Context(), up.Inside())
		must.Do(t, err)
		if !slices.Equal(ids, up.chain.Blocks) {
			t.Errorf("a fault at %d leaves %d blocks of %d", n, len(ids), len(up.chain.Blocks))
		}
	}
}

// replaceChain overwrites the repository's finality files, so that it presents the chain c instead of its
// own.
func (n *networkRepo) replaceChain(c *chains.Chain) {
	n.T.Helper()
	f := c.Add(n.tree())
	var blocks []byte
	for _, id := range c.Blocks {
		blocks = append(blocks, id[:]...)
	}
	repotest.WriteFile(n.T, n.folder(), "network/finality", f.Encode())
	repotest.WriteFile(n.T, n.folder(), "network/blocks", blocks)
}

// rollBack moves a branch back by a block.
func (n *networkRepo) rollBack() {
	n.T.Helper()
	b := repotest.Branch(n.T, n, "master")
	back, err := n.Resolve(n.T.Context(), "master~1")
	must.Do(n.T, err)
	moved := b
	moved.Head = back.ID
	must.Do(n.T, repotest.Refs(n.T, n.folder()).SetBranch(n.T.Context(), b, moved))
}

func TestClonesHoldTheirRemoteToWhatItHasShown(t *testing.T) {
	t.Parallel()
	grow := func(n *networkRepo) { repotest.Put(n.T, n.Repo, "a", "n", 3) }
	for name, test := range map[string]struct {
		next func(n *networkRepo, fork *chains.Chain)
		want error
	}{
		"it stays":                     {func(*networkRepo, *chains.Chain) {}, nil},
		"it goes on":                   {func(n *networkRepo, _ *chains.Chain) { grow(n); n.finalize() }, nil},
		"it is ahead of its delegates": {func(n *networkRepo, _ *chains.Chain) { grow(n) }, nil},
		"it has other delegates": {func(n *networkRepo, _ *chains.Chain) {
			n.finalize(key.FromSeed([32]byte{9}))
			grow(n)
			n.finalize()
		}, nil},
		"it shows nothing": {func(n *networkRepo, _ *chains.Chain) {
			must.Do(n.T, n.folder().Remove("network/finality"))
		}, lightclient.ErrRolledBack},
		"it shows less": {func(n *networkRepo, _ *chains.Chain) {
			n.replaceChain(chains.New(n.chain.Lineage, repotest.Key("ada")))
		}, lightclient.ErrRolledBack},
		"two histories, equally long":   {func(n *networkRepo, fork *chains.Chain) { grow(n); n.replaceChain(fork) }, lightclient.ErrSplit},
		"two histories, and one longer": {func(n *networkRepo, fork *chains.Chain) { fork.Idle(); n.replaceChain(fork) }, lightclient.ErrSplit},
		"a branch that is rolled back":  {func(n *networkRepo, _ *chains.Chain) { n.rollBack() }, lightclient.ErrSplit},
		"delegates that nobody elected": {func(n *networkRepo, _ *chains.Chain) {
			c := chains.New(n.chain.Lineage, key.FromSeed([32]byte{7}))
			for range 9 {
				c.Idle()
			}
			n.replaceChain(c)
		}, lightclient.ErrUnproven},
	} {
		t.Run(name, func(t *testing.T) {
			w := repotest.NewWorld(t)
			n := newNetworkRepo(w, "up")
			repotest.Put(t, n.Repo, "a", "n", 1)
			repotest.Put(t, n.Repo, "a", "n", 2)
			fork := n.chain.Fork()
			n.finalize()
			clone := w.Clone("up", "down", "bob")
			saved, err := finality.Read(clone.Inside().FS, remote.AttestedFile(repo.DefaultRemote))
			must.Do(t, err)
			if saved.Height() != uint64(len(n.chain.Blocks)-1) {
				t.Fatalf("the clone knows height %d", saved.Height())
			}
			before, err := clone.Remotes(t.Context())
			must.Do(t, err)
			test.next(n, fork)
			_, failed := clone.Fetch(t.Context(), "", "")
			if !errors.Is(failed, test.want) {
				t.Fatalf("fetch: %v, want %v", failed, test.want)
			}
			now, err := finality.Read(clone.Inside().FS, remote.AttestedFile(repo.DefaultRemote))
			must.Do(t, err)
			if test.want == nil {
				shown, err := n.Finality(t.Context())
				must.Do(t, err)
				if string(now.Encode()) != string(shown.Encode()) {
					t.Errorf("the clone keeps height %d of %d", now.Height(), shown.Height())
				}
				return
			}
			after, err := clone.Remotes(t.Context())
			must.Do(t, err)
			if now.ID() != saved.ID() || after[0].Branches[0] != before[0].Branches[0] {
				t.Errorf("something was taken in")
			}
			var split *lightclient.Contradiction
			if !errors.As(failed, &split) || split.Kind != lightclient.ErrSplit {
				return
			}
			data := repotest.ReadFile(t, w.Paths["down"], "evidence/origin")
			e, err := lightclient.DecodeEvidence(data)
			must.Do(t, err)
			if _, _, err := e.Verify(lightclient.Trust{Lineage: n.chain.Lineage}); err != nil {
				t.Errorf("what is kept is no evidence: %v", err)
			}
		})
	}
}

func TestClonesBelieveTheFounderOnly(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	n := newNetworkRepo(w, "up")
	n.replaceChain(chains.New(n.chain.Lineage, key.FromSeed([32]byte{7})))
	if _, _, err := w.TryClone("down", "bob", repo.CloneRequest{From: "up"}); !errors.Is(err, lightclient.ErrUnproven) {
		t.Errorf("clone: %v", err)
	}
}

// TestCallsAreProvedToOthers checks that the result and the events of a final call can be proved to a light
// client.
func TestCallsAreProvedToOthers(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	n := newNetworkRepo(w, "up")
	_, err := n.SetContract(t.Context(), "till", []byte("CREATE FUNCTION sell(what TEXT) AS EMIT sold(what); RETURN 7; END;"))
	must.Do(t, err)
	repotest.Commit(t, n.Repo, "Till")
	_, err = n.Call(t.Context(), repo.CallRequest{Words: []string{"pen"}, Call: table.Call{Contract: "till", Function: "sell"}})
	must.Do(t, err)
	repotest.Commit(t, n.Repo, "A pen")
	tx := ""
	must.Do(t, n.Events(t.Context(), repo.EventsRequest{}, func(e repo.TracedEvent) error { tx = e.Transaction.String(); return nil }))
	if _, err := n.MakeProof(t.Context(), repo.ProofRequest{Rev: "HEAD", Tx: tx}); !errors.Is(err, repo.ErrNoFinality) {
		t.Errorf("before it is final: %v", err)
	}
	n.finalize()
	repotest.Put(t, n.Repo, "a", "n", 3)
	data, err := n.MakeProof(t.Context(), repo.ProofRequest{Rev: "HEAD", Tx: tx})
	must.Do(t, err)
	p, err := lightclient.DecodeProof(data)
	must.Do(t, err)
	got, err := p.Verify(p.Claim())
	if err != nil || got.Final == nil || got.Call == nil || string(got.Call.Answer) != string(value.AppendUint(nil, 7)) ||
		got.Call.Events[0].Name != "sold" {
		t.Errorf("%+v, %v", got, err)
	}
}

func TestRowsAreProvedToOthers(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	alone := w.Init("alone", "ada")
	first := repotest.Put(t, alone, "a", "n", 1)
	repotest.Put(t, alone, "a", "n", 2)
	n := newNetworkRepo(w, "up")
	agreed := repotest.Put(t, n.Repo, "a", "n", 1)
	repotest.Put(t, n.Repo, "a", "n", 2)
	n.finalize()
	open := repotest.Put(t, n.Repo, "a", "n", 3)
	fork := w.Clone("alone", "fork", "bob")
	own := repotest.Put(t, fork, "a", "n", 4)
	down := w.Clone("up", "down", "bob")
	added := repotest.Put(t, down, "a", "n", 5)
	lineageOf := func(r *repo.Repo) lightclient.Trust {
		info, err := r.Directory(t.Context())
		must.Do(t, err)
		return lightclient.Trust{Lineage: info.Lineage}
	}
	for name, test := range map[string]struct {
		r     *repo.Repo
		block object.Hash
		trust lightclient.Trust
		name  ref.Name
		value uint64
	}{
		"by the owner":            {alone, first, lineageOf(alone), "master", 1},
		"in a clone of his":       {fork, first, lineageOf(alone), "", 1},
		"by the owner of a clone": {fork, own, lightclient.Trust{Owner: repotest.Key("bob").Public()}, "master", 4},
		"by delegates":            {n.Repo, agreed, lineageOf(n.Repo), "master", 1},
		"by a clone of theirs":    {down, agreed, lineageOf(n.Repo), "master", 1},
		"by its owner":            {down, added, lightclient.Trust{Owner: repotest.Key("bob").Public()}, "master", 5},
	} {
		data, err := test.r.MakeProof(t.Context(), repo.ProofRequest{Rev: test.block.String(), Table: "t", Key: "a", WithNeighbours: true})
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		p, err := lightclient.DecodeProof(data)
		must.Do(t, err)
		got, err := p.Verify(test.trust)
		if err != nil || got.Block != test.block || got.Branch != test.name ||
			string(got.Fields[0].Enc) != string(value.AppendUint(nil, test.value)) {
			t.Errorf("%s: %+v, %v", name, got, err)
		}
	}
	if _, err := n.MakeProof(t.Context(), repo.ProofRequest{Rev: open.String(), Table: "t", Key: "a"}); !errors.Is(err, repo.ErrNoFinality) {
		t.Errorf("a block that is not final: %v", err)
	}
	if _, err := alone.Checkpoint(t.Context(), 0); err != nil {
		t.Errorf("the checkpoint of an owner: %v", err)
	}
}

// TestDelegatesAnswerForTheirBlocks checks that a block made by delegates can be proved only with their
// certificate, even before they have certified anything. One delegate's signature is not enough.
func TestDelegatesAnswerForTheirBlocks(t *testing.T) {
	t.Parallel()
	x := newTestNetwork(t)
	clone := x.w.Clone("ada", "down", "bob")
	repotest.Put(t, clone, "a", "n", 4)
	for name, test := range map[string]struct {
		r    *repo.Repo
		rev  string
		want error
	}{
		"at a node":                        {x.ada, "master", repo.ErrNoFinality},
		"in a clone":                       {clone, "master~1", repo.ErrNoFinality},
		"the clone's own":                  {clone, "master", nil},
		"from before there was a network":  {x.ada, "master~2", nil},
		"from before, as a clone shows it": {clone, "master~3", nil},
	} {
		req := repo.ProofRequest{Rev: test.rev, Table: "t", Key: "a", WithNeighbours: true}
		if _, err := test.r.MakeProof(t.Context(), req); !errors.Is(err, test.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestCheckpointProvesConsistency(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	n := newNetworkRepo(w, "up")
	old, err := n.Checkpoint(t.Context(), 0)
	must.Do(t, err)
	was, err := lightclient.ReadCheckpoint(old)
	must.Do(t, err)
	n.finalize()
	data, err := n.Checkpoint(t.Context(), was.Log.Size)
	must.Do(t, err)
	q, err := lightclient.DecodeRequest(data)
	must.Do(t, err)
	known := lightclient.KnownKeys{Trust: lightclient.Trust{Lineage: n.chain.Lineage}, Nodes: []key.Public{repotest.Key("ada").Public()}}
	now, err := lightclient.OpenCheckpoint(q.Checkpoint, known)
	must.Do(t, err)
	if len(now.Nodes) != 1 || now.Final == nil || now.Log.Size != 3 || string(q.Encode()) != string(data) {
		t.Errorf("%+v", now)
	}
	if err := q.After(was.Log, now.Log); err != nil {
		t.Error(err)
	}
	was.Log.Root[0] ^= 1
	if err := q.After(was.Log, now.Log); !errors.Is(err, lightclient.ErrUnproven) {
		t.Errorf("another log: %v", err)
	}
	if _, err := n.Checkpoint(t.Context(), 4); !errors.Is(err, repo.ErrNoFinality) {
		t.Errorf("of the future: %v", err)
	}
}
