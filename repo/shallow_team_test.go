package repo_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/internal/test/exempt"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

// shallowTeam is a hub and clones of it, some of them shallow, that all edit the same three rows.
type shallowTeam struct {
	*repotest.World
	rng     *rand.Rand
	paths   []string // the hub's path comes first
	repos   []*repo.Repo
	written int
	counts  map[string]int
	exempt  *exempt.Counter
}

func (s *shallowTeam) join(depth uint64) *repo.Repo {
	path := fmt.Sprintf("clone %d of depth %d", len(s.paths), depth)
	r, _ := s.CloneOf(path, []string{"ada", "bob", "carol"}[len(s.paths)%3], repo.CloneRequest{From: "hub", Depth: depth})
	s.paths, s.repos = append(s.paths, path), append(s.repos, r)
	return r
}

// operation returns a random operation, as JSON, on a row that exists.
func (s *shallowTeam) operation(row int) string {
	s.written++
	at := fmt.Sprintf(`"table":"t","key":"k%d"`, row)
	switch s.rng.IntN(10) {
	case 0:
		return `{"op":"del",` + at + `}`
	case 1, 2:
		return `{"op":"incr",` + at + `,"fields":{"n":1}}`
	case 3:
		return fmt.Sprintf(`{"op":"put",%s,"fields":{"text":"%d%s"}}`, at, s.written, strings.Repeat("long ", 14_000))
	}
	return fmt.Sprintf(`{"op":"put",%s,"fields":{"n":%d}}`, at, 100*s.written)
}

func (s *shallowTeam) work(r *repo.Repo) {
	var ops []string
	for _, row := range s.rng.Perm(3)[:1+s.rng.IntN(2)] {
		if _, err := r.Get(s.T.Context(), "t", fmt.Sprint("k", row), ""); err != nil {
			ops = append(ops, repotest.PutLine(fmt.Sprint("k", row), row))
		} else {
			ops = append(ops, s.operation(row))
		}
	}
	repotest.Apply(s.T, r, `{"tx":[`+strings.Join(ops, ",")+`]}`)
	repotest.Commit(s.T, r, "work")
}

// step performs a random action in a random clone. The action may fail for lack of history only if a shallow
// clone is involved, and must then leave the branch where it was.
func (s *shallowTeam) step() {
	ctx, who := s.T.Context(), 1+s.rng.IntN(len(s.repos)-1)
	r, what := s.repos[who], []string{"work", "work", "work", "pull", "pull", "push", "push", "cross", "drop", "replay"}[s.rng.IntN(10)]
	before := repotest.Head(s.T, r)
	var err error
	switch what {
	case "work":
		s.work(r)
	case "pull":
		_, err = r.Pull(ctx, repo.PullRequest{})
	case "push":
		_, err = r.Push(ctx, repo.PushRequest{})
	case "cross":
		if other := 1 + s.rng.IntN(len(s.repos)-1); other != who {
			_, err = r.Pull(ctx, repo.PullRequest{Remote: s.paths[other]})
		}
	case "drop":
		_, err = r.DropExcluded(ctx, "", "")
	case "replay":
		newest := ""
		err = r.Excluded(ctx, "", func(x repo.Exclusion) error {
			if newest == "" && !x.Decided {
				newest = x.Transaction.String()
			}
			return nil
		})
		if newest != "" {
			_, err = r.ReplayExcluded(ctx, newest, "")
		}
	}
	switch isShallow := r.Inside().Partial() != nil; {
	case isShallow && s.exempt.Allows("a step that lacks history", 5, errors.Is(err, repo.ErrBeyond)),
		what == "cross" && s.exempt.Allows("a pull from a clone that lacks history", 5, errors.Is(err, repo.ErrRemotePartial)):
		s.counts[what+" lacks"]++
		fallthrough
	case (what == "replay" || what == "drop") && s.exempt.Allows("a refused choice", 15, isRefusedChoice(err)):
		if repotest.Head(s.T, r) != before {
			s.T.Fatalf("%s: %s has moved the branch, and failed: %v", s.paths[who], what, err)
		}
	case !s.exempt.Allows("a step that a conflict stops", 1, errors.Is(err, repo.ErrConflict)) &&
		err != nil && !errors.Is(err, repo.ErrNothing):
		s.T.Fatalf("%s: %s: %v", s.paths[who], what, err)
	case isShallow && repotest.Head(s.T, r) != before:
		s.counts[what]++
		if what != "work" {
			s.checkAfterGC(r)
		}
	}
}

// checkAfterGC collects a clone's garbage, and checks that the clone is still sound.
func (s *shallowTeam) checkAfterGC(r *repo.Repo) {
	s.T.Helper()
	_, err := r.GC(s.T.Context())
	must.Do(s.T, err)
	repotest.Sound(s.T, r)
	if err := r.Excluded(s.T.Context(), "", func(repo.Exclusion) error { return nil }); !errors.Is(err, repo.ErrBeyond) {
		must.Do(s.T, err)
	}
	head, err := r.Resolve(s.T.Context(), "HEAD")
	must.Do(s.T, err)
	if horizon, _ := branch.Horizon(head); horizon > 0 {
		s.counts["horizons"]++
	}
}

func checkShallowTeams(t *testing.T, histories uint64) {
	seed, counts, exemptions := random.Seed(t), map[string]int{}, exempt.NewCounter(t)
	for n := range histories {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			s := &shallowTeam{World: repotest.NewWorld(t), rng: rand.New(rand.NewPCG(seed, n)), paths: []string{"hub"}, counts: counts}
			s.exempt = exemptions
			hub := s.Init("hub", "ada")
			s.repos = []*repo.Repo{hub}
			for _, name := range []string{"bob", "carol"} {
				s.Change(hub, repotest.Added(name), repotest.Granted(name, "*", directory.Write))
			}
			s.work(hub)
			for range 3 {
				s.join(0)
			}
			for _, depth := range s.rng.Perm(3) {
				for range 25 {
					s.step()
				}
				s.checkAfterGC(s.join(uint64(1 + depth)))
			}
			for range 40 {
				s.step()
			}
			for _, r := range s.repos[4:] {
				_, err := r.Push(t.Context(), repo.PushRequest{})
				// It may have pulled from other clones blocks that the hub lacks.
				if !exemptions.Allows("a last push that lacks history", 10, errors.Is(err, repo.ErrBeyond)) {
					must.Do(t, err)
				}
				_, err = r.Fetch(t.Context(), "", "")
				must.Do(t, err)
				s.checkAfterGC(r)
				_, err = r.Deepen(t.Context(), repo.DeepenRequest{Depth: repo.Unshallow})
				must.Do(t, err)
				_, err = r.Pull(t.Context(), repo.PullRequest{})
				must.Do(t, err)
				if v := repotest.Sound(t, r); v.Beyond != 0 {
					t.Errorf("in the end: verified %+v", v)
				}
			}
			repotest.Sound(t, hub)
		})
	}
	t.Log(counts)
}
