package statemachine_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/consensus/directorytree"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// testNetwork is a network with two nodes: the delegate ada, who proposes trees, and another node, which
// validates them.
type testNetwork struct {
	t       *testing.T
	w       *repotest.World
	ada     *repo.Repo
	node    *repo.Repo
	disk    *faultfs.FS // the disk of the validating node
	at      *directorytree.Tree
	earlier *directorytree.Tree // the tree before the Directory's newest block
}

func newTestNetwork(t *testing.T) *testNetwork { return newTestNetworkWithLimits(t, repo.Limits{}) }

func newTestNetworkWithLimits(t *testing.T, l repo.Limits) *testNetwork {
	t.Helper()
	w := repotest.NewWorld(t)
	w.Opts.Limits = l
	x := &testNetwork{t: t, w: w, ada: w.Init("ada", "ada")}
	repotest.Put(t, x.ada, "a", "n", 1)
	n := directory.Network{SlotMillis: 1000, ToleranceMillis: 100, Seats: 3, TermRounds: 10, WindowRounds: 2, CertifyEvery: 8}
	w.Change(x.ada, founding(n, 100))
	first, err := machine(x.ada).Tree(t.Context())
	must.Do(t, err)
	x.earlier = x.turn(first, func(r *repo.Repo) {
		bob := repotest.Added("bob")
		bob.Add.Kind = directory.Server
		w.Change(r, bob, repotest.Added("mallory"), repotest.Granted("bob", "*", directory.Read),
			repotest.Granted("mallory", "*", directory.Read), directory.Change{Allot: &directory.Allotment{Name: "bob", Amount: 50}})
		candidacy := directory.Change{Candidate: &directory.Candidate{Anchor: object.Hash{2}}}
		_, err := r.ChangeDirectory(t.Context(), repo.DirectoryChange{Changes: []directory.Change{candidacy}, As: "bob"})
		must.Do(t, err)
		repotest.Put(t, r, "a", "n", 2)
		_, err = r.CreateTag(t.Context(), "v1", "", "one")
		must.Do(t, err)
		_, err = r.CreateBranch(t.Context(), "merged", "")
		must.Do(t, err)
		x.onBranch(r, "side", func() { repotest.Put(t, r, "side", "n", 1) })
		repotest.Put(t, r, "a", "n", 3)
	})
	x.at = x.turn(x.earlier, func(r *repo.Repo) {
		w.Change(r, directory.Change{Allot: &directory.Allotment{Name: "bob", Amount: 60}})
	})
	must.Do(t, machine(x.ada).FinalizeBlock(t.Context(), x.at, x.at))
	x.disk = w.Paths["ada"].(*faultfs.FS).Clone()
	x.node, err = repo.Open(x.disk, w.Options("bob"))
	must.Do(t, err)
	t.Cleanup(func() { _ = x.node.Close() })
	return x
}

// onBranch runs fn with the named branch checked out, creating it if necessary, and then returns to master.
func (x *testNetwork) onBranch(r *repo.Repo, name ref.Name, fn func()) {
	x.t.Helper()
	if _, err := r.Checkout(x.t.Context(), name); err != nil {
		_, err = r.CheckoutNew(x.t.Context(), name, "")
		must.Do(x.t, err)
	}
	fn()
	_, err := r.Checkout(x.t.Context(), "master")
	must.Do(x.t, err)
}

// turn runs fn in a sandbox of ada's that starts at the tree from, and returns the resulting tree. It skips
// the checks of whether other delegates would accept that tree.
func (x *testNetwork) turn(from *directorytree.Tree, fn func(r *repo.Repo)) *directorytree.Tree {
	x.t.Helper()
	sandbox, err := machine(x.ada).Sandbox(x.t.Context(), from)
	must.Do(x.t, err)
	fn(sandbox.Repo())
	next, err := sandbox.Commit(x.t.Context())
	must.Do(x.t, err)
	return next
}

// editableTree is a tree whose lists can be changed.
type editableTree struct {
	Service  object.Hash
	Default  ref.Name
	Branches []ref.Branch
	Tags     []ref.Tag
}

