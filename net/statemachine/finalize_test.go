package statemachine_test

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/memfs"

	"aergo/consensus/directory"
	"aergo/consensus/directorytree"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/net/statemachine"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// follower is a delegate with a sandbox, and with many branches that begin at the same block.
type follower struct {
	t       testing.TB
	fs      billy.Filesystem
	repo    *repo.Repo
	sandbox *statemachine.Sandbox
	at      *directorytree.Tree
}

func newFollower(t testing.TB, fs billy.Filesystem, branches int) *follower {
	t.Helper()
	return newFollowerWith(t, fs, repotest.Options(t), branches)
}

func newFollowerWith(t testing.TB, fs billy.Filesystem, opts repo.Options, branches int) *follower {
	t.Helper()
	ctx := t.Context()
	opts.Clock = time.Now
	r, err := repo.Init(ctx, fs, opts)
	must.Do(t, err)
	t.Cleanup(func() { _ = r.Close() })
	repotest.Apply(t, r, repotest.PutLine("a", 1))
	repotest.Commit(t, r, "first")
	n := directory.Network{SlotMillis: 1000, ToleranceMillis: 100, Seats: 1, TermRounds: 10, WindowRounds: 2, CertifyEvery: 8}
	_, err = r.ChangeDirectory(ctx, repo.DirectoryChange{Changes: []directory.Change{founding(n, 1)}})
	must.Do(t, err)
	at, err := machine(r).Tree(ctx)
	must.Do(t, err)
	master, _ := at.Branch("master")
	all := slices.Collect(at.Branches())
	for i := range branches - 1 {
		name := ref.Name(fmt.Sprintf("b%d", i))
		all = append(all, ref.Branch{
			Name: name, ID: object.BranchID(at.Service, master.Head, string(name), 7), Root: master.Head, Head: master.Head, Nonce: 7,
		})
	}
	f := &follower{t: t, fs: fs, repo: r, at: directorytree.NewTree(at.Service, at.Default, all, nil)}
	must.Do(t, machine(r).FinalizeBlock(ctx, f.at, f.at))
	f.sandbox, err = machine(r).Sandbox(ctx, f.at)
	must.Do(t, err)
	return f
}

// makeBlock submits one row, makes a block of it in the sandbox, and returns the result of the submission.
func (f *follower) makeBlock(i int) repo.SubmitResult {
	f.t.Helper()
	ctx := f.t.Context()
	out, err := f.repo.Submit(ctx, repotest.Draft(f.t, f.repo, "master", repotest.PutLine("a", i)))
	must.Do(f.t, err)
	must.Do(f.t, f.sandbox.MoveTo(ctx, f.at))
	if n, err := f.sandbox.SealBatches(ctx, time.Minute); err != nil || n != 1 {
		f.t.Fatalf("%d batches are in blocks, %v", n, err)
	}
	f.at, err = f.sandbox.Commit(ctx)
	must.Do(f.t, err)
	return out
}

// finalize makes the sandbox's last tree final, which moves the repository's refs.
func (f *follower) finalize() {
	f.t.Helper()
	must.Do(f.t, machine(f.repo).FinalizeBlock(f.t.Context(), f.at, f.at))
}

// accessCounter counts the calls of Open and Lstat on a file system and its subfolders.
type accessCounter struct {
	billy.Filesystem
	times *atomic.Int64
}

func (l accessCounter) Open(name string) (billy.File, error) {
	l.times.Add(1)
	return l.Filesystem.Open(name)
}

func (l accessCounter) Lstat(name string) (os.FileInfo, error) {
	l.times.Add(1)
	return l.Filesystem.Lstat(name)
}

func (l accessCounter) Chroot(name string) (billy.Filesystem, error) {
	inside, err := l.Filesystem.Chroot(name)
	return accessCounter{inside, l.times}, err
}

// The number of files that a delegate accesses for a block on one branch must not depend on the number of
// branches.
func TestFollowingCostsWhatHasChanged(t *testing.T) {
	t.Parallel()
	files := func(branches int) int64 {
		fs := accessCounter{memfs.New(), new(atomic.Int64)}
		f := newFollower(t, fs, branches)
		f.makeBlock(2)
		f.finalize()
		before := fs.times.Load()
		f.makeBlock(3)
		f.finalize()
		return fs.times.Load() - before
	}
	if few, many := files(2), files(300); few != many {
		t.Errorf("%d files are looked at with 2 branches, %d with 300", few, many)
	}
}

