package repo_test

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/go-git/go-billy/v5"

	"aergo/branch"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/internal/test/tier"
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// faultStride returns the distance between the writes that are made to fail. Each command starts at a
// different offset, and the long tier tries every write.
func faultStride(t *testing.T) int { return 4*tier.Stride(t) - 3 }

// faultHarness runs commands on repositories whose disk fails.
type faultHarness struct {
	t    *testing.T
	opts repo.Options
	now  time.Time
	here *faultfs.FS // the disk of the local repository
	far  *faultfs.FS // the disk of the remote repository "far"

	answer string // see ask
}

// command is one operation, run as a separate process would run it: it opens the repository and closes it
// again.
type command struct {
	name string
	run  func(d *faultHarness) error
	// atFar means that faults are injected into the far disk instead of the local one.
	atFar bool
}

func newFaultHarness(t *testing.T) *faultHarness {
	d := &faultHarness{t: t, opts: repotest.Options(t, "bob"), here: faultfs.New(), far: faultfs.New()}
	// Small packs make any sizeable command fill several, so that it can be interrupted between two.
	d.opts.Packs = store.Options{FrameBytes: 512, SealPackBytes: 3 << 10}
	d.opts.Clock = func() time.Time {
		d.now = d.now.Add(time.Second)
		return d.now
	}
	return d
}

func (d *faultHarness) options(who string) repo.Options {
	o := d.opts
	o.Identity, o.Who = who, who
	o.Random = repotest.NewRandom(3)
	o.OpenPath = func(_ context.Context, path string) (*repo.Repo, error) {
		switch path {
		case "far":
			return repo.Open(d.far, d.options(who))
		case "here":
			return repo.Open(d.here, d.options(who))
		}
		return nil, repo.ErrNoRepository
	}
	return o
}

// open opens the repository on fs, calls fn and closes the repository, as a separate process would.
func (d *faultHarness) open(fs billy.Filesystem, fn func(r *repo.Repo) error) error {
	r, err := repo.Open(fs, d.options("ada"))
	if err != nil {
		return err
	}
	return errors.Join(fn(r), r.Close())
}

// do returns a command that calls fn on the local repository.
func do(name string, fn func(ctx context.Context, r *repo.Repo) error) command {
	return command{name: name, run: func(d *faultHarness) error {
		return d.open(d.here, func(r *repo.Repo) error { return fn(d.t.Context(), r) })
	}}
}

func doApply(lines ...string) command {
	return do("apply", func(ctx context.Context, r *repo.Repo) error {
		_, err := r.ApplyLines(ctx, strings.NewReader(strings.Join(lines, "\n")))
		return err
	})
}

func doCommit(message string) command {
	return do("commit", func(ctx context.Context, r *repo.Repo) error {
		_, err := r.Commit(ctx, repo.CommitRequest{Message: message})
		return err
	})
}

func doCheckout(name ref.Name) command {
	return do("checkout", func(ctx context.Context, r *repo.Repo) error {
		_, err := r.Checkout(ctx, name)
		return err
	})
}

// doFar returns a command that calls fn on the far repository.
func doFar(name string, fn func(ctx context.Context, r *repo.Repo) error) command {
	return command{name: name, atFar: true, run: func(d *faultHarness) error {
		return d.open(d.far, func(r *repo.Repo) error { return fn(d.t.Context(), r) })
	}}
}

func farApply(line string) command {
	return doFar("far apply", func(ctx context.Context, r *repo.Repo) error {
		_, err := r.ApplyLines(ctx, strings.NewReader(line))
		return err
	})
}

func farCommit() command {
	return doFar("far commit", func(ctx context.Context, r *repo.Repo) error {
		_, err := r.Commit(ctx, repo.CommitRequest{Message: "far"})
		return err
	})
}

