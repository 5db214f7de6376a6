package repo_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"aergo/branch"
	"aergo/internal/test/exempt"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/internal/test/tier"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// history drives random work on a few branches through the API.
type history struct {
	t        *testing.T
	r        *repo.Repo
	rng      *rand.Rand
	branches []ref.Name
	heads    []object.Hash // every block that was ever a head
	exempt   *exempt.Counter
}

// countTwice increments two counters, which stay equal as long as transactions are atomic.
const countTwice = `{"op":"incr","table":"t","key":"sum","fields":{"count":1}},` +
	`{"op":"incr","table":"t","key":"twin","fields":{"count":1},"create":true}`

// randomLine returns a random operation on one of a few rows.
func (h *history) randomLine() string {
	key := fmt.Sprintf("k%d", h.rng.IntN(12))
	n := h.rng.IntN(4)
	switch h.rng.IntN(10) {
	case 0:
		return fmt.Sprintf(`{"op":"incr","table":"t","key":%q,"fields":{"count":%d}}`, key, n+1)
	case 1:
		return fmt.Sprintf(`{"op":"append","table":"t","key":%q,"fields":{"tags":"x%d"},"create":true}`, key, n)
	case 2:
		return fmt.Sprintf(`{"op":"replace","table":"t","key":%q,"fields":{"a":%d}}`, key, n)
	case 3:
		return fmt.Sprintf(`{"tx":[{"op":"put","table":"t","key":%q,"fields":{"a":%d}},%s]}`, key, n, countTwice)
	case 4:
		return fmt.Sprintf(`{"op":"put","table":"t","key":%q,"fields":{"b":%d},"unset":["a"]}`, key, n)
	case 5:
		return fmt.Sprintf(`{"op":"del","table":"t","key":%q}`, key)
	case 6:
		return fmt.Sprintf(`{"op":"put","table":"t","key":%q,"fields":{"a":%d},"force":true}`, key, n)
	}
	return fmt.Sprintf(`{"op":"put","table":"t","key":%q,"fields":{"%c":%d}}`, key, 'a'+rune(h.rng.IntN(3)), n)
}

func (h *history) work() {
	for range 1 + h.rng.IntN(6) {
		// An operation that does not apply to the current rows, such as deleting a missing row, is refused.
		_, err := h.r.ApplyLines(h.t.Context(), repotest.Lines(h.randomLine()))
		if !h.exempt.Allows("a refused operation", 8, isRefusal(err)) && err != nil {
			h.t.Fatal(err)
		}
	}
	if _, err := h.r.Commit(h.t.Context(), repo.CommitRequest{Message: "work", AllowEmpty: true}); err != nil {
		h.t.Fatal(err)
	}
}

func (h *history) step(i int) {
	ctx := h.t.Context()
	at := h.branches[h.rng.IntN(len(h.branches))]
	if _, err := h.r.Checkout(ctx, at); err != nil {
		h.t.Fatal(err)
	}
	switch other := h.branches[h.rng.IntN(len(h.branches))]; {
	case h.rng.IntN(6) == 0 && len(h.branches) < 6:
		name := ref.Name(fmt.Sprintf("b%d", i))
		if _, err := h.r.CheckoutNew(ctx, name, ""); err != nil {
			h.t.Fatal(err)
		}
		h.branches = append(h.branches, name)
	case h.rng.IntN(3) == 0 && other != at:
		h.merge(at, other)
	case h.rng.IntN(6) == 0:
		h.decide()
	default:
		h.work()
	}
	repotest.WantField(h.t, h.r, "twin", "count", repotest.Field(h.t, h.r, "t", "sum", "count"))
	st, err := h.r.Status(ctx)
	if err != nil {
		h.t.Fatal(err)
	}
	h.heads = append(h.heads, st.Head)
}

// decide applies or discards a transaction that waits, if there is one.
func (h *history) decide() {
	ctx, waiting := h.t.Context(), ""
	err := h.r.Conflicts(ctx, "", func(c repo.Conflict) error {
		if !c.IsListed && !c.Exclusion.Decided && len(c.Operations) > 1 {
			waiting = c.Transaction.String()
		}
		return nil
	})
	if err == nil && waiting != "" {
		decide := h.r.ReplayExcluded
		if h.rng.IntN(2) == 0 {
			decide = h.r.DropExcluded
		}
		_, err = decide(ctx, waiting, "")
		if h.exempt.Allows("a refused choice", 60, isRefusedChoice(err)) {
			return
		}
	}
	if err != nil {
		h.t.Fatal(err)
	}
}

