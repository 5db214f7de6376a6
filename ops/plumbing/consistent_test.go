package plumbing_test

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/internal/test/tier"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/lock"
	"aergo/repo/ref"
)

// hookFS calls a hook before each open, stat, rename, removal or listing.
type hookFS struct {
	billy.Filesystem
	before func(name string) error
}

func (w hookFS) Open(name string) (billy.File, error) { return w.OpenFile(name, os.O_RDONLY, 0) }

func (w hookFS) OpenFile(name string, flag int, mode os.FileMode) (billy.File, error) {
	if err := w.before(name); err != nil {
		return nil, err
	}
	return w.Filesystem.OpenFile(name, flag, mode)
}

func (w hookFS) Stat(name string) (os.FileInfo, error) {
	if err := w.before(name); err != nil {
		return nil, err
	}
	return w.Filesystem.Stat(name)
}

func (w hookFS) Lstat(name string) (os.FileInfo, error) { return w.Stat(name) }

func (w hookFS) ReadDir(name string) ([]os.FileInfo, error) {
	if err := w.before(name); err != nil {
		return nil, err
	}
	return w.Filesystem.ReadDir(name)
}

func (w hookFS) Rename(from, to string) error {
	if err := w.before(to); err != nil {
		return err
	}
	return w.Filesystem.Rename(from, to)
}

func (w hookFS) Remove(name string) error {
	if err := w.before(name); err != nil {
		return err
	}
	return w.Filesystem.Remove(name)
}

func (w hookFS) Chroot(name string) (billy.Filesystem, error) {
	inside, err := w.Filesystem.Chroot(name)
	return hookFS{inside, w.before}, err
}

// sharedRepo is a repository with a concurrent writer and reader.
type sharedRepo struct {
	t              *testing.T
	opts           repo.Options
	writer, reader *repo.Repo
	writes, reads  atomic.Pointer[func(name string) error] // file-access hooks of writer and reader; may be nil
	waiting        atomic.Pointer[context.CancelFunc]      // called when a caller waits for the lock
}

func newShared(t *testing.T) *sharedRepo {
	t.Helper()
	c := &sharedRepo{t: t}
	files, opts := faultfs.New(), repotest.Options(t)
	opts.Lock = lock.NewMemory("aergo")
	opts.Limits.Patience = time.Hour // a reader that stops waiting may see half an operation
	opts.Waiting = func(string) {
		if leave := c.waiting.Load(); leave != nil {
			(*leave)()
		}
	}
	on := func(hook *atomic.Pointer[func(string) error]) billy.Filesystem {
		return hookFS{files, func(name string) error {
			if do := hook.Load(); do != nil {
				return (*do)(name)
			}
			return nil
		}}
	}
	c.opts = opts
	c.writer = repotest.Init(t, on(&c.writes), opts)
	repotest.Put(t, c.writer, "a", "n", 1)
	var err error
	c.reader, err = repo.Open(on(&c.reads), opts)
	must.Do(t, err)
	t.Cleanup(func() { must.Do(t, c.reader.Close()) })
	return c
}

// observe returns a reader's view of r: its status, a row, its branches and its uncommitted changes.
func (c *sharedRepo) observe(r *repo.Repo) [4]string {
	c.t.Helper()
	ctx := c.t.Context()
	st, err := r.Status(ctx)
	state := fmt.Sprint(st.Branch, st.Height, st.Head.Short(), st.Pending, st.Others, err)
	row, err := r.Get(ctx, "t", "a", "")
	value := fmt.Sprintf("%x %v", row.Data, err)
	all, current, err := r.Branches(ctx)
	names := []string{string(current), fmt.Sprint(err)}
	for _, b := range all {
		names = append(names, string(b.Name)+b.Head.Short())
	}
	var pending strings.Builder
	err = r.Diff(ctx, "HEAD", "", "", func(d repo.Difference) error {
		_, err := fmt.Fprintf(&pending, "%v ", d)
		return err
	})
	fmt.Fprint(&pending, err)
	return [4]string{state, value, strings.Join(names, " "), pending.String()}
}

// check fails the test if a read that overlapped an operation matches neither the state before it nor the
// state after it.
func (c *sharedRepo) check(before, seen, after [4]string) {
	c.t.Helper()
	for i := range seen {
		if seen[i] != before[i] && seen[i] != after[i] {
			c.t.Errorf("%q is seen between %q and %q", seen[i], before[i], after[i])
		}
	}
}