// edit returns a copy of the current tree as modified by change. It creates no blocks.
func (x *testNetwork) edit(change func(t *editableTree)) *directorytree.Tree {
	next := &editableTree{x.at.Service, x.at.Default, slices.Collect(x.at.Branches()), slices.Collect(x.at.Tags())}
	change(next)
	return directorytree.NewTree(next.Service, next.Default, next.Branches, next.Tags)
}

// withBranchChanged returns a copy of the current tree in which change has modified one branch.
func (x *testNetwork) withBranchChanged(name ref.Name, change func(b *ref.Branch)) *directorytree.Tree {
	return x.edit(func(t *editableTree) {
		i := slices.IndexFunc(t.Branches, func(b ref.Branch) bool { return b.Name == name })
		change(&t.Branches[i])
	})
}

// head returns the head of a branch of the tree.
func (x *testNetwork) head(t *directorytree.Tree, name ref.Name) object.Hash {
	b, known := t.Branch(name)
	if !known {
		x.t.Fatalf("no branch %s", name)
	}
	return b.Head
}

// withNewBranch returns a copy of the current tree with a branch "new" that has the given root and head.
func (x *testNetwork) withNewBranch(root, head object.Hash) *directorytree.Tree {
	return x.edit(func(t *editableTree) {
		info, err := x.ada.Directory(x.t.Context())
		must.Do(x.t, err)
		t.Branches = append(t.Branches,
			ref.Branch{Name: "new", ID: object.BranchID(info.Genesis, root, "new", 7), Root: root, Head: head, Nonce: 7})
	})
}

// write lets fn store forged objects directly in ada's repository.
func (x *testNetwork) write(fn func(l *branch.Ledger, w store.Writer)) {
	x.t.Helper()
	repotest.Forge(x.t, x.w.Paths["ada"], func(w store.Writer) { fn(repotest.Ledger(x.t, x.ada, w), w) })
}

// withForgedHead makes the next block of master, modifies its header, and has ada seal it again. It returns a
// tree with that block as the head of master.
func (x *testNetwork) withForgedHead(change func(w store.Writer, h *object.Header)) *directorytree.Tree {
	x.t.Helper()
	next := x.turn(x.at, func(r *repo.Repo) { repotest.Put(x.t, r, "a", "n", 4) })
	var id object.Hash
	x.write(func(l *branch.Ledger, w store.Writer) {
		b, err := l.Block(x.t.Context(), x.head(next, "master"))
		must.Do(x.t, err)
		h := *b.Header
		change(w, &h)
		id = object.Sum(h.Encode())
		sig := repotest.Key("ada").Sign(key.DomainBlock, h.Lineage, id)
		must.Do(x.t, w.PutSealed(object.KindHeader, id, h.Encode(), sig[:]))
	})
	return x.withBranchChanged("master", func(b *ref.Branch) { b.Head = id })
}

// withUnauthorisedBatch returns a tree in which the head of master has a batch by mallory, who may only read.
func (x *testNetwork) withUnauthorisedBatch() *directorytree.Tree {
	x.t.Helper()
	ctx := x.t.Context()
	var block branch.Block
	x.write(func(l *branch.Ledger, w store.Writer) {
		head, err := l.Block(ctx, x.head(x.at, "master"))
		must.Do(x.t, err)
		p := repotest.Pending(x.t, w, head, repotest.PutLine("m", 1))
		batch, err := branch.PutBatch(w, &object.Batch{
			Lineage: l.Directory.Lineage, TimeMillis: head.TimeMillis,
			Mark: object.Mark{Block: head.ID, Height: head.Height}, Count: p.Count(), Chunks: p.Closed,
		}, repotest.Signer("mallory"))
		must.Do(x.t, err)
		run := l.NewExecutor(w, branch.After(head, head.TimeMillis+1))
		must.Do(x.t, run.Propose(ctx, []branch.Span{{Batch: batch, Count: 1}}))
		block, err = l.Seal(ctx, w, branch.Draft{Branch: head.Branch, Run: run}, repotest.Signer("ada"))
		must.Do(x.t, err)
	})
	return x.withBranchChanged("master", func(b *ref.Branch) { b.Head = block.ID })
}