// Finalizing a block must set the refs that the block changes correctly, even if they were moved or deleted
// since the previous block.
func TestFollowingRefsThatWereMoved(t *testing.T) {
	t.Parallel()
	for name, meddle := range map[string]func(t *testing.T, refs *ref.Store, master ref.Branch){
		"set back": func(t *testing.T, refs *ref.Store, master ref.Branch) {
			back := master
			back.Head = master.Root
			must.Do(t, refs.SetBranch(t.Context(), master, back))
		},
		"deleted": func(t *testing.T, refs *ref.Store, master ref.Branch) {
			must.Do(t, refs.DeleteBranch(t.Context(), master))
		},
		"accepted one deleted": func(t *testing.T, refs *ref.Store, master ref.Branch) {
			seen, err := refs.RemoteBranch(t.Context(), plumbing.NetworkRemote, master.Name)
			must.Do(t, err)
			must.Do(t, refs.DeleteRemoteBranch(t.Context(), seen))
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFollower(t, memfs.New(), 5)
			f.makeBlock(2)
			f.finalize()
			master, _ := f.at.Branch("master")
			f.makeBlock(3)
			refs := repotest.Refs(t, f.fs)
			meddle(t, refs, master)
			f.finalize()
			now, err := machine(f.repo).Tree(t.Context())
			must.Do(t, err)
			if c := directorytree.Diff(now, f.at); !c.IsEmpty() {
				t.Errorf("the refs are not there, but for %+v", c)
			}
			seen, err := refs.RemoteBranch(t.Context(), plumbing.NetworkRemote, "master")
			must.Do(t, err)
			if b, _ := f.at.Branch("master"); seen.Head != b.Head {
				t.Errorf("accepted is %s, not %s", seen.Head.Short(), b.Head.Short())
			}
		})
	}
}

// A node cannot undo a move of refs that the delegates have agreed on, whether it is final or only accepted.
func TestFollowingIsNotUndone(t *testing.T) {
	t.Parallel()
	x := newTestNetwork(t)
	next := x.turn(x.at, func(r *repo.Repo) { repotest.Put(t, r, "a", "n", 4) })
	for _, final := range []*directorytree.Tree{x.at, next} { // next is first accepted, then final
		must.Do(t, machine(x.ada).FinalizeBlock(t.Context(), next, final))
		if _, err := x.ada.Undo(t.Context()); !errors.Is(err, repo.ErrDelegated) {
			t.Errorf("the last operation can be undone: %v", err)
		}
	}
}

// A joining node may have copied refs that are ahead of the newest certificate that it has. Its refs must not
// move back, and stay in place until finality reaches them.
func TestFollowingNeverGoesBack(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	x := newTestNetwork(t)
	first := x.turn(x.at, func(r *repo.Repo) { repotest.Put(t, r, "a", "n", 4) })
	ahead := x.turn(first, func(r *repo.Repo) {
		repotest.Put(t, r, "a", "n", 5)
		x.w.Change(r, directory.Change{Allot: &directory.Allotment{Name: "bob", Amount: 70}})
	})
	must.Do(t, machine(x.ada).FinalizeBlock(ctx, ahead, ahead))
	joined, _, err := repo.Replicate(ctx, x.w.Folder(), x.w.Options("bob", "joined"), "ada", 0)
	must.Do(t, err)
	defer joined.Close()
	next := x.turn(ahead, func(r *repo.Repo) { repotest.Put(t, r, "a", "n", 6) })
	must.Do(t, machine(joined).FetchTree(ctx, next, repo.AsRemote(x.ada).Objects()))
	for _, step := range []struct{ final, want *directorytree.Tree }{{x.at, ahead}, {first, ahead}, {ahead, ahead}, {next, next}} {
		must.Do(t, machine(joined).FinalizeBlock(ctx, next, step.final))
		now, err := machine(joined).Tree(ctx)
		must.Do(t, err)
		if c := directorytree.Diff(now, step.want); !c.IsEmpty() {
			t.Errorf("the refs are not where they should be, but for %+v", c)
		}
	}
}

// A block that is only accepted adds no entry to the operation log. A final block adds one.
func TestOnlyFinalBlocksAreOperations(t *testing.T) {
	t.Parallel()
	x := newTestNetwork(t)
	operations := func() uint64 {
		last, err := machine(x.ada).Inside().Log.Last(t.Context())
		must.Do(t, err)
		return last.N
	}
	next := x.turn(x.at, func(r *repo.Repo) { repotest.Put(t, r, "a", "n", 4) })
	before := operations()
	must.Do(t, machine(x.ada).FinalizeBlock(t.Context(), next, x.at))
	if n := operations(); n != before {
		t.Errorf("%d operations for a block that is accepted", n-before)
	}
	must.Do(t, machine(x.ada).FinalizeBlock(t.Context(), next, next))
	if n := operations(); n != before+1 {
		t.Errorf("%d operations for a block that is final", n-before)
	}
}

// Each receipt must name the delegate's newest block as its base, although the delegate does not look up its
// head for every submission.
func TestReceiptsFollowTheHead(t *testing.T) {
	t.Parallel()
	f := newFollower(t, memfs.New(), 1)
	defer machine(f.repo).SuspendSealing()()
	for i := range 4 {
		before, _ := f.at.Branch("master")
		if out := f.makeBlock(2 + i); out.Receipt.Base.Block != before.Head {
			t.Errorf("the receipt after %d blocks is for another block than the head", i)
		}
		f.finalize()
	}
}
