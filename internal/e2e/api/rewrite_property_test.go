package api_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/internal/test/tier"
	"aergo/repo"
	"aergo/repo/ref"
)

// salesPerHistory is the number of rows in a history. Sale i adds 1 to row i, once. So the model is simply
// that no row ever exceeds 1, whatever is rewritten, merged and exchanged.
const salesPerHistory = 24

var histories = tier.Flag("histories", 10, "number of random histories")

type history struct {
	t     *testing.T
	rng   *rand.Rand
	repos map[string]*repo.Repo
	sold  int
	trace []string
}

func TestRewritingNeverCountsASaleTwice(t *testing.T) {
	t.Parallel()
	random.Each(t, histories.For(t), func(t *testing.T, seed uint64) {
		w := repotest.NewWorld(t)
		hub := w.Init("hub", "ada")
		for i := range salesPerHistory {
			repotest.Apply(t, hub, repotest.PutLine(fmt.Sprint("sale", i), 0))
		}
		repotest.Commit(t, hub, "base")
		repotest.Put(t, hub, "other", "n", 0)
		h := &history{t: t, rng: rand.New(rand.NewPCG(seed, 45))}
		h.repos = map[string]*repo.Repo{"hub": hub, "one": w.Clone("hub", "one", "ada"), "two": w.Clone("hub", "two", "ada")}

		for range 120 {
			h.step([]string{"one", "one", "one", "two", "hub"}[h.rng.IntN(5)])
		}
		h.mergeEverything()
	})
}

// step runs one random command. Many are refused, which is fine as long as nothing counts twice.
func (h *history) step(name string) {
	ctx, r := h.t.Context(), h.repos[name]
	other := ref.Name([]string{"master", "backup", "feature"}[h.rng.IntN(3)])
	peer := []string{"hub", "one", "two"}[h.rng.IntN(3)]
	back := fmt.Sprint("HEAD~", 1+h.rng.IntN(2))
	count := uint64(1 + h.rng.IntN(4))
	sell := func() error {
		if h.sold == salesPerHistory {
			return nil
		}
		h.sold++
		return failure(r.ApplyLines(ctx, repotest.Lines(fmt.Sprintf(`{"op":"incr","table":"t","key":"sale%d","fields":{"n":1}}`, h.sold-1))))
	}
	commit := func() error {
		return failure(r.Commit(ctx, repo.CommitRequest{Message: fmt.Sprint("step ", len(h.trace))}))
	}

	commands := []struct {
		name string
		run  func() error
	}{
		{"sell", sell},
		{"sell and commit", func() error { return errors.Join(sell(), commit()) }},
		{"sell and commit", func() error { return errors.Join(sell(), commit()) }},
		{"commit", commit},
		{"amend", func() error { return failure(r.Amend(ctx, repo.CommitRequest{Message: "better"}, false)) }},
		{"amend by force", func() error { return failure(r.Amend(ctx, repo.CommitRequest{Message: "forced"}, true)) }},
		{"reset " + back, func() error { return errors.Join(failure(r.Reset(ctx, repo.ResetRequest{To: back})), commit()) }},
		{"reset --hard " + back, func() error { return failure(r.Reset(ctx, repo.ResetRequest{To: back, Hard: true})) }},
		{fmt.Sprint("undo ", count), func() error { return errors.Join(failure(r.UndoMany(ctx, repo.UndoRequest{Count: count})), commit()) }},
		{"branch " + string(other), func() error { return failure(r.CreateBranch(ctx, other, "")) }},
		{"branch -D " + string(other), func() error { return failure(r.DeleteBranch(ctx, other, true)) }},
		{"branch -m " + string(other), func() error { return failure(r.RenameBranch(ctx, "", other)) }},
		{"checkout " + string(other), func() error { return failure(r.Checkout(ctx, other)) }},
		{"merge " + string(other), func() error { return failure(r.Merge(ctx, repo.MergeRequest{Source: string(other)})) }},
		{"cherry-pick " + string(other), func() error { return failure(r.CherryPick(ctx, string(other), "")) }},
		{"push " + peer, func() error { return h.exchange(name, peer, true) }},
		{"pull " + peer, func() error { return h.exchange(name, peer, false) }},
		{"remote remove", func() error { return failure(r.RemoveRemote(ctx, "origin")) }},
	}
	c := commands[h.rng.IntN(len(commands))]
	h.trace = append(h.trace, fmt.Sprintf("%s: %s: %v", name, c.name, c.run()))
	h.check(name)
}

func (h *history) exchange(name, peer string, push bool) error {
	switch ctx := h.t.Context(); {
	case name == peer:
		return nil
	case push:
		return failure(h.repos[name].Push(ctx, repo.PushRequest{Remote: peer}))
	default:
		return failure(h.repos[name].Pull(ctx, repo.PullRequest{Remote: peer}))
	}
}

// mergeEverything commits the changes on every branch of every repository, merges them into the hub's branch
// "all", and checks the result.
func (h *history) mergeEverything() {
	ctx, hub := h.t.Context(), h.repos["hub"]
	for _, name := range []string{"hub", "one", "two"} {
		branches, _, err := h.repos[name].Branches(ctx)
		must.Do(h.t, err)
		for _, b := range branches {
			repotest.Checkout(h.t, h.repos[name], b.Name)
			_, _ = h.repos[name].Commit(ctx, repo.CommitRequest{Message: "the rest"}) // most branches have nothing to commit
			if b.Name != "all" {
				must.Do(h.t, failure(h.repos[name].Push(ctx, repo.PushRequest{Remote: "hub", Branch: "all"})))
			}
		}
		repotest.Verify(h.t, h.repos[name])
	}
	repotest.Checkout(h.t, hub, "all")
	h.check("hub")
}

func (h *history) check(name string) {
	for i := range h.sold {
		if n := repotest.Field(h.t, h.repos[name], "t", fmt.Sprint("sale", i), "n"); n != "" && n != "0" && n != "1" {
			h.t.Fatalf("%s counts sale %d %q times after:\n%s", name, i, n, strings.Join(h.trace, "\n"))
		}
	}
}