// examine has the validating node process the tree next as a proposal of the delegate by, and returns the
// result. It checks that a refused tree leaves the node's disk unchanged.
func (x *testNetwork) examine(next *directorytree.Tree, by string, from repo.Source) error {
	x.t.Helper()
	before := repotest.Snapshot(x.t, x.disk)
	sandbox, err := machine(x.node).Sandbox(x.t.Context(), x.at)
	must.Do(x.t, err)
	err = sandbox.ProcessProposal(x.t.Context(), next, repotest.Key(by).Public(), from)
	if err != nil && repotest.Snapshot(x.t, x.disk) != before {
		x.t.Errorf("a refused tree has left something")
	}
	return err
}

// TestInvalidTreeTransitionsAreRefused breaks each rule for the transition from one tree to the next in
// isolation, and checks that the proposal is refused.
func TestInvalidTreeTransitionsAreRefused(t *testing.T) {
	t.Parallel()
	x := newTestNetwork(t)
	onMaster := func(r *repo.Repo) { repotest.Put(t, r, "a", "n", 9) }
	parentOf := func(id object.Hash) object.Hash {
		b, err := repotest.Chain(x.ada).Block(t.Context(), id)
		must.Do(t, err)
		return b.Parent
	}
	for name, c := range map[string]struct {
		next func() *directorytree.Tree
		by   string // ada if empty
		want string // a substring of the error
	}{
		"a branch is rolled back": {want: "does not descend", next: func() *directorytree.Tree {
			return x.withBranchChanged("master", func(b *ref.Branch) { b.Head = parentOf(b.Head) })
		}},
		"a head that does not descend": {want: "does not descend", next: func() *directorytree.Tree {
			at := x.withBranchChanged("master", func(b *ref.Branch) { b.Head = parentOf(parentOf(b.Head)) })
			next := x.turn(at, onMaster)
			return x.withBranchChanged("master", func(b *ref.Branch) { b.Head = x.head(next, "master") })
		}},
		"a block of somebody whose turn it is not": {want: "produced by another delegate", by: "bob", next: func() *directorytree.Tree {
			return x.turn(x.at, onMaster)
		}},
		"a head of another branch": {want: "belongs to another branch", next: func() *directorytree.Tree {
			next := x.turn(x.at, func(r *repo.Repo) { x.onBranch(r, "merged", func() { onMaster(r) }) })
			return x.withBranchChanged("master", func(b *ref.Branch) { b.Head = x.head(next, "merged") })
		}},
		"a block by what the Directory said before": {want: "not in effect", next: func() *directorytree.Tree {
			next := x.turn(x.earlier, onMaster)
			return x.withBranchChanged("master", func(b *ref.Branch) { b.Head = x.head(next, "master") })
		}},
		"a block by what the Directory says from now on": {want: "not in effect", next: func() *directorytree.Tree {
			return x.turn(x.at, func(r *repo.Repo) {
				x.w.Change(r, directory.Change{Allot: &directory.Allotment{Name: "bob", Amount: 70}})
				onMaster(r)
			})
		}},
		"a branch with another name": {want: "its ID does not match", next: func() *directorytree.Tree {
			return x.withBranchChanged("side", func(b *ref.Branch) { b.Name = "renamed" })
		}},
		"a branch with another id": {want: "another branch with the same name", next: func() *directorytree.Tree {
			return x.withBranchChanged("side", func(b *ref.Branch) { b.ID[0] ^= 1 })
		}},
		"a branch with another root": {want: "only its head may change", next: func() *directorytree.Tree {
			return x.withBranchChanged("side", func(b *ref.Branch) { b.Root = b.Head })
		}},
		"a new branch with a wrong id": {want: "its ID does not match", next: func() *directorytree.Tree {
			return x.edit(func(t *editableTree) {
				t.Branches = append(t.Branches, ref.Branch{Name: "new", ID: object.Hash{1}, Root: t.Service, Head: t.Service})
			})
		}},
		"a new branch that begins with the Directory": {want: "starts at a block of the Directory", next: func() *directorytree.Tree {
			return x.withNewBranch(x.at.Service, x.at.Service)
		}},
		"a new branch of blocks made aside": {want: "a block that is on no branch", next: func() *directorytree.Tree {
			aside := x.head(x.turn(x.earlier, onMaster), "master")
			return x.withNewBranch(aside, aside)
		}},
		"a tag that moves": {want: "cannot move", next: func() *directorytree.Tree {
			return x.edit(func(t *editableTree) { t.Tags[0].Block = x.head(x.at, "master") })
		}},
		"a tag that is gone": {want: "cannot be deleted", next: func() *directorytree.Tree {
			return x.edit(func(t *editableTree) { t.Tags = nil })
		}},
		"a tag whose record is another's": {want: "its signed record is for", next: func() *directorytree.Tree {
			return x.edit(func(t *editableTree) {
				t.Tags = append(t.Tags, ref.Tag{Name: "v2", Object: t.Tags[0].Object, Block: t.Tags[0].Block})
			})
		}},
		"a branch that takes its work along": {want: "not merged into another branch", next: func() *directorytree.Tree {
			return x.edit(func(t *editableTree) {
				t.Branches = slices.DeleteFunc(t.Branches, func(b ref.Branch) bool { return b.Name == "side" })
			})
		}},
		"another default branch": {want: "the default branch cannot change", next: func() *directorytree.Tree {
			return x.edit(func(t *editableTree) { t.Default = "side" })
		}},
		"a Directory that goes back": {want: "does not descend", next: func() *directorytree.Tree {
			return x.edit(func(t *editableTree) { t.Service = x.earlier.Service })
		}},
		"a fork of the Directory": {want: "does not descend", next: func() *directorytree.Tree {
			fork := x.turn(x.earlier, func(r *repo.Repo) {
				x.w.Change(r, directory.Change{Allot: &directory.Allotment{Name: "bob", Amount: 99}})
			})
			return x.edit(func(t *editableTree) { t.Service = fork.Service })
		}},
		"a wrong state": {want: "state", next: func() *directorytree.Tree {
			return x.withForgedHead(func(_ store.Writer, h *object.Header) { h.State = h.Account })
		}},
		"a wrong verdict": {want: "verdict", next: func() *directorytree.Tree {
			return x.withForgedHead(func(w store.Writer, h *object.Header) {
				b, err := repotest.Chain(x.ada).Body(t.Context(), branch.Block{Header: h})
				must.Do(t, err)
				b.Entries[0].Runs[0].Verdict = object.VerdictNoop
				pieces, err := object.Split(object.KindBody, b.Encode())
				must.Do(t, err)
				for _, p := range pieces {
					must.Do(t, w.Put(p.Kind, p.Hash, p.Data))
				}
				h.Entries = pieces[len(pieces)-1].Hash
			})
		}},
		"a batch of somebody who may only read": {want: "has no write access", next: x.withUnauthorisedBatch},
		"a record that cannot be read": {want: "", next: func() *directorytree.Tree {
			return x.withForgedHead(func(w store.Writer, h *object.Header) {
				h.Entries = h.Receipts
			})
		}},
	} {
		t.Run(name, func(t *testing.T) {
			by := c.by
			if by == "" {
				by = "ada"
			}
			err := x.examine(c.next(), by, repo.AsRemote(x.ada).Objects())
			if !errors.Is(err, directorytree.ErrInvalid) || !strings.Contains(fmt.Sprint(err), c.want) {
				t.Errorf("%v, want %q", err, c.want)
			}
		})
	}
	repotest.Sound(t, x.node)
	next := x.turn(x.at, func(r *repo.Repo) {
		onMaster(r)
		x.onBranch(r, "another", func() { repotest.Put(t, r, "b", "n", 1) })
		_, err := r.DeleteBranch(t.Context(), "merged", false)
		must.Do(t, err)
		_, err = r.CreateTag(t.Context(), "v2", "", "two")
		must.Do(t, err)
		x.w.Change(r, directory.Change{Allot: &directory.Allotment{Name: "bob", Amount: 70}})
	})
	must.Do(t, x.examine(next, "ada", repo.AsRemote(x.ada).Objects()))
	must.Do(t, machine(x.node).FinalizeBlock(t.Context(), next, next))
	repotest.Sound(t, x.node)
}

