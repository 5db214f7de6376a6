package repo_test

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
	rowkey "aergo/repo/state/key"
	"aergo/table/execution"
)

// TestHostileSubmissionsAreRefused submits batches that no branch may accept. None of them may be stored, and
// a valid batch must still be accepted afterwards.
func TestHostileSubmissionsAreRefused(t *testing.T) {
	ctx := t.Context()
	r := repotest.New(t, "bob")
	repotest.Apply(t, r, repotest.PutLine("a", 1))
	repotest.Commit(t, r, "first")
	_, err := r.CreateBranch(ctx, "other", "")
	must.Do(t, err)
	_, err = r.CheckoutNew(ctx, "side", "")
	must.Do(t, err)
	repotest.Apply(t, r, repotest.PutLine("a", 2))
	aside := repotest.Commit(t, r, "aside")
	_, err = r.Checkout(ctx, "master")
	must.Do(t, err)
	other := repotest.Branch(t, r, "other")
	elsewhere := repotest.Options(t)
	elsewhere.Random = repotest.NewRandom(2)
	unrelated := repotest.Init(t, faultfs.New(), elsewhere)

	good := repotest.Draft(t, r, "master", repotest.PutLine("b", 1), repotest.PutLine("c", 1))
	changed := func(change func(s *repo.Submission)) repo.Submission {
		s := good
		s.Batch, s.Seal, s.Chunks = bytes.Clone(s.Batch), bytes.Clone(s.Seal), [][]byte{bytes.Clone(s.Chunks[0])}
		change(&s)
		return s
	}
	signed := func(change func(b *object.Batch)) repo.Submission { return repotest.Resign(t, "ada", good, change) }
	first, err := object.DecodeBatch(good.Batch)
	must.Do(t, err)
	for _, c := range []struct {
		what string
		s    repo.Submission
		is   error
	}{
		{"no batch", changed(func(s *repo.Submission) { s.Batch = nil }), object.ErrMalformed},
		{"a batch that is cut", changed(func(s *repo.Submission) { s.Batch = s.Batch[:len(s.Batch)-1] }), object.ErrMalformed},
		{"something else for a batch", changed(func(s *repo.Submission) { s.Batch = s.Chunks[0] }), object.ErrMalformed},
		{
			"another batch under the seal",
			changed(func(s *repo.Submission) { s.Batch = signed(func(b *object.Batch) { b.Message = "x" }).Batch }), key.ErrBadSignature,
		},
		{
			"a seal of somebody else's",
			changed(func(s *repo.Submission) { s.Seal = repotest.Resign(t, "bob", good, func(*object.Batch) {}).Seal }), key.ErrBadSignature,
		},
		{"a seal with another bit", changed(func(s *repo.Submission) { s.Seal[9] ^= 4 }), key.ErrBadSignature},
		{"no seal", changed(func(s *repo.Submission) { s.Seal = nil }), key.ErrBadSignature},
		{"a seal that is too long", changed(func(s *repo.Submission) { s.Seal = append(s.Seal, 0) }), key.ErrBadSignature},
		{"no chunks", changed(func(s *repo.Submission) { s.Chunks = nil }), branch.ErrInvalid},
		{"a chunk too many", changed(func(s *repo.Submission) { s.Chunks = append(s.Chunks, s.Chunks[0]) }), branch.ErrInvalid},
		{"another chunk", changed(func(s *repo.Submission) { s.Chunks[0][20] ^= 1 }), branch.ErrInvalid},
		{
			"a chunk that is none", signedWith(t, r, good, func(b *object.Batch) []byte {
				b.Chunks[0].Hash = object.Sum([]byte("x"))
				return []byte("x")
			}), object.ErrMalformed,
		},
		{"a count that the chunk has not", signed(func(b *object.Batch) { b.Count, b.Chunks[0].Count = 3, 3 }), branch.ErrInvalid},
		{"no transactions", changed(func(s *repo.Submission) {
			*s = signed(func(b *object.Batch) { b.Count, b.Chunks = 0, nil })
			s.Chunks = nil
		}), repo.ErrNothing},
		{"too large", changed(func(s *repo.Submission) { s.Chunks[0] = make([]byte, repo.MaxSubmissionBytes) }), repo.ErrTooLarge},
		{"another lineage", signed(func(b *object.Batch) { b.Lineage[0] ^= 1 }), branch.ErrForeign},
		{"made for another repository", onBranch(draftFor(t, unrelated), "master"), branch.ErrForeign},
		{"the scope of another branch", signed(func(b *object.Batch) { b.Scope = other.ID }), branch.ErrInvalid},
		{"an expiry that is over", signed(func(b *object.Batch) { b.Expiry = 1 }), branch.ErrInvalid},
		{"a mark that nobody has", signed(func(b *object.Batch) { b.Mark.Block[0] ^= 1 }), branch.ErrInvalid},
		{"a mark of another height", signed(func(b *object.Batch) { b.Mark.Height = 0 }), branch.ErrInvalid},
		{
			"a mark beside the branch",
			signed(func(b *object.Batch) { b.Mark = object.Mark{Block: aside.Block, Height: aside.Height} }), branch.ErrInvalid,
		},
		{"a mark on the Directory", signed(func(b *object.Batch) { b.Mark = object.Mark{Block: first.Lineage} }), branch.ErrInvalid},
		{
			"long values", signed(func(b *object.Batch) {
				b.Extensions = []object.Extension{{ID: object.ExtensionValues, Critical: true}}
			}), repo.ErrTooLarge,
		},
		{"a critical extension", signed(func(b *object.Batch) { b.Extensions = []object.Extension{{ID: 7, Critical: true}} }), branch.ErrInvalid},
		{"an author who may not write", repotest.Resign(t, "bob", good, func(*object.Batch) {}), repo.ErrNotPermitted},
		{"a branch that is not there", onBranch(good, "nowhere"), ref.ErrNotFound},
		{"an unsafe name of a branch", onBranch(good, "../packs"), ref.ErrBadName},
		{"no name of a branch", onBranch(good, ""), ref.ErrBadName},
	} {
		if out, err := r.Submit(ctx, c.s); !errors.Is(err, c.is) {
			t.Errorf("%s: %+v, %v", c.what, out, err)
		}
		if out, err := r.Submission(ctx, "master", object.Sum(c.s.Batch), repo.UntilNow); !errors.Is(err, repo.ErrNoSubmission) {
			t.Errorf("%s: afterwards %+v, %v", c.what, out, err)
		}
	}
	repotest.Submit(t, r, good)
	// The same batch may also be submitted to another branch of the lineage.
	repotest.Submit(t, r, onBranch(good, "other"))
	sealed, err := r.SealSubmissions(ctx, "master")
	if err != nil || sealed.Batches != 1 || sealed.Changed+sealed.Refused > 0 {
		t.Errorf("sealed %+v, %v", sealed, err)
	}
	if again, err := r.Submit(ctx, good); err != nil || again.State != repo.SubmissionSealed || again.Block != sealed.Block {
		t.Errorf("replayed it is %+v, %v", again, err)
	}
}

