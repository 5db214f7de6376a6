package repo_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/exempt"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// submitSimulation simulates many authors who submit to one branch, each from a stale view of it.
type submitSimulation struct {
	exempt  *exempt.Counter
	t       *testing.T
	rng     *rand.Rand
	fs      *faultfs.FS
	opts    repo.Options
	r       *repo.Repo
	signed  []repo.Submission
	answers map[object.Hash]repo.SubmitResult
}

func (m *submitSimulation) line() string {
	key := fmt.Sprintf("row%d", m.rng.IntN(12))
	switch m.rng.IntN(5) {
	case 0:
		return fmt.Sprintf(`{"op":"incr","table":"t","key":%q,"fields":{"total":%d},"create":true}`, key, 1+m.rng.IntN(9))
	case 1:
		return fmt.Sprintf(`{"tx":[{"op":"put","table":"t","key":%q,"fields":{"n":%d}},{"op":"put","table":"t","key":"%sb","fields":{"n":%d}}]}`,
			key, m.rng.IntN(100), key, m.rng.IntN(100))
	}
	return repotest.PutLine(key, m.rng.IntN(100))
}

func (m *submitSimulation) lines() []string {
	var out []string
	for range 1 + m.rng.IntN(4) {
		out = append(out, m.line())
	}
	return out
}

// step performs one random action. Unless others is set, only submissions change the branch.
func (m *submitSimulation) step(others bool) {
	ctx := m.t.Context()
	switch n := m.rng.IntN(20); {
	case n < 6:
		m.signed = append(m.signed,
			repotest.Draft(m.t, m.r, "master", append(m.lines(), repotest.PutLine(fmt.Sprint("new", len(m.signed)), 1))...))
	case n < 14 && len(m.signed) > 0:
		s := m.signed[max(0, len(m.signed)-1-m.rng.IntN(6))] // some batches are submitted again
		out, err := m.r.Submit(ctx, s)
		must.Do(m.t, err)
		id := object.Sum(s.Batch)
		if before, again := m.answers[id]; again && (out.Receipt == nil || out.Receipt.ID != before.Receipt.ID) {
			m.t.Fatalf("submitted again, the answer is %+v, and was %+v", out, before)
		}
		m.answers[id] = out
	case n < 16:
		_, err := m.r.SealSubmissions(ctx, "master")
		must.Do(m.t, err)
	case n < 17:
		must.Do(m.t, m.r.Close())
		var err error
		m.r, err = repo.Open(m.fs, m.opts)
		must.Do(m.t, err)
	case others:
		_, err := m.r.ApplyLines(ctx, strings.NewReader(strings.Join(m.lines(), "\n")))
		if err == nil {
			_, err = m.r.Commit(ctx, repo.CommitRequest{Message: "other"})
		}
		if !m.exempt.Allows("a refused commit beside the submissions", 10, isRefusal(err)) && !errors.Is(err, repo.ErrNothing) {
			must.Do(m.t, err)
		}
	}
}

// poolPosition is the position in the mempool that a receipt promises a batch.
type poolPosition struct {
	branch, base object.Hash
	position     uint64
}

// sealAndCheck seals a last block, and compares the reported result of each submission with the blocks. It
// returns the number of batches whose outcome differs from their receipt.
func (m *submitSimulation) sealAndCheck() (changed int) {
	ctx := m.t.Context()
	_, err := m.r.SealSubmissions(ctx, "master")
	must.Do(m.t, err)
	l := repotest.Chain(m.r)
	entries := map[object.Hash][]object.Entry{}
	at, err := m.r.Resolve(ctx, "master")
	must.Do(m.t, err)
	for {
		body, err := l.Body(ctx, at)
		must.Do(m.t, err)
		for _, e := range body.Entries {
			entries[e.Batch] = append(entries[e.Batch], e)
		}
		if at.Parent.IsZero() {
			break
		}
		at, err = l.Block(ctx, at.Parent)
		must.Do(m.t, err)
	}
	places := map[poolPosition]object.Hash{}
	for id, given := range m.answers {
		at := poolPosition{given.Receipt.Branch, given.Receipt.Base.Block, given.Receipt.Position}
		if other, twice := places[at]; twice {
			m.t.Errorf("batches %s and %s were promised one place", id.Short(), other.Short())
		}
		places[at] = id
		out, err := m.r.Submission(ctx, "master", id, repo.UntilBlock)
		must.Do(m.t, err)
		if out.State != repo.SubmissionSealed || len(entries[id]) != 1 || out.Receipt.ID != given.Receipt.ID {
			m.t.Fatalf("batch %s is %+v, in %d blocks", id.Short(), out, len(entries[id]))
		}
		e := entries[id][0]
		if !slices.Equal(out.Runs, e.Runs) || len(out.Excluded) != len(e.Excluded) {
			m.t.Errorf("batch %s: told %+v, the block says %+v", id.Short(), out.Runs, e.Runs)
		}
		if out.Changed == given.Receipt.Kept(e.Runs, e.Excluded) {
			m.t.Errorf("batch %s: changed is %v; promised %+v, came to %+v", id.Short(), out.Changed, given.Receipt.Runs, e.Runs)
		}
		if out.Changed {
			changed++
		}
	}
	if _, err := m.r.Verify(ctx, repo.VerifyRequest{All: true}); err != nil {
		m.t.Error(err)
	}
	return changed
}