// commands returns a sequence of commands that takes two repositories through the main operations.
func commands() []command {
	var many []string
	for i := range branch.MaterialiseTransactions + 10 {
		many = append(many, fmt.Sprintf(`{"op":"put","table":"many","key":"row %d","fields":{"n":%d}}`, i, i))
	}
	return []command{
		doApply(`{"op":"put","table":"t","key":"a","fields":{"n":1,"m":1}}`),
		doApply(`{"op":"put","table":"t","key":"b","fields":{"n":1}}`),
		doCommit("first"),
		doApply(`{"op":"put","table":"t","key":"b","fields":{"n":2}}`),
		do("checkout new, pool along", func(ctx context.Context, r *repo.Repo) error {
			_, err := r.CheckoutNew(ctx, "side", "")
			return err
		}),
		doCommit("on the side"),
		doCheckout("master"),
		doApply(`{"op":"put","table":"t","key":"a","fields":{"n":3}}`),
		doCommit("on master"),
		doApply(`{"op":"put","table":"t","key":"pending","fields":{"n":9}}`),
		do("merge with something pending", func(ctx context.Context, r *repo.Repo) error {
			_, err := r.Merge(ctx, repo.MergeRequest{Source: "side"})
			return err
		}),
		do("undo", func(ctx context.Context, r *repo.Repo) error {
			_, err := r.Undo(ctx)
			return err
		}),
		do("undo the undo", func(ctx context.Context, r *repo.Repo) error {
			_, err := r.Undo(ctx)
			return err
		}),
		do("tag", func(ctx context.Context, r *repo.Repo) error {
			_, err := r.CreateTag(ctx, "v1", "", "a tag")
			return err
		}),
		do("delete branch", func(ctx context.Context, r *repo.Repo) error {
			_, err := r.DeleteBranch(ctx, "side", false)
			return err
		}),
		doApply(many...),
		doCommit("many"),
		{name: "clone to far", atFar: true, run: func(d *faultHarness) error {
			r, _, err := repo.Clone(d.t.Context(), d.far, d.options("ada"), repo.CloneRequest{From: "here"})
			if err != nil {
				return err
			}
			return r.Close()
		}},
		do("remote", func(ctx context.Context, r *repo.Repo) error { return r.AddRemote(ctx, "far", "far") }),
		farApply(`{"op":"put","table":"t","key":"c","fields":{"n":1}}`), farCommit(),
		do("fetch", func(ctx context.Context, r *repo.Repo) error {
			_, err := r.Fetch(ctx, "far", "")
			return err
		}),
		do("pull, forward", func(ctx context.Context, r *repo.Repo) error {
			_, err := r.Pull(ctx, repo.PullRequest{Remote: "far"})
			return err
		}),
		doApply(`{"op":"put","table":"t","key":"d","fields":{"n":1}}`),
		doCommit("here"),
		farApply(`{"op":"put","table":"t","key":"e","fields":{"n":1}}`), farCommit(),
		{name: "push, far disk", atFar: true, run: func(d *faultHarness) error {
			return d.open(d.here, func(r *repo.Repo) error {
				return d.open(d.far, func(far *repo.Repo) error {
					_, err := far.Receive(d.t.Context(), repo.AsRemote(r).Objects(), repo.RemoteMerge{Branch: "master", Head: repotest.Head(d.t, r)})
					return err
				})
			})
		}},
		do("push, our disk", func(ctx context.Context, r *repo.Repo) error {
			p, err := r.Push(ctx, repo.PushRequest{Remote: "far"})
			return errors.Join(err, p.Behind)
		}),
		do("remove remote", func(ctx context.Context, r *repo.Repo) error {
			_, err := r.RemoveRemote(ctx, "far")
			return err
		}),
		do("gc", func(ctx context.Context, r *repo.Repo) error {
			_, err := r.GC(ctx)
			return err
		}),
	}
}

// observe returns a description of everything that a user can see in the repository on fs, or "nothing" if
// there is no repository.
func (d *faultHarness) observe(fs billy.Filesystem) (string, error) {
	var out strings.Builder
	err := d.open(fs, func(r *repo.Repo) error {
		ctx := d.t.Context()
		st, err := r.Status(ctx)
		if err != nil {
			return err
		}
		fmt.Fprintf(&out, "%s%s at %s, height %d, %d pending %v\n", st.Branch, st.Tag, st.Head.Short(), st.Height, st.Pending, st.Others)
		if st.Outdated != nil {
			fmt.Fprintf(&out, "edition %d, folder of version %d\n", st.Outdated.Edition, r.Inside().Config().Version)
		}
		branches, _, err := r.Branches(ctx)
		if err != nil {
			return err
		}
		tags, err := r.Tags(ctx)
		if err != nil {
			return err
		}
		remotes, err := r.Remotes(ctx)
		if err != nil {
			return err
		}
		fmt.Fprintf(&out, "%v\n%v\n%v\n%v\n", branches, tags, remotes, r.Inside().Partial())
		for e, err := range r.Operations(ctx) {
			if err != nil {
				return err
			}
			fmt.Fprintf(&out, "%d %s\n", e.N, e.Verb)
		}
		err = r.Log(ctx, "", 0, func(b repo.Block) error {
			fmt.Fprintf(&out, "%d %s\n", b.Height, b.ID.Short())
			return nil
		})
		if err != nil {
			return err
		}
		tables, err := r.Tables(ctx, "")
		if err != nil {
			return err
		}
		for _, tab := range tables {
			sum := sha256.New()
			err := r.Rows(ctx, tab.Name, "", func(row repo.Row) error {
				fmt.Fprintf(sum, "%x %x\n", row.Tuple, row.Data)
				return nil
			})
			if err != nil {
				return err
			}
			fmt.Fprintf(&out, "%s: %d rows, %x\n", tab.Name, tab.Rows, sum.Sum(nil)[:4])
		}
		return nil
	})
	if errors.Is(err, repo.ErrNoRepository) {
		return "nothing", nil
	}
	return out.String(), err
}