// lyingSource is a source whose objects or seals can be replaced with false answers.
type lyingSource struct {
	repo.Source
	get  func(ctx context.Context, h object.Hash) ([]byte, error)
	seal func(ctx context.Context, h object.Hash) ([]byte, error)
}

func (l lyingSource) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	if l.get != nil {
		return l.get(ctx, h)
	}
	return l.Source.Get(ctx, h)
}

func (l lyingSource) Seal(ctx context.Context, h object.Hash) ([]byte, error) {
	if l.seal != nil {
		return l.seal(ctx, h)
	}
	return l.Source.Seal(ctx, h)
}

// TestSourcesAreNoFaultOfATree fetches a valid tree from sources that lie. The failure must not mark the tree
// as invalid, because that verdict is permanent.
func TestSourcesAreNoFaultOfATree(t *testing.T) {
	t.Parallel()
	x := newTestNetwork(t)
	next := x.turn(x.at, func(r *repo.Repo) {
		repotest.Put(t, r, "a", "n", 9)
		_, err := r.CreateTag(t.Context(), "v2", "", "two")
		must.Do(t, err)
	})
	honest := repo.AsRemote(x.ada).Objects()
	// An error from another node may wrap any sentinel, even ErrInvalid.
	refusal := fmt.Errorf("the other side says: %w",
		fmt.Errorf("%w: %w: %w", directorytree.ErrInvalid, branch.FaultStateRoot, object.ErrMalformed))
	for name, from := range map[string]repo.Source{
		"it has nothing": lyingSource{Source: honest, get: func(context.Context, object.Hash) ([]byte, error) {
			return nil, store.ErrNotFound
		}},
		"it refuses":       lyingSource{Source: honest, get: func(context.Context, object.Hash) ([]byte, error) { return nil, refusal }},
		"it refuses seals": lyingSource{Source: honest, seal: func(context.Context, object.Hash) ([]byte, error) { return nil, refusal }},
		"it gives other objects": lyingSource{Source: honest, get: func(ctx context.Context, _ object.Hash) ([]byte, error) {
			return honest.Get(ctx, x.at.Service)
		}},
		"it gives other seals": lyingSource{Source: honest, seal: func(ctx context.Context, _ object.Hash) ([]byte, error) {
			return honest.Seal(ctx, x.at.Service)
		}},
		"it gives no seals": lyingSource{Source: honest, seal: func(context.Context, object.Hash) ([]byte, error) { return nil, nil }},
	} {
		t.Run(name, func(t *testing.T) {
			if err := x.examine(next, "ada", from); err == nil || errors.Is(err, directorytree.ErrInvalid) {
				t.Errorf("%v", err)
			}
		})
	}
	must.Do(t, x.examine(next, "ada", honest))
}

