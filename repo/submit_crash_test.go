package repo_test

import (
	"errors"
	"fmt"
	"path"
	"strings"
	"syscall"
	"testing"
	"time"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/internal/test/tier"
	"aergo/repo"
	"aergo/repo/object"
)

// submitScenario runs a fixed sequence of submissions on a disk that fails. It records which batches were
// submitted, and which of them were acknowledged.
type submitScenario struct {
	*faultHarness
	submissions  []repo.Submission
	acknowledged map[object.Hash]bool
	attempted    map[object.Hash]bool
}

// newSubmitScenario creates a repository with one commit, and signs five submissions based on that commit.
func newSubmitScenario(t *testing.T) *submitScenario {
	s := &submitScenario{faultHarness: newFaultHarness(t)}
	s.now = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	r, err := repo.Init(t.Context(), s.here, s.options("ada"))
	must.Do(t, err)
	repotest.Apply(t, r, repotest.PutLine("a", 1))
	repotest.Commit(t, r, "first")
	for i := range 5 {
		s.submissions = append(s.submissions,
			repotest.Draft(t, r, "master", repotest.PutLine("a", 10+i), repotest.PutLine(fmt.Sprintf("row %d", i), i)))
	}
	must.Do(t, r.Close())
	return s
}

// run submits and seals the batches, with a commit in between. It stops at the first error.
func (s *submitScenario) run() error {
	s.acknowledged, s.attempted = map[object.Hash]bool{}, map[object.Hash]bool{}
	ctx := s.t.Context()
	submit := func(r *repo.Repo, which ...int) error {
		for _, i := range which {
			id := object.Sum(s.submissions[i].Batch)
			s.attempted[id] = true
			if _, err := r.Submit(ctx, s.submissions[i]); err != nil {
				return err
			}
			s.acknowledged[id] = true
		}
		return nil
	}
	seal := func(r *repo.Repo) error {
		_, err := r.SealSubmissions(ctx, "master")
		return err
	}
	for _, step := range []func(r *repo.Repo) error{
		func(r *repo.Repo) error { return errors.Join(submit(r, 0, 1), seal(r)) },
		func(r *repo.Repo) error { return submit(r, 2) },
		func(r *repo.Repo) error {
			if _, err := r.ApplyLines(ctx, strings.NewReader(repotest.PutLine("row 3", 99))); err != nil {
				return err
			}
			_, err := r.Commit(ctx, repo.CommitRequest{Message: "between"})
			return err
		},
		func(r *repo.Repo) error { return errors.Join(submit(r, 3), seal(r), submit(r, 4)) },
	} {
		if err := s.open(s.here, step); err != nil {
			return err
		}
	}
	return nil
}

// check verifies the disk after a crash. The repository must know every acknowledged batch, and after one
// more seal each known batch must be in exactly one block.
func (s *submitScenario) check(disk *faultfs.FS) error {
	return s.open(disk, func(r *repo.Repo) error {
		ctx := s.t.Context()
		known := map[object.Hash]bool{}
		for id := range s.attempted {
			out, err := r.Submission(ctx, "master", id, repo.UntilNow)
			switch {
			case errors.Is(err, repo.ErrNoSubmission) && !s.acknowledged[id]:
				continue
			case err != nil:
				return fmt.Errorf("batch %s: %w", id.Short(), err)
			case out.State != repo.SubmissionAccepted && out.State != repo.SubmissionSealed || out.Receipt == nil:
				return fmt.Errorf("batch %s is %+v", id.Short(), out)
			}
			known[id] = true
		}
		if _, err := r.SealSubmissions(ctx, "master"); err != nil {
			return fmt.Errorf("seal: %w", err)
		}
		held := map[object.Hash]int{}
		err := r.Log(ctx, "master", 0, func(b repo.Block) error {
			for _, batch := range b.Batches {
				held[batch.ID]++
			}
			return nil
		})
		for id := range known {
			if held[id] != 1 {
				err = errors.Join(err, fmt.Errorf("batch %s is in %d blocks", id.Short(), held[id]))
			}
			if out, seeErr := r.Submission(ctx, "master", id, repo.UntilBlock); seeErr != nil || out.State != repo.SubmissionSealed {
				err = errors.Join(err, fmt.Errorf("batch %s is %+v, %w", id.Short(), out, seeErr))
			}
		}
		return err
	})
}

// TestSubmissionsSurviveACrashAtEveryOperation crashes the scenario at every write, and checks that no
// acknowledged batch is lost or applied twice.
func TestSubmissionsSurviveACrashAtEveryOperation(t *testing.T) {
	t.Parallel()
	rng := random.New(t)
	s := newSubmitScenario(t)
	before := s.here
	for n, done := 0, false; !done; n += tier.Stride(t) {
		s.here = before.Clone()
		plan, stoppedAt := faultfs.CrashAt(n), ""
		s.here.SetPlan(func(i int, op faultfs.Op, name string) faultfs.Fault {
			if i == n {
				stoppedAt = path.Base(name)
			}
			return plan(i, op, name)
		})
		err := s.run()
		// The file "durable" records how much of an inbox is synced. It is written when the submission is
		// already safe, so a crash there causes no error.
		done = s.here.Ops() <= n
		if done != (err == nil) && stoppedAt != "durable" {
			t.Fatalf("crash at %d: %v", n, err)
		}
		for _, crashed := range []*faultfs.FS{s.here.CrashClone(rng), s.here.SyncedClone()} {
			if err := s.check(crashed); err != nil {
				t.Fatalf("crash at %d: %v", n, err)
			}
			if n%10 == 0 || done {
				if err := s.checkUsable(crashed); err != nil {
					t.Fatalf("crash at %d: %v", n, err)
				}
			}
		}
	}
}

// TestSubmissionsSurviveAFaultAtEveryOperation makes each write fail in turn. A batch must be stored if and
// only if its submission succeeded.
func TestSubmissionsSurviveAFaultAtEveryOperation(t *testing.T) {
	t.Parallel()
	s := newSubmitScenario(t)
	before := s.here
	for n, done := 0, false; !done; n += tier.Stride(t) {
		s.here = before.Clone()
		s.here.SetPlan(faultfs.FailAt(n, syscall.EIO, n%3*7))
		err := s.run()
		done = s.here.Ops() <= n
		s.here.SetPlan(nil)
		if err != nil && !errors.Is(err, syscall.EIO) {
			t.Fatalf("fault at %d: %v", n, err)
		}
		must.Do(t, s.open(s.here, func(r *repo.Repo) error {
			for id := range s.attempted {
				if _, err := r.Submission(t.Context(), "master", id, repo.UntilNow); errors.Is(err, repo.ErrNoSubmission) == s.acknowledged[id] {
					t.Errorf("fault at %d: batch %s, answered %v: %v", n, id.Short(), s.acknowledged[id], err)
				}
			}
			return nil
		}))
		if err := s.check(s.here); err != nil {
			t.Fatalf("fault at %d: %v", n, err)
		}
	}
}