// merge merges from into into, and checks that the transactions reported as applied, excluded or dropped add
// up to the number that the source had and the target lacked. Of those that the source had excluded, the
// report counts only the ones that are still in conflict.
func (h *history) merge(into, from ref.Name) {
	ctx := h.t.Context()
	source, target := h.block(string(from)), h.block(string(into))
	had, excluded := h.missing(target, source)
	mode := object.Mode(h.rng.IntN(3))
	m, err := h.r.Merge(ctx, repo.MergeRequest{Source: string(from), Mode: mode})
	if h.exempt.Allows("a refused merge", 2, isFlawedMerge(err) && h.block(string(into)).ID == target.ID) {
		return
	}
	if err != nil {
		h.t.Fatal(err)
	}
	if m.UpToDate {
		if had != 0 {
			h.t.Fatalf("up to date, but %d transactions are missing", had)
		}
		return
	}
	got := countChanges(m)
	if got > had || m.Inherited > excluded || had-got > excluded-m.Inherited {
		h.t.Fatalf("merge accounts for %d of %d transactions: %+v", got, had, m)
	}
	h.exempt.Allows("a report without the source's resolved conflicts", 45, got < had)
	left, _ := h.missing(h.block(string(into)), source)
	if left != 0 {
		h.t.Fatalf("%d transactions are missing after the merge", left)
	}
	again, err := h.r.Merge(ctx, repo.MergeRequest{Source: string(from)})
	if err != nil || countChanges(again) != 0 { // it may only retry what waits
		h.t.Fatalf("merging again: %+v, %v", again, err)
	}
	h.exempt.Allows("a second merge that retries", 10, !again.UpToDate)
}

// countChanges returns how many transactions a merge has decided for the first time.
func countChanges(m repo.MergeResult) uint64 {
	n := m.Applied + uint64(len(m.Excluded)) + m.Inherited + m.Dropped - m.Again
	for _, x := range m.Excluded {
		if x.Partial { // already counted as applied
			n--
		}
	}
	return n
}

// isFlawedMerge reports whether err refuses a merge because its edition would get a row wrong.
func isFlawedMerge(err error) bool {
	endings := []string{"would be mixed up", "would change sides", "would not be fully undone", "would be lost"}
	return err != nil && slices.ContainsFunc(endings, func(ending string) bool { return strings.HasSuffix(err.Error(), ending) })
}

// isRefusedChoice reports whether err refuses a decision about a transaction, since that no longer applies,
// or the result would be wrong. Unlike a merge, a choice may be refused.
func isRefusedChoice(err error) bool {
	if errors.Is(err, repo.ErrRefused) {
		return strings.Contains(err.Error(), "would take back the whole") || strings.HasSuffix(err.Error(), "left half applied")
	}
	return errors.Is(err, repo.ErrConflict) || isFlawedMerge(err)
}

func (h *history) block(rev string) branch.Block {
	b, err := h.r.Resolve(h.t.Context(), rev)
	if err != nil {
		h.t.Fatal(err)
	}
	return b
}

// missing counts the transactions that only source has, and those of them that it has excluded.
func (h *history) missing(target, source branch.Block) (n, excluded uint64) {
	l := repotest.Chain(h.r)
	err := branch.EachMissing(h.t.Context(), l.Verdicts(target), l.Verdicts(source), func(e branch.BatchVerdicts) error {
		for _, run := range e.Runs {
			n += run.Count
			if run.Verdict == object.VerdictExcluded {
				excluded += run.Count
			}
		}
		return nil
	})
	if err != nil {
		h.t.Fatal(err)
	}
	return n, excluded
}

func runHistory(t *testing.T, seed uint64, steps, workers int, exemptions *exempt.Counter) *history {
	opts := repotest.Options(t)
	opts.Workers = workers
	r, err := repo.Init(t.Context(), faultfs.New(), opts)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = r.Close() })
	h := &history{t: t, r: r, rng: rand.New(rand.NewPCG(seed, 1)), branches: []ref.Name{repo.DefaultBranch}, exempt: exemptions}
	for i := range steps {
		h.step(i)
	}
	return h
}

// In random histories, every merge accounts for every transaction and applies none in part, every block
// verifies when executed again, and the blocks do not depend on the number of workers that made them.
func TestRandomHistoriesVerifyAndIgnoreWorkerCount(t *testing.T) {
	exemptions := exempt.NewCounter(t)
	random.Each(t, tier.Rounds(t, 3), func(t *testing.T, seed uint64) {
		h := runHistory(t, seed, 60, 1, exemptions)
		if _, err := h.r.Verify(t.Context(), repo.VerifyRequest{All: true}); err != nil {
			t.Fatal(err)
		}
		if other := runHistory(t, seed, 60, 7, nil); !slices.Equal(h.heads, other.heads) {
			t.Error("seven workers make other blocks than one")
		}
	})
}