func onBranch(s repo.Submission, name ref.Name) repo.Submission {
	s.Branch = name
	return s
}

// draftFor makes a first commit in r, and returns a submission to its master branch.
func draftFor(t testing.TB, r *repo.Repo) repo.Submission {
	t.Helper()
	repotest.Apply(t, r, repotest.PutLine("a", 1))
	repotest.Commit(t, r, "first")
	return repotest.Draft(t, r, "master", repotest.PutLine("b", 1))
}

// signedWith lets change modify the batch of s, and signs the result. The chunk that change returns replaces
// the submission's chunks.
func signedWith(t testing.TB, r *repo.Repo, s repo.Submission, change func(b *object.Batch) []byte) repo.Submission {
	t.Helper()
	var data []byte
	s = repotest.Resign(t, "ada", s, func(b *object.Batch) {
		b.Chunks = slices.Clone(b.Chunks)
		data = change(b)
	})
	s.Chunks = [][]byte{data}
	return s
}

// TestMalformedTransactionsAreExcluded checks that a transaction with an undecodable payload is excluded,
// both in the receipt and in the block.
func TestMalformedTransactionsAreExcluded(t *testing.T) {
	r := repotest.New(t)
	repotest.Apply(t, r, repotest.PutLine("a", 1))
	repotest.Commit(t, r, "first")
	chunk := (&object.Chunk{Transactions: []object.Transaction{{Payload: []byte{0xff}}, {Kind: object.TransactionCall}}}).Encode()
	s := signedWith(t, r, repotest.Draft(t, r, "master", repotest.PutLine("b", 1)), func(b *object.Batch) []byte {
		b.Count, b.Chunks = 2, []object.ChunkRef{{Hash: object.Sum(chunk), Count: 2}}
		return chunk
	})
	out := repotest.Submit(t, r, s)
	if x := out.Exclusions(); len(x) != 2 || x[0].Reason != object.ReasonMalformed || x[1].Reason != object.ReasonMalformed {
		t.Errorf("excluded are %+v", x)
	}
	if sealed, err := r.SealSubmissions(t.Context(), "master"); err != nil || sealed.Batches != 1 || sealed.Changed > 0 {
		t.Errorf("sealed %+v, %v", sealed, err)
	}
}