// recoverAndCheck continues from the crashed disk: it runs c again if rerun is set, and checks that the
// repository is usable.
func (d *faultHarness) recoverAndCheck(c command, s stage, crashed *faultfs.FS, rerun bool) error {
	if c.atFar {
		d.here, d.far = s.here.Clone(), crashed
	} else {
		d.here, d.far = crashed, s.far.Clone()
	}
	if rerun {
		if err := c.run(d); err != nil {
			return fmt.Errorf("again: %w", err)
		}
	}
	return d.checkUsable(crashed)
}

// checkUsable checks that the repository on fs is undamaged, and that apply, commit, undo and gc work in it,
// after an upgrade if it needs one.
func (d *faultHarness) checkUsable(fs billy.Filesystem) error {
	return d.open(fs, func(r *repo.Repo) error {
		ctx := d.t.Context()
		f, err := r.Fsck(ctx)
		if err != nil || len(f.Problems) > 0 {
			return fmt.Errorf("fsck: %v, %+v", err, f.Problems)
		}
		if _, err := r.Verify(ctx, repo.VerifyRequest{All: true}); err != nil {
			return fmt.Errorf("verify: %w", err)
		}
		if r.Inside().Config().Edition != repo.NewEdition {
			if _, err := r.Upgrade(ctx, repo.UpgradeRequest{}); err != nil {
				return fmt.Errorf("upgrade: %w", err)
			}
		}
		if _, err := r.ApplyLines(ctx, strings.NewReader(`{"op":"put","table":"after","key":"x","fields":{"n":1}}`)); err != nil {
			return fmt.Errorf("apply: %w", err)
		}
		if _, err := r.Commit(ctx, repo.CommitRequest{Message: "after"}); err != nil {
			return fmt.Errorf("commit: %w", err)
		}
		if _, err := r.Undo(ctx); err != nil {
			return fmt.Errorf("undo: %w", err)
		}
		if _, err := r.GC(ctx); err != nil {
			return fmt.Errorf("gc: %w", err)
		}
		return nil
	})
}

// stage holds the disks and the clock before a command, and the output of observe for the failing disk before
// and after the command.
type stage struct {
	here, far     *faultfs.FS
	now           time.Time
	before, after string
}

// restore resets the disks and the clock to s, and returns the disk that is to fail during c.
func (d *faultHarness) restore(s stage, c command) *faultfs.FS {
	d.here, d.far, d.now = s.here.Clone(), s.far.Clone(), s.now
	if c.atFar {
		return d.far
	}
	return d.here
}

// initAndRecord creates the local repository and calls recordStages.
func (d *faultHarness) initAndRecord(all []command) []stage {
	t := d.t
	d.now = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	r, err := repo.Init(t.Context(), d.here, d.options("ada"))
	must.Do(t, err)
	must.Do(t, r.Close())
	return d.recordStages(all)
}

// recordStages runs the commands without faults on an existing repository, and returns the stage of each.
func (d *faultHarness) recordStages(all []command) []stage {
	t := d.t
	var stages []stage
	var err error
	for i, c := range all {
		d.now = time.Date(2026, 1, 2, 4+i, 0, 0, 0, time.UTC)
		s := stage{here: d.here.Clone(), far: d.far.Clone(), now: d.now}
		disk := d.here
		if c.atFar {
			disk = d.far
		}
		s.before, err = d.observe(disk)
		must.Do(t, err)
		d.now = s.now
		if err := c.run(d); err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		s.after, err = d.observe(disk)
		must.Do(t, err)
		stages = append(stages, s)
	}
	return stages
}

