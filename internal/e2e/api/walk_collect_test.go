package api_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/go-git/go-billy/v5"

	"aergo/branch"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/filetable"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/store"
)

// forgetOperations removes the operation log, and the file that records how much of it is durable.
func forgetOperations(t testing.TB, fs billy.Filesystem) {
	t.Helper()
	must.Do(t, errors.Join(fs.Remove("oplog"), fs.Remove("oplog.durable")))
}

func collect(t testing.TB, r *repo.Repo) repo.GCReport {
	t.Helper()
	g, err := r.GC(t.Context())
	must.Do(t, err)
	return g
}

func TestGCRemovesUnreachableObjects(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	fs := faultfs.New()
	r := repotest.Init(t, fs, repotest.Options(t))
	repotest.Put(t, r, "a", "n", 1)
	_, err := r.CheckoutNew(ctx, "side", "")
	must.Do(t, err)
	lost := repotest.Put(t, r, "b", "n", 2)
	tip := repotest.Put(t, r, "b", "n", 3)
	_, err = r.CreateTag(ctx, "kept", lost.String(), "")
	must.Do(t, err)
	_, err = r.Checkout(ctx, "master")
	must.Do(t, err)
	_, err = r.DeleteBranch(ctx, "side", true)
	must.Do(t, err)
	repotest.Apply(t, r, `{"op":"put","table":"t","key":"p","fields":{"n":7}}`)

	// The deletion can still be undone, so the branch's objects are kept.
	collect(t, r)
	if b, err := r.Resolve(ctx, tip.String()); err != nil || b.ID != tip {
		t.Fatalf("the head of a branch that can come back is %s, %v", b.ID.Short(), err)
	}
	forgetOperations(t, fs)
	g := collect(t, r)
	if g.ObjectsAfter >= g.ObjectsBefore || g.BytesAfter >= g.BytesBefore {
		t.Errorf("collected %+v", g)
	}
	if _, err := r.Resolve(ctx, tip.String()); !errors.Is(err, repo.ErrNoRevision) {
		t.Errorf("what nothing leads to: %v", err)
	}
	if b, err := r.Resolve(ctx, "kept"); err != nil || b.ID != lost {
		t.Errorf("tag: %v", err)
	}
	repotest.WantField(t, r, "p", "n", "7")
	repotest.Sound(t, r)
	before := repotest.Snapshot(t, fs)
	g = collect(t, r)
	if g.ObjectsBefore != g.ObjectsAfter || g.BytesBefore != g.BytesAfter || repotest.Snapshot(t, fs) != before {
		t.Errorf("collecting twice changed something: %+v", g)
	}
	repotest.Commit(t, r, "after")
	repotest.Sound(t, r)
}

func TestGCKeepsWhatUndoNeeds(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	r := repotest.New(t)
	repotest.Put(t, r, "a", "n", 1)
	repotest.Apply(t, r, `{"op":"put","table":"t","key":"p","fields":{"n":7}}`)
	repotest.Commit(t, r, "to be taken back")
	collect(t, r)
	_, err := r.Undo(ctx)
	must.Do(t, err)
	repotest.WantField(t, r, "p", "n", "7")
	if st, err := r.Status(ctx); err != nil || st.Pending != 1 || st.Height != 1 {
		t.Errorf("status %+v, %v", st, err)
	}
	collect(t, r)
	_, err = r.Undo(ctx) // undoing the undo restores the commit
	must.Do(t, err)
	if st, err := r.Status(ctx); err != nil || st.Pending != 0 || st.Height != 2 {
		t.Errorf("status %+v, %v", st, err)
	}
	repotest.Sound(t, r)
}

func TestGCKeepsLargePools(t *testing.T) {
	t.Parallel()
	fs := faultfs.New()
	r := repotest.Init(t, fs, repotest.Options(t))
	repotest.Put(t, r, "a", "n", 1)
	var lines []string
	for i := range 2 * branch.MaterialiseTransactions {
		lines = append(lines, fmt.Sprintf(`{"op":"put","table":"t","key":"row %d","fields":{"n":%d}}`, i, i))
	}
	repotest.Apply(t, r, lines...)
	forgetOperations(t, fs)
	collect(t, r)
	repotest.Sound(t, r)
	repotest.WantField(t, r, "row 99", "n", "99")
	repotest.Commit(t, r, "large")
	repotest.Sound(t, r)
}

func TestGCRefusesWhereSomethingIsMissing(t *testing.T) {
	t.Parallel()
	fs := faultfs.New()
	r := repotest.Init(t, fs, repotest.Options(t))
	repotest.Put(t, r, "a", "n", 1)
	must.Do(t, r.Close())
	repotest.Lose(t, fs, object.KindChunk)
	r, err := repo.Open(fs, repotest.Options(t))
	must.Do(t, err)
	defer r.Close()
	before := repotest.Snapshot(t, fs)
	if _, err := r.GC(t.Context()); !errors.Is(err, store.ErrCorrupt) {
		t.Errorf("gc: %v", err)
	}
	if repotest.Snapshot(t, fs) != before {
		t.Error("the refused collection changed something")
	}
}

// The receipts of these calls are larger than any object may be.
func TestGCKeepsThePiecesOfALargeRecord(t *testing.T) {
	t.Parallel()
	ctx, r := t.Context(), repotest.New(t)
	_, err := r.SetContract(ctx, "log", []byte("CREATE FUNCTION say(what TEXT) AS EMIT said(what); END;"))
	must.Do(t, err)
	repotest.Apply(t, r, numberedLines(`{"call":"log.say","args":["#"]}`, 0, 30_000)...)
	b, err := r.Resolve(ctx, repotest.Commit(t, r, "large").Block.String())
	must.Do(t, err)
	objects := repotest.Chain(r).Objects
	list, err := objects.Get(ctx, b.Header.Receipts)
	must.Do(t, err)
	pieces, err := object.BlobLeaves(list)
	if err != nil || len(pieces) == 0 {
		t.Fatalf("the receipts are in %d pieces: %v", len(pieces), err)
	}

	collect(t, r)
	for _, h := range pieces {
		_, err := objects.Get(ctx, h)
		must.Do(t, err)
	}
}

func TestAcceptedSubmissionKeepsItsFileAndItsBranch(t *testing.T) {
	t.Parallel()
	ctx, r := t.Context(), repotest.New(t)
	repotest.Put(t, r, "a", "n", 1)
	file := filetable.Placement{File: filetable.File{Path: "invoice.txt"}}
	must.Do(t, file.Store(ctx, r.Inside(), "master", "", strings.NewReader("paid")))
	transactions, err := file.Transactions(ctx, r.Inside(), "master")
	must.Do(t, err)
	held, err := r.SubmitLines(ctx, strings.NewReader(""), repo.SubmitRequest{Transactions: transactions, Hold: true})
	must.Do(t, err)
	repotest.Submit(t, r, *held.Signed)

	collect(t, r)
	if _, err := r.RenameBranch(ctx, "master", "main"); !errors.Is(err, repo.ErrShared) {
		t.Fatalf("renaming the branch: %v", err)
	}
	_, err = r.SealSubmissions(ctx, "master")
	must.Do(t, err)
	if got := contentsOf(t, r, "HEAD"); got["invoice.txt"] != "paid" {
		t.Errorf("the files are %v", got)
	}
}