// TestThePoolHasALimit checks that a full mempool refuses submissions, and accepts them again once a block
// has been sealed.
func TestThePoolHasALimit(t *testing.T) {
	ctx := t.Context()
	w := repotest.NewWorld(t)
	w.Opts.Limits = repo.Limits{PoolBytes: 5000}
	r := w.Init("origin", "ada")
	repotest.Apply(t, r, repotest.PutLine("a", 1))
	repotest.Commit(t, r, "first")
	large := func(n int) repo.Submission {
		return repotest.Draft(t, r, "master",
			fmt.Sprintf(`{"op":"put","table":"t","key":"%d","fields":{"text":%q}}`, n, strings.Repeat("x", 1000)))
	}
	taken := 0
	for {
		_, err := r.Submit(ctx, large(taken))
		if errors.Is(err, repo.ErrFull) {
			break
		}
		must.Do(t, err)
		taken++
		if taken == 5 {
			t.Fatal("it takes more than it may")
		}
	}
	if taken == 0 {
		t.Fatal("it takes nothing")
	}
	sealed, err := r.SealSubmissions(ctx, "master")
	if err != nil || sealed.Batches != uint64(taken) {
		t.Fatalf("sealed %+v of %d, %v", sealed, taken, err)
	}
	repotest.Submit(t, r, large(taken))
}

// TestSubmitEnforcesPermissions checks that the Directory decides who may submit. A batch from an author with
// rights to only some branches enters the block by an order of the owner. It is refused if the author is
// revoked before the block is sealed.
func TestSubmitEnforcesPermissions(t *testing.T) {
	ctx := t.Context()
	w := repotest.NewWorld(t)
	r := w.Init("origin", "ada")
	repotest.Apply(t, r, repotest.PutLine("a", 1))
	repotest.Commit(t, r, "first")
	w.Change(r, repotest.Added("bob"), repotest.Granted("bob", "master", directory.Write))
	_, err := r.CreateBranch(ctx, "other", "")
	must.Do(t, err)
	byBob := func(name ref.Name, lines ...string) repo.Submission {
		return repotest.Resign(t, "bob", repotest.Draft(t, r, name, lines...), func(*object.Batch) {})
	}
	bob, ada := repotest.Submit(t, r, byBob("master", repotest.PutLine("b", 1))),
		repotest.Submit(t, r, repotest.Draft(t, r, "master", repotest.PutLine("c", 1)))
	if _, err := r.Submit(ctx, byBob("other", repotest.PutLine("b", 1))); !errors.Is(err, repo.ErrNotPermitted) {
		t.Errorf("to another branch: %v", err)
	}
	for _, s := range []repo.SubmitResult{bob, ada} {
		if after, err := r.Submission(ctx, "master", s.Batch, repo.UntilBlock); err != nil ||
			after.State != repo.SubmissionSealed || after.Changed {
			t.Errorf("it is %+v, %v", after, err)
		}
	}
	shown, err := r.Show(ctx, "master")
	if err != nil || len(shown.Orders) != 1 || shown.Orders[0].Kind != object.OrderPick || len(shown.Batches) != 2 {
		t.Errorf("the block is %+v, %v", shown, err)
	}
	late := repotest.Submit(t, r, byBob("master", repotest.PutLine("d", 1)))
	w.Change(r, directory.Change{Revoke: "bob"})
	after, err := r.Submission(ctx, "master", late.Batch, repo.UntilBlock)
	if err != nil || after.State != repo.SubmissionRefused || !strings.Contains(after.Refusal, "has no write access") {
		t.Errorf("after he was revoked it is %+v, %v", after, err)
	}
	if _, err := r.Submit(ctx, byBob("master", repotest.PutLine("e", 1))); !errors.Is(err, repo.ErrNotPermitted) {
		t.Errorf("after he was revoked: %v", err)
	}
	if _, err := r.Verify(ctx, repo.VerifyRequest{All: true}); err != nil {
		t.Error(err)
	}
}