// TestCrashAtEveryOperation interrupts every command at its writes, as a power cut would. Afterwards the
// repository must look as it did either before the command or after it.
func TestCrashAtEveryOperation(t *testing.T) {
	t.Parallel()
	d := newFaultHarness(t)
	all := commands()
	d.crashEverywhere(all, d.initAndRecord(all))
}

// crashEverywhere interrupts each command at every faultStride-th write, and checks the disk that survives.
func (d *faultHarness) crashEverywhere(all []command, stages []stage) {
	t := d.t
	rng := random.New(t)
	for i, s := range stages {
		c := all[i]
		for n, done := i%faultStride(t), false; !done; n += faultStride(t) {
			disk := d.restore(s, c)
			disk.SetPlan(faultfs.CrashAt(n))
			err := c.run(d)
			done = disk.Ops() <= n
			for k, crashed := range []*faultfs.FS{disk.CrashClone(rng), disk.SyncedClone()} {
				d.now = s.now
				got, seeErr := d.observe(crashed)
				switch {
				case seeErr != nil:
					t.Fatalf("%s, crash at %d: %v", c.name, n, seeErr)
				case err == nil && got != s.after:
					t.Fatalf("%s, crash at %d, succeeded and is lost: %s", c.name, n, got)
				case got != s.before && got != s.after:
					t.Fatalf("%s, crash at %d (%v):\n%s\n\nis neither before:\n%s\n\nnor after:\n%s", c.name, n, err, got, s.before, s.after)
				}
				if n/faultStride(t)%6 != k*3 && !done { // checking every crash would take too long
					continue
				}
				if err := d.recoverAndCheck(c, s, crashed, got == s.before); err != nil {
					t.Fatalf("%s, crash at %d: %v", c.name, n, err)
				}
			}
		}
	}
}

// TestFaultAtEveryOperation makes the writes of every command fail. A command that returns an error must have
// changed nothing, and a command that succeeds must have taken full effect.
func TestFaultAtEveryOperation(t *testing.T) {
	t.Parallel()
	d := newFaultHarness(t)
	all := commands()
	stages := d.initAndRecord(all)
	for _, fault := range []struct {
		err   error
		short int
	}{{syscall.EIO, 0}, {faultfs.ErrNoSpace, 20}} {
		for i, s := range stages {
			c := all[i]
			for n, done := i%faultStride(t), false; !done; n += faultStride(t) {
				disk := d.restore(s, c)
				disk.SetPlan(faultfs.FailAt(n, fault.err, fault.short))
				err := c.run(d)
				done = disk.Ops() <= n
				disk.SetPlan(nil)
				d.now = s.now
				got, seeErr := d.observe(disk)
				want := s.before
				if err == nil {
					want = s.after
				}
				if seeErr != nil || got != want {
					t.Fatalf("%s, %v at %d, says %v: %v\n%s\n\nwant:\n%s", c.name, fault.err, n, err, seeErr, got, want)
				}
				if err != nil && !errors.Is(err, fault.err) {
					t.Errorf("%s, %v at %d: the error is %v", c.name, fault.err, n, err)
				}
				if got != "nothing" && (n/faultStride(t)%13 == 0 || done) {
					if err := d.checkUsable(disk); err != nil {
						t.Fatalf("%s, %v at %d: %v", c.name, fault.err, n, err)
					}
				}
			}
		}
	}
}

// TestInitCanBeRepeatedAfterCrashAtAnyWrite checks that after Init is interrupted at any write, either the
// repository exists or a second Init creates it, and that it is usable.
func TestInitCanBeRepeatedAfterCrashAtAnyWrite(t *testing.T) {
	rng := random.New(t)
	d := newFaultHarness(t)
	for n, done := 0, false; !done; n++ {
		fs := faultfs.New()
		fs.SetPlan(faultfs.CrashAt(n))
		r, err := repo.Init(t.Context(), fs, d.options("ada"))
		done = err == nil
		if done {
			must.Do(t, r.Close())
		}
		after := fs.CrashClone(rng)
		r, err = repo.Init(t.Context(), after, d.options("ada"))
		switch {
		case errors.Is(err, repo.ErrExists):
		case err != nil:
			t.Fatalf("crash at %d: %v", n, err)
		default:
			must.Do(t, r.Close())
		}
		if done != errors.Is(err, repo.ErrExists) && done {
			t.Errorf("init succeeded and is lost")
		}
		if err := d.checkUsable(after); err != nil {
			t.Fatalf("crash at %d: %v", n, err)
		}
	}
}