// TestReceiptsAreKept checks that blocks match the receipts when only submissions change the branch, and that
// the final outcome of every batch can be looked up in any case.
func TestReceiptsAreKept(t *testing.T) {
	seed, exemptions := random.Seed(t), exempt.NewCounter(t)
	for _, others := range []bool{false, true} {
		answered, changed := 0, 0
		for round := range uint64(6) {
			m := &submitSimulation{
				t: t, rng: rand.New(rand.NewPCG(seed, round)), fs: faultfs.New(),
				opts: repotest.Options(t), answers: map[object.Hash]repo.SubmitResult{}, exempt: exemptions,
			}
			r, err := repo.Init(t.Context(), m.fs, m.opts)
			must.Do(t, err)
			m.r = r
			repotest.Apply(t, r, repotest.PutLine("row0", 1))
			repotest.Commit(t, r, "first")
			for range 80 {
				m.step(others)
			}
			changed += m.sealAndCheck()
			answered += len(m.answers)
			must.Do(t, m.r.Close())
		}
		if answered < 50 || (changed > 0) != others {
			t.Errorf("others %v: of %d receipts %d were not kept", others, answered, changed)
		}
	}
}

// TestSubmitLinesSealsOnRemoteAndLeavesCloneUnchanged submits JSON lines to a branch of a remote, and to a
// local branch.
func TestSubmitLinesSealsOnRemoteAndLeavesCloneUnchanged(t *testing.T) {
	ctx := t.Context()
	w := repotest.NewWorld(t)
	origin := w.Init("origin", "ada")
	repotest.Apply(t, origin, repotest.PutLine("a", 1))
	repotest.Commit(t, origin, "first")
	clone := w.Clone("origin", "clone", "bob")
	w.Change(origin, repotest.Added("bob"), repotest.Granted("bob", "*", directory.Write))

	repotest.Apply(t, clone, repotest.PutLine("pending", 1))
	before, err := clone.Status(ctx)
	must.Do(t, err)
	out, err := clone.SubmitLines(ctx, repotest.Lines(repotest.PutLine("a", 2), repotest.PutLine("b", 1), repotest.PutLine("b", 1)),
		repo.SubmitRequest{Remote: "origin", Branch: "master", Message: "hello"})
	must.Do(t, err)
	if out.State != repo.SubmissionSealed || out.Changed || out.Transactions != 2 ||
		out.Unchanged != 1 || out.Receipt == nil || out.Receipt.Producer.Name != "ada" {
		t.Errorf("submitted %+v", out)
	}
	after, err := clone.Status(ctx)
	must.Do(t, err)
	if after.Head != before.Head || after.Pending != before.Pending {
		t.Errorf("here it was %+v, and is %+v", before, after)
	}
	if repotest.Field(t, origin, "t", "a", "n") != "2" || repotest.Field(t, origin, "t", "b", "n") != "1" {
		t.Error("it is not there")
	}
	// The clone has not fetched, so its next change to row a is based on a stale value, and is excluded.
	out, err = clone.SubmitLines(ctx, repotest.Lines(repotest.PutLine("a", 3)), repo.SubmitRequest{Remote: "origin", Wait: repo.UntilBlock})
	if err != nil || len(out.Exclusions()) != 1 || out.Changed {
		t.Errorf("submitted %+v, %v", out, err)
	}
	seen, err := clone.Followed(ctx, "origin", "master", out.Batch, repo.UntilNow)
	if err != nil || seen.Block != out.Block {
		t.Errorf("followed %+v, %v", seen, err)
	}
	if _, err := clone.Pull(ctx, repo.PullRequest{}); err != nil {
		t.Fatal(err)
	}
	if out, err = clone.SubmitLines(ctx, repotest.Lines(repotest.PutLine("a", 3)), repo.SubmitRequest{Remote: "origin"}); err != nil ||
		len(out.Exclusions()) != 0 {
		t.Errorf("after a pull %+v, %v", out, err)
	}
	if out, err = origin.SubmitLines(ctx, repotest.Lines(repotest.PutLine("a", 4)), repo.SubmitRequest{}); err != nil ||
		out.State != repo.SubmissionSealed {
		t.Errorf("here %+v, %v", out, err)
	}
	for what, c := range map[string]struct {
		req  repo.SubmitRequest
		line string
		is   error
	}{
		"a remote that is not there": {repo.SubmitRequest{Remote: "nobody"}, repotest.PutLine("x", 1), repo.ErrNoRemote},
		"a branch that is not known": {repo.SubmitRequest{Remote: "origin", Branch: "other"}, repotest.PutLine("x", 1), ref.ErrNotFound},
		"lines that change nothing":  {repo.SubmitRequest{Remote: "origin"}, repotest.PutLine("b", 1), repo.ErrNothing},
		"lines that do not apply": {
			repo.SubmitRequest{Remote: "origin"}, `{"op":"insert","table":"t","key":"b","fields":{"n":1}}`, repo.ErrRefused,
		},
		"a message that is too large": {
			repo.SubmitRequest{Remote: "origin", Message: strings.Repeat("x", object.MaxMessageBytes+1)}, repotest.PutLine("x", 1), repo.ErrTooLarge,
		},
	} {
		if out, err := clone.SubmitLines(ctx, repotest.Lines(c.line), c.req); !errors.Is(err, c.is) {
			t.Errorf("%s: %+v, %v", what, out, err)
		}
	}
}