// multiFileOperations returns repeatable operations that each change several files.
func multiFileOperations(t *testing.T, r *repo.Repo) map[string]func(i int) {
	put := func(i int) { repotest.Apply(t, r, repotest.PutLine("a", i)) }
	return map[string]func(i int){
		"commit, and put more": func(i int) {
			put(2 * i)
			repotest.Commit(t, r, "more")
			put(2*i + 1)
		},
		"rename the branch": func(i int) {
			put(i)
			_, err := r.RenameBranch(t.Context(), "", ref.Name(fmt.Sprintf("renamed-%d", i%2)))
			must.Do(t, err)
		},
		"leave the branch, and delete it": func(i int) {
			left := currentBranch(t, r)
			put(i)
			repotest.CheckoutNew(t, r, ref.Name(fmt.Sprintf("new-%d", i%2)))
			_, err := r.DeleteBranch(t.Context(), left, true)
			must.Do(t, err)
		},
	}
}

func currentBranch(t *testing.T, r *repo.Repo) ref.Name {
	t.Helper()
	_, current, err := r.Branches(t.Context())
	must.Do(t, err)
	return current
}

// TestReadersSeeConsistentState changes the repository before each file access of a reader in turn. Every
// read must show the state either before or after the change.
func TestReadersSeeConsistentState(t *testing.T) {
	for name := range multiFileOperations(t, nil) {
		t.Run(name, func(t *testing.T) {
			c := newShared(t)
			change := multiFileOperations(t, c.writer)[name]
			for at := 1; ; at += tier.Stride(t) {
				before, looks := c.observe(c.writer), 0
				meddle := func(string) error {
					looks++
					if looks == at {
						change(at)
					}
					return nil
				}
				c.reads.Store(&meddle)
				seen := c.observe(c.reader)
				c.reads.Store(nil)
				if looks < at {
					return
				}
				c.check(before, seen, c.observe(c.writer))
			}
		})
	}
}

// TestReadersWaitForChangeInProgress starts a reader at each step of an operation, and resumes the operation
// once the reader waits for it.
func TestReadersWaitForChangeInProgress(t *testing.T) {
	const enough = 100 // so many reads of the intent mean that the reader is waiting
	c := newShared(t)
	for at, done := 1, false; !done; at += tier.Stride(t) {
		repotest.Apply(t, c.writer, repotest.PutLine("a", at))
		before := c.observe(c.writer)
		seen, waits := make(chan [4]string, 1), make(chan struct{})
		looks, steps := new(atomic.Int64), 0
		look := func(name string) error {
			if name == plumbing.IntentFile && looks.Add(1) == enough {
				close(waits)
			}
			return nil
		}
		step := func(string) error {
			steps++
			if steps != at {
				return nil
			}
			c.reads.Store(&look)
			answer := make(chan [4]string)
			go func() { answer <- c.observe(c.reader) }()
			select {
			case <-waits:
				go func() { seen <- <-answer }()
			case early := <-answer:
				seen <- early
			}
			return nil
		}
		c.writes.Store(&step)
		_, err := c.writer.RenameBranch(t.Context(), "", ref.Name(fmt.Sprintf("renamed-%d", at%2)))
		c.writes.Store(nil)
		must.Do(t, err)
		done = steps < at
		if !done {
			c.check(before, <-seen, c.observe(c.writer))
		}
		c.reads.Store(nil)
	}
}

// refusingLock is a lock that can never be acquired.
type refusingLock struct{ reason error }

func (l refusingLock) Acquire(context.Context, func(string)) (func(), error) { return nil, l.reason }

