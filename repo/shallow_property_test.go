package repo_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"aergo/internal/test/exempt"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/ref"
)

// randomSteps takes random steps, numbered starting at from, and mixes in cherry-picks and drops and replays
// of exclusions.
func (h *history) randomSteps(from, steps int) {
	ctx := h.t.Context()
	for i := from; i < from+steps; i++ {
		h.step(i)
		var err error
		switch h.rng.IntN(12) {
		case 0:
			_, err = h.r.DropExcluded(ctx, "", "")
		case 1:
			if _, err = h.r.ReplayExcluded(ctx, "", ""); errors.Is(err, repo.ErrSeveral) { // the exclusions conflict with each other
				_, err = h.r.ReplayExcluded(ctx, openExclusions(h.t, h.r)[0].Transaction.String(), "")
			}
		case 2:
			_, err = h.r.CherryPick(ctx, string(h.branches[h.rng.IntN(len(h.branches))]), "")
		default:
			continue
		}
		if !h.exempt.Allows("a refused pick, drop or replay", 55, isRefusedChoice(err)) && err != nil && !errors.Is(err, repo.ErrNothing) {
			h.t.Fatal(err)
		}
	}
}

// checkSameBranches checks that each branch of up has the same head and the same number of rows as its
// remote-tracking branch in r.
func checkSameBranches(t *testing.T, up, r *repo.Repo) {
	t.Helper()
	branches, _, err := up.Branches(t.Context())
	must.Do(t, err)
	for _, b := range branches {
		at := "origin/" + string(b.Name)
		there, err := up.Resolve(t.Context(), string(b.Name))
		must.Do(t, err)
		here, err := r.Resolve(t.Context(), at)
		must.Do(t, err)
		if here.ID != there.ID {
			t.Errorf("%s is at %s, there at %s", at, here.ID.Short(), there.ID.Short())
		}
		n := uint64(0)
		must.Do(t, r.Rows(t.Context(), "t", at, func(repo.Row) error { n++; return nil }))
		if tables, err := up.Tables(t.Context(), string(b.Name)); err != nil || tables[0].Rows != n {
			t.Errorf("%s has %d rows, there are %+v: %v", at, n, tables, err)
		}
	}
}

func checkPartialCloneHistories(t *testing.T, histories uint64) {
	seed, exemptions := random.Seed(t), exempt.NewCounter(t)
	for n := range histories {
		w := repotest.NewWorld(t)
		up := w.Init("up", "ada")
		h := &history{t: t, r: up, rng: rand.New(rand.NewPCG(seed, n)), branches: []ref.Name{repo.DefaultBranch}, exempt: exemptions}
		repotest.Apply(t, up, `{"op":"put","table":"t","key":"k0","fields":{"a":1}}`)
		repotest.Commit(t, up, "first")
		_, err := up.FoundBranch(t.Context(), "ruled", "", "sum")
		must.Do(t, err)
		h.branches = append(h.branches, "ruled")
		h.randomSteps(0, 40)
		_, err = up.Checkout(t.Context(), repo.DefaultBranch)
		must.Do(t, err)
		var clones []*repo.Repo
		for _, depth := range []uint64{1, 2, 4, 9} {
			r, c := w.CloneOf(fmt.Sprintf("depth %d", depth), "bob", repo.CloneRequest{From: "up", Depth: depth})
			if c.Lacking == nil && depth == 1 {
				t.Fatalf("depth %d: nothing is lacking", depth)
			}
			clones = append(clones, r)
		}
		some, _ := w.CloneOf("some", "bob", repo.CloneRequest{From: "up", Tables: []string{"t"}})
		clones = append(clones, some)
		for round := range 2 {
			for _, r := range clones {
				_, err := r.Fetch(t.Context(), "", "")
				must.Do(t, err)
				checkSameBranches(t, up, r)
				repotest.Sound(t, r)
				_, err = r.GC(t.Context())
				must.Do(t, err)
				repotest.Sound(t, r)
			}
			h.randomSteps(100+100*round, 12)
		}
		whole, err := up.Verify(t.Context(), repo.VerifyRequest{All: true})
		must.Do(t, err)
		for i, r := range clones[:4] {
			if _, err := r.Deepen(t.Context(), repo.DeepenRequest{Depth: uint64(6 * i)}); !errors.Is(err, plumbing.ErrDepth) {
				must.Do(t, err)
			}
			repotest.Sound(t, r)
			_, err := r.Deepen(t.Context(), repo.DeepenRequest{Depth: repo.Unshallow})
			must.Do(t, err)
			checkSameBranches(t, up, r)
			if v := repotest.Sound(t, r); v.Beyond != 0 || v.Blocks < whole.Blocks || r.Inside().Partial() != nil {
				t.Errorf("in the end: verified %+v, of all %+v", v, whole)
			}
		}
	}
}