// TestVerbsThatOthersWouldRefuse asks a delegate for operations that would make its tree invalid. Each must
// be refused without discarding the other work of the turn.
func TestVerbsThatOthersWouldRefuse(t *testing.T) {
	t.Parallel()
	x := newTestNetwork(t)
	sandbox, err := machine(x.ada).Sandbox(t.Context(), x.at)
	must.Do(t, err)
	do := func(fn func(r *repo.Repo) error) error {
		refusal, err := sandbox.Execute(t.Context(), x.ada, fn)
		must.Do(t, err)
		return refusal
	}
	must.Do(t, do(func(r *repo.Repo) error { repotest.Put(t, r, "a", "n", 9); return nil }))
	for name, verb := range map[string]func(r *repo.Repo) error{
		"a tag goes":                  func(r *repo.Repo) error { _, err := r.DeleteTag(t.Context(), "v1"); return err },
		"a branch goes with its work": func(r *repo.Repo) error { _, err := r.DeleteBranch(t.Context(), "side", true); return err },
		"a branch becomes a tag": func(r *repo.Repo) error {
			if _, err := r.DeleteBranch(t.Context(), "merged", false); err != nil {
				return err
			}
			_, err := r.CreateTag(t.Context(), "merged", "", "")
			return err
		},
		"a branch is made anew": func(r *repo.Repo) error {
			if _, err := r.DeleteBranch(t.Context(), "merged", false); err != nil {
				return err
			}
			_, err := r.CreateBranch(t.Context(), "merged", "")
			return err
		},
	} {
		if err := do(verb); !errors.Is(err, repo.ErrDelegated) {
			t.Errorf("%s: %v", name, err)
		}
	}
	must.Do(t, do(func(r *repo.Repo) error { _, err := r.CreateBranch(t.Context(), "more", ""); return err }))
	must.Do(t, do(func(r *repo.Repo) error {
		x.onBranch(r, "more", func() { repotest.Put(t, r, "b", "n", 9) })
		return nil
	}))
	must.Do(t, do(func(r *repo.Repo) error {
		_, err := r.FoundBranch(t.Context(), "founded", "", "newest")
		return err
	}))
	next, err := sandbox.Commit(t.Context())
	must.Do(t, err)
	if change := directorytree.Diff(x.at, next); len(change.Branches) != 3 || len(change.Tags)+len(change.Removed) != 0 {
		t.Errorf("the turn has come to %+v", change)
	}
	must.Do(t, x.examine(next, "ada", repo.AsRemote(x.ada).Objects()))
}