// TestReadsWorkWhenRollbackCannotWrite opens a repository with an interrupted operation that cannot be
// rolled back.
func TestReadsWorkWhenRollbackCannotWrite(t *testing.T) {
	files, opts := faultfs.New(), repotest.Options(t)
	r := repotest.Init(t, files, opts)
	repotest.Put(t, r, "a", "n", 1)
	files.SetPlan(func(_ int, op faultfs.Op, name string) faultfs.Fault {
		return faultfs.Fault{Crash: op == faultfs.OpRename && strings.HasSuffix(name, "HEAD")}
	})
	if _, err := r.CheckoutNew(t.Context(), "new", ""); !errors.Is(err, faultfs.ErrCrashed) {
		t.Fatal(err)
	}
	for name, hinder := range map[string]func(disk *faultfs.FS, o *repo.Options){
		"read-only disk":         func(_ *faultfs.FS, o *repo.Options) { o.Lock = refusingLock{syscall.EROFS} },
		"somebody else's folder": func(_ *faultfs.FS, o *repo.Options) { o.Lock = refusingLock{fs.ErrPermission} },
		"full disk": func(disk *faultfs.FS, _ *repo.Options) {
			disk.SetPlan(func(_ int, op faultfs.Op, _ string) faultfs.Fault {
				return faultfs.Fault{Err: faultfs.ErrNoSpace, Drop: true}
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			disk, o, notes := files.SyncedClone(), opts, ""
			o.Limits.Patience = time.Millisecond
			o.Note = func(line string) { notes += line }
			hinder(disk, &o)
			r, err := repo.Open(disk, o)
			must.Do(t, err)
			defer r.Close()
			repotest.WantField(t, r, "a", "n", "1")
			if !strings.Contains(notes, "aergo checkout was interrupted") {
				t.Errorf("the notes are %q", notes)
			}
			if _, err := r.ApplyLines(t.Context(), repotest.Lines(repotest.PutLine("a", 2))); err == nil {
				t.Error("a row is changed where nothing can be written")
			}
		})
	}
}

// TestReadersSurviveConcurrentGC commits and collects garbage before each file access of a reader.
func TestReadersSurviveConcurrentGC(t *testing.T) {
	ctx := t.Context()
	for name, read := range map[string]func(r *repo.Repo) error{
		"fsck": func(r *repo.Repo) error {
			report, err := r.Fsck(ctx)
			if err == nil && len(report.Problems) > 0 {
				err = errors.New(report.Problems[0].What)
			}
			return err
		},
		"verify": func(r *repo.Repo) error {
			_, err := r.Verify(ctx, repo.VerifyRequest{All: true})
			return err
		},
		"rows": func(r *repo.Repo) error { return r.Rows(ctx, "t", "", func(repo.Row) error { return nil }) },
		"log":  func(r *repo.Repo) error { return r.Log(ctx, "", 0, func(repo.Block) error { return nil }) },
		"diff": func(r *repo.Repo) error {
			return r.Diff(ctx, "HEAD", "", "", func(repo.Difference) error { return nil })
		},
		"clone": func(r *repo.Repo) error {
			opts := repotest.Options(t)
			opts.Clock = func() time.Time { return time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC) } // later than the writer's blocks
			opts.Dial = func(ctx context.Context, _ string) (repo.Remote, error) {
				served, err := r.As(ctx, repotest.Options(t)) // the clone closes this handle instead of r
				return repo.AsRemote(served), err
			}
			made, _, err := repo.Clone(ctx, faultfs.New(), opts, repo.CloneRequest{From: "aergo://here"})
			if err == nil {
				err = made.Close()
			}
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newShared(t)
			for at, looks := 1, 1; looks >= at; at += tier.Stride(t) {
				looks = 0
				meddle := func(string) error {
					looks++
					if looks == at {
						c.unlessBusy(func(ctx context.Context) error { return c.commitAndCollect(ctx, -at) })
					}
					return nil
				}
				c.reads.Store(&meddle)
				err := read(c.reader)
				c.reads.Store(nil)
				if err != nil {
					t.Errorf("somebody writes before look %d: %v", at, err)
				}
			}
		})
	}
}

func (c *sharedRepo) commitAndCollect(ctx context.Context, n int) error {
	_, err := c.writer.ApplyLines(ctx, repotest.Lines(repotest.PutLine("a", n)))
	if err == nil {
		_, err = c.writer.Commit(ctx, repo.CommitRequest{Message: "more"})
	}
	if err == nil {
		_, err = c.writer.GC(ctx)
	}
	return err
}

// unlessBusy runs a step of the writer, unless the reader holds the lock.
func (c *sharedRepo) unlessBusy(do func(ctx context.Context) error) {
	c.t.Helper()
	ctx, leave := context.WithCancel(c.t.Context())
	defer leave()
	c.waiting.Store(&leave)
	defer c.waiting.Store(nil)
	if err := do(ctx); err != nil && !errors.Is(err, lock.ErrBusy) {
		c.t.Error(err)
	}
}

// TestVolumesThatAreBeingFilledLackNothing stores a file before each file access of a reader that lists two
// volumes. The concurrent write must not make a volume appear to lack objects.
func TestVolumesThatAreBeingFilledLackNothing(t *testing.T) {
	c := newShared(t)
	must.Do(t, c.writer.AddVolume(t.Context(), t.TempDir()))
	r, err := c.reader.As(t.Context(), c.opts)
	must.Do(t, err)
	for at, looks := 1, 1; looks >= at; at++ {
		looks = 0
		meddle := func(string) error {
			looks++
			if looks == at {
				c.unlessBusy(func(ctx context.Context) error {
					_, err := c.writer.StoreFile(ctx, strings.NewReader(fmt.Sprint("content ", at)))
					return err
				})
			}
			return nil
		}
		c.reads.Store(&meddle)
		all, err := r.Volumes(t.Context())
		c.reads.Store(nil)
		must.Do(t, err)
		for _, v := range all {
			if v.Lacking > 0 {
				t.Errorf("somebody writes before look %d: volume %q lacks %d objects", at, v.Place, v.Lacking)
			}
		}
	}
}