// undeclaredReadRuntime is a runtime with a bug: a transaction whose cost limit is undeclaredReadCostLimit
// reads a row that is not in its access list.
type undeclaredReadRuntime struct{ branch.Runtime }

const undeclaredReadCostLimit = 4711

func (r undeclaredReadRuntime) Run(
	tx *object.Transaction, dict any, view execution.View, m *execution.MergeContext, out *execution.Outcome,
) error {
	if tx.CostLimit == undeclaredReadCostLimit {
		k, err := rowkey.Row("t", rowkey.Text("elsewhere"))
		if err == nil {
			_, err = view.Exists(k)
		}
		if err != nil {
			return err
		}
	}
	return r.Runtime.Run(tx, dict, view, m, out)
}

// TestFailingBatchBlocksNoOther checks that a batch on which the runtime fails is refused, and
// that the batches before and after it are still sealed.
func TestFailingBatchBlocksNoOther(t *testing.T) {
	ctx := t.Context()
	r := repotest.New(t)
	repotest.Apply(t, r, repotest.PutLine("a", 1))
	repotest.Commit(t, r, "first")
	bad := repotest.Draft(t, r, "master", repotest.PutLine("b", 1))
	chunk, err := object.DecodeChunk(bad.Chunks[0])
	must.Do(t, err)
	chunk.Transactions[0].CostLimit = undeclaredReadCostLimit
	bad = signedWith(t, r, bad, func(b *object.Batch) []byte {
		b.Chunks[0].Hash = object.Sum(chunk.Encode())
		return chunk.Encode()
	})
	repo.WrapRuntime(t, r, func(runtime branch.Runtime) branch.Runtime { return undeclaredReadRuntime{runtime} })
	before, poison, after := repotest.Submit(t, r, repotest.Draft(t, r, "master", repotest.PutLine("c", 1))),
		repotest.Submit(t, r, bad), repotest.Submit(t, r, repotest.Draft(t, r, "master", repotest.PutLine("d", 1)))
	sealed, err := r.SealSubmissions(ctx, "master")
	if err != nil || sealed.Batches != 2 || sealed.Refused != 1 || sealed.Changed != 0 {
		t.Fatalf("sealed %+v, %v", sealed, err)
	}
	for _, s := range []repo.SubmitResult{before, after} {
		if out, err := r.Submission(ctx, "master", s.Batch, repo.UntilNow); err != nil || out.State != repo.SubmissionSealed {
			t.Errorf("a good one is %+v, %v", out, err)
		}
	}
	if out, err := r.Submission(ctx, "master", poison.Batch, repo.UntilBlock); err != nil ||
		out.State != repo.SubmissionRefused || !strings.Contains(out.Refusal, "outside the declared list") {
		t.Errorf("the bad one is %+v, %v", out, err)
	}
}