// TestTurnsHaveALimit checks that a turn may add the maximum number of blocks, but not one more.
func TestTurnsHaveALimit(t *testing.T) {
	t.Parallel()
	x := newTestNetworkWithLimits(t, repo.Limits{TurnBlocks: 3})
	puts := func(n int) *directorytree.Tree {
		return x.turn(x.at, func(r *repo.Repo) {
			for i := range n {
				repotest.Put(t, r, "a", "n", 4+i)
			}
		})
	}
	changes := func(n int) *directorytree.Tree {
		return x.turn(x.at, func(r *repo.Repo) {
			for i := range n {
				x.w.Change(r, directory.Change{Allot: &directory.Allotment{Name: "bob", Amount: uint64(70 + i)}})
			}
		})
	}
	aside := func(n int) *directorytree.Tree {
		root := x.head(puts(n), "master")
		return x.withNewBranch(root, root)
	}
	for name, make := range map[string]func(n int) *directorytree.Tree{
		"a branch": puts, "the Directory": changes, "a branch that begins with them": aside,
	} {
		if err := x.examine(make(4), "ada", repo.AsRemote(x.ada).Objects()); !errors.Is(err, directorytree.ErrInvalid) {
			t.Errorf("%s gains 4 blocks: %v", name, err)
		}
		if err := x.examine(make(3), "ada", repo.AsRemote(x.ada).Objects()); err != nil {
			t.Errorf("%s gains 3 blocks: %v", name, err)
		}
	}
}

// TestVerbsLeaveRoomInATurn runs operations until a turn refuses more. The turn must still have room for a
// block of submitted batches.
func TestVerbsLeaveRoomInATurn(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	x := newTestNetworkWithLimits(t, repo.Limits{TurnBlocks: 3})
	repotest.Submit(t, x.ada, repotest.Draft(t, x.ada, "master", repotest.PutLine("b", 1)))
	sandbox, err := machine(x.ada).Sandbox(ctx, x.at)
	must.Do(t, err)
	done := 0
	for {
		refusal, err := sandbox.Execute(ctx, x.ada, func(r *repo.Repo) error { repotest.Put(t, r, "a", "n", 4+done); return nil })
		must.Do(t, err)
		if errors.Is(refusal, repo.ErrDelegated) {
			break
		}
		must.Do(t, refusal)
		done++
		if done > 3 {
			t.Fatal("a turn has no end")
		}
	}
	sealed, err := sandbox.SealBatches(ctx, time.Minute)
	must.Do(t, err)
	next, err := sandbox.Commit(ctx)
	must.Do(t, err)
	if err := x.examine(next, "ada", repo.AsRemote(x.ada).Objects()); err != nil || done == 0 || sealed != 1 {
		t.Errorf("a turn of %d verbs and %d submissions is refused: %v", done, sealed, err)
	}
}
