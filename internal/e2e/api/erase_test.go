package api_test

import (
	"errors"
	"strings"
	"syscall"
	"testing"

	"github.com/go-git/go-billy/v5"

	"aergo/branch/erasure"
	"aergo/consensus/directory"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/backup"
	redact "aergo/ops/erase"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

const secret = "hunter2-hunter2"

func noteLine(key, text string) string {
	return `{"op":"put","table":"t","key":"` + key + `","fields":{"note":"` + text + `"}}`
}

// newRepoWithLeak creates a repository in which secret was committed on master, inherited by the branch
// feature, and later overwritten on master.
func newRepoWithLeak(t *testing.T, w *repotest.World) *repo.Repo {
	t.Helper()
	a := w.Init("a", "ada")
	commit := func(lines ...string) {
		repotest.Apply(t, a, lines...)
		repotest.Commit(t, a, "c")
	}
	commit(noteLine("x", "hello"), noteLine("y", "other"))
	commit(noteLine("x", secret))
	repotest.CheckoutNew(t, a, "feature")
	commit(noteLine("y", "on feature"))
	repotest.Checkout(t, a, "master")
	commit(noteLine("z", "beside it"))
	commit(noteLine("x", "call back"))
	commit(noteLine("z", "later"))
	return a
}

func eraseSecret(t *testing.T, r *repo.Repo) repo.EraseResult {
	t.Helper()
	out, err := r.Erase(t.Context(), repo.EraseRequest{Table: "t", Key: "x", Fields: []string{"note"}, Reason: "pasted"})
	must.Do(t, err)
	return out
}

func isErasing(t *testing.T, r *repo.Repo) bool {
	t.Helper()
	is, err := redact.IsInterrupted(r.Inside())
	must.Do(t, err)
	return is
}

func wantNote(t *testing.T, r repo.API, at, want string) {
	t.Helper()
	row, err := r.Get(t.Context(), "t", "x", at)
	must.Do(t, err)
	var note []byte
	for _, f := range row.Fields {
		if f.Name == "note" {
			note = f.Enc
		}
	}
	if !strings.HasSuffix(string(note), want) {
		t.Errorf("at %q the note is %q, want %q", at, note, want)
	}
}

// checkErased checks that r is intact before and after garbage collection, and that no object or file in fs
// contains secret.
func checkErased(t *testing.T, r *repo.Repo, fs billy.Filesystem) {
	t.Helper()
	repotest.Sound(t, r)
	_, err := r.GC(t.Context())
	must.Do(t, err)
	repotest.Sound(t, r)
	if in := repotest.Holders(t, fs, secret); len(in) > 0 {
		t.Errorf("the secret is in %v", in)
	}
}

// TestErasedValueStaysErasedAfterClonePullAndMerge erases a secret, and checks that it stays erased through
// clones, pulls and a merge.
func TestErasedValueStaysErasedAfterClonePullAndMerge(t *testing.T) {
	t.Parallel()
	repotest.Everywhere(t, func(t *testing.T, w *repotest.World) {
		a := newRepoWithLeak(t, w)
		old := w.Clone("a", "old", "bob")
		if len(repotest.Holders(t, w.Paths["a"], secret)) == 0 {
			t.Fatal("the secret is nowhere")
		}
		out := eraseSecret(t, a)
		if out.Values != 2 || out.Blocks < 3 || len(out.Tags) != 1 {
			t.Errorf("erased %+v", out)
		}
		wantNote(t, a, "", "call back")
		wantNote(t, a, "feature", "erased: pasted")
		wantNote(t, a, "HEAD~3", "erased: pasted")
		checkErased(t, a, w.Paths["a"])

		fresh := w.Clone("a", "fresh", "carol")
		wantNote(t, fresh, "origin/feature", "erased: pasted")
		checkErased(t, fresh, w.Paths["fresh"])

		_, err := old.Pull(t.Context(), repo.PullRequest{})
		must.Do(t, err)
		wantNote(t, old, "origin/feature", "erased: pasted")
		checkErased(t, old, w.Paths["old"])

		_, err = a.Merge(t.Context(), repo.MergeRequest{Source: "feature"})
		must.Do(t, err)
		wantNote(t, a, "", "call back")
		checkErased(t, a, w.Paths["a"])
		_, err = old.Pull(t.Context(), repo.PullRequest{})
		must.Do(t, err)
		checkErased(t, old, w.Paths["old"])
	})
}

// TestEraseIsFinal checks that neither undo nor deleting its tag reverses an erasure.
func TestEraseIsFinal(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	a := newRepoWithLeak(t, w)
	tag := eraseSecret(t, a).Tags[0]
	must.Do(t, a.Close())
	a, err := repo.Open(w.Paths["a"], w.Options("ada", "a")) // a new handle, with nothing cached
	must.Do(t, err)
	if _, err := a.DeleteTag(t.Context(), tag); !errors.Is(err, redact.ErrFinal) {
		t.Errorf("deleting the tag gives %v", err)
	}
	if _, err := a.Undo(t.Context()); !errors.Is(err, redact.ErrFinal) {
		t.Errorf("undo gives %v", err)
	}
	if _, err := a.DeleteTag(t.Context(), tag); !errors.Is(err, redact.ErrFinal) {
		t.Errorf("deleting the tag gives %v", err)
	}
	if _, err := a.Erase(t.Context(), repo.EraseRequest{Table: "t", Key: "x", Reason: "again"}); !errors.Is(err, repo.ErrNothing) {
		t.Errorf("erasing again gives %v", err)
	}
	checkErased(t, a, w.Paths["a"])
}

// TestEraseWhereOthersWork erases a value while a clone has commits built on it. The clone's push is refused
// until it has pulled the erasure.
func TestEraseWhereOthersWork(t *testing.T) {
	t.Parallel()
	for name, line := range map[string]string{
		"another row": noteLine("w", "mine"), "the same field": noteLine("x", "mine"), "the whole row": `{"op":"del","table":"t","key":"x"}`,
	} {
		t.Run(name, func(t *testing.T) {
			w := repotest.NewWorld(t)
			a := newRepoWithLeak(t, w)
			w.Change(a, repotest.Added("bob"), repotest.Granted("bob", "*", directory.Write))
			b, _ := w.CloneOf("b", "bob", repo.CloneRequest{From: "a", Branch: "feature"})
			repotest.Apply(t, b, line)
			repotest.Commit(t, b, "mine")
			eraseSecret(t, a)
			_, err := b.Push(t.Context(), repo.PushRequest{})
			if !errors.Is(err, redact.ErrErased) {
				t.Errorf("a push before the pull gives %v", err)
			}
			checkErased(t, a, w.Paths["a"])
			_, err = b.Pull(t.Context(), repo.PullRequest{})
			must.Do(t, err)
			checkErased(t, b, w.Paths["b"])
			_, err = b.Push(t.Context(), repo.PushRequest{})
			must.Do(t, err)
			checkErased(t, a, w.Paths["a"])
			checkErased(t, b, w.Paths["b"])
			c := w.Clone("a", "c", "carol")
			checkErased(t, c, w.Paths["c"])
		})
	}
}

// TestEraseAsksForRights checks that a clone cannot erase history made in the original repository unless its
// user has the right to do so there.
func TestEraseAsksForRights(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	a := newRepoWithLeak(t, w)
	b := w.Clone("a", "b", "bob")
	req := repo.EraseRequest{Table: "t", Key: "x", Reason: "mine"}
	if _, err := b.Erase(t.Context(), req); !errors.Is(err, redact.ErrNotYours) {
		t.Errorf("erasing ada's work gives %v", err)
	}
	w.Change(a, repotest.Added("bob"), repotest.Granted("bob", "*", directory.Admin))
	_, err := b.Fetch(t.Context(), "", "")
	must.Do(t, err)
	a2 := w.Clone("a", "a2", "ada")
	_, err = a2.Erase(t.Context(), req)
	must.Do(t, err)
	_, err = a2.Push(t.Context(), repo.PushRequest{})
	must.Do(t, err)
	checkErased(t, a, w.Paths["a"])
}

// TestErasuresFollowChangesOfAdministrators lets bob erase a value as an administrator, and again after he
// has lost that right. The first erasure stays valid, and the push of the second is refused.
func TestErasuresFollowChangesOfAdministrators(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	a := w.Init("a", "ada")
	// The text that replaces the erased value breaks this rule, so the affected blocks are valid only through
	// the erasure's signature.
	_, err := a.SetContract(t.Context(), "c", []byte("CREATE TABLE t (id TEXT PRIMARY KEY, note TEXT CHECK (note NOT LIKE 'erased%'));"))
	must.Do(t, err)
	repotest.Commit(t, a, "c")
	for _, line := range []string{noteLine("x", secret), noteLine("x", "call back"), noteLine("z", "beside it"), noteLine("z", "later")} {
		repotest.Apply(t, a, line)
		repotest.Commit(t, a, "c")
	}
	older := w.Clone("a", "older", "carol")
	w.Change(a, repotest.Added("bob"), repotest.Granted("bob", "*", directory.Admin))
	b := w.Clone("a", "b", "bob")
	eraseSecret(t, b)
	_, err = b.Push(t.Context(), repo.PushRequest{})
	must.Do(t, err)

	_, err = older.Pull(t.Context(), repo.PullRequest{})
	must.Do(t, err)
	checkErased(t, older, w.Paths["older"])

	w.Change(a, repotest.Granted("bob", "*", directory.Write))
	checkErased(t, a, w.Paths["a"])
	checkErased(t, w.Clone("a", "newer", "carol"), w.Paths["newer"])

	_, err = b.Erase(t.Context(), repo.EraseRequest{Table: "t", Key: "z", Reason: "too late"})
	must.Do(t, err) // the clone has not learned of the demotion
	wantErasureRefused(t, b)
}

// TestEraseInEveryKindOfClone checks that an erasure holds in shallow and filtered clones, in bundles and in
// backups.
func TestEraseInEveryKindOfClone(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	a := newRepoWithLeak(t, w)
	shallow, _ := w.CloneOf("before", "bob", repo.CloneRequest{From: "a", Depth: 4})
	eraseSecret(t, a)
	_, err := shallow.Pull(t.Context(), repo.PullRequest{})
	must.Do(t, err)
	checkErased(t, shallow, w.Paths["before"])
	// This branch starts at a commit that had the secret, and merges the transaction that overwrote it.
	_, err = a.CheckoutNew(t.Context(), "older", "master~2")
	must.Do(t, err)
	repotest.Apply(t, a, noteLine("v", "older"))
	repotest.Commit(t, a, "older")
	_, err = a.Merge(t.Context(), repo.MergeRequest{Source: "master"})
	must.Do(t, err)
	wantNote(t, a, "", "call back")
	repotest.Checkout(t, a, "master")
	for name, req := range map[string]repo.CloneRequest{
		"shallow": {Depth: 1}, "deeper": {Depth: 4}, "filtered": {Tables: []string{"t"}},
		"feature": {Branch: "feature", Depth: 1}, "old": {At: "master~3"},
	} {
		req.From = "a"
		r, _ := w.CloneOf(name, "bob", req)
		checkErased(t, r, w.Paths[name])
		if name == "shallow" {
			_, err := r.Deepen(t.Context(), repo.DeepenRequest{Depth: repo.Unshallow})
			must.Do(t, err)
			checkErased(t, r, w.Paths[name])
		}
	}
	files := w.Folder()
	_, err = backup.BundleFor(t.Context(), a.Inside(), files, "bundle", nil)
	must.Do(t, err)
	bundle, err := backup.OpenArchive(files, "bundle")
	must.Do(t, err)
	w.Paths["bundle"] = bundle
	r := w.Clone("bundle", "moved", "bob")
	checkErased(t, r, w.Paths["moved"])
	_, err = backup.Copy(t.Context(), backup.FromRepository(a.Inside()), backup.ToFile(files, "backup"))
	must.Do(t, err)
	saved, err := backup.OpenArchive(files, "backup")
	must.Do(t, err)
	w.Paths["restored"] = w.Folder()
	must.Do(t, restoreInto(t, saved, w.Paths["restored"]))
	r, err = repo.Open(w.Paths["restored"], w.Options("ada"))
	must.Do(t, err)
	checkErased(t, r, w.Paths["restored"])
}

// TestEraseEveryKindOfValue erases whole rows that held texts, numbers in typed columns, lists, long values
// and increments.
func TestEraseEveryKindOfValue(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	a := w.Init("a", "ada")
	long := strings.Repeat(secret, 20000)
	_, err := a.Import(t.Context(), strings.NewReader("id,n,born\nx,42,1970-01-01\ny,43,1971-01-01\n"),
		repo.ImportRequest{Table: "t", Key: []string{"id"}})
	must.Do(t, err)
	repotest.Commit(t, a, "typed")
	for _, lines := range [][]string{
		{`{"op":"put","table":"t","key":"x","fields":{"n":4711}}`}, {`{"op":"incr","table":"t","key":"x","fields":{"n":5}}`},
		{`{"op":"put","table":"u","key":"x","fields":{"l":["` + secret + `",2],"n":7}}`},
		{`{"op":"append","table":"u","key":"x","fields":{"l":"` + secret + `3"}}`},
		{`{"op":"put","table":"u","key":"x","fields":{"long":"` + long + `"}}`}, {`{"op":"put","table":"u","key":"x","fields":{"n":8}}`},
		{`{"op":"del","table":"u","key":"x"}`}, {`{"op":"del","table":"t","key":"x"}`},
	} {
		repotest.Apply(t, a, lines...)
		repotest.Commit(t, a, "c")
	}
	for _, name := range []string{"t", "u"} {
		_, err := a.Erase(t.Context(), repo.EraseRequest{Table: name, Key: "x", Reason: "asked for"})
		must.Do(t, err)
	}
	checkErased(t, a, w.Paths["a"])
	for _, at := range []string{"HEAD~1", "HEAD~4", "HEAD~7"} {
		must.Do(t, a.Rows(t.Context(), "t", at, func(repo.Row) error { return nil }))
		must.Do(t, a.Query(t.Context(), repo.QueryRequest{SQL: "SELECT * FROM t", At: at}, func(repo.QueryRow) error { return nil }))
	}
	must.Do(t, a.Diff(t.Context(), "HEAD~8", "HEAD~2", "", func(repo.Difference) error { return nil }))
	checkErased(t, w.Clone("a", "b", "bob"), w.Paths["b"])
}

// TestForgedErasuresAreRefusedByPushAndClone forges an erasure tag by which a mere writer replaces a chunk
// made in another repository. A push must not bring the tag, and cloning the forged history must fail.
func TestForgedErasuresAreRefusedByPushAndClone(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	a := newRepoWithLeak(t, w)
	w.Change(a, repotest.Added("bob"), repotest.Granted("bob", "*", directory.Write))
	b := w.Clone("a", "b", "bob")
	repotest.Put(t, b, "mine", "n", 1)
	head, err := repotest.Chain(b).Block(t.Context(), repotest.Head(t, a))
	must.Do(t, err)
	body, err := repotest.Chain(b).Body(t.Context(), head)
	must.Do(t, err)
	batch, err := repotest.Chain(b).Batch(t.Context(), body.Entries[0].Batch)
	must.Do(t, err)
	chunk, err := repotest.Chain(b).Chunk(t.Context(), batch, 0)
	must.Do(t, err)
	home, err := b.Home(t.Context())
	must.Do(t, err)
	must.Do(t, b.Close())

	other := (&object.Chunk{Names: append(chunk.Names, "another"), Transactions: chunk.Transactions}).Encode()
	record := erasure.Record{Chunks: []erasure.Replacement{{Object: batch.Chunks[0].Hash, By: object.Sum(other)}}}
	forged := object.Tag{
		Lineage: home.Lineage, Name: erasure.Prefix + "forged", Block: home.Directory,
		Tagger: repotest.Identity("bob"), Message: "x", TimeMillis: 1, Extensions: record.Extensions(),
	}
	data := forged.Encode()
	id := object.Sum(data)
	repotest.Forge(t, w.Paths["b"], func(to store.Writer) {
		sig := repotest.Key("bob").Sign(key.DomainTag, home.Lineage, id)
		must.Do(t, errors.Join(to.Put(object.KindChunk, object.Sum(other), other), to.PutSealed(object.KindTag, id, data, sig[:])))
	})
	must.Do(t, repotest.Refs(t, w.Paths["b"]).SetTag(t.Context(), ref.Tag{},
		ref.Tag{Name: ref.Name(forged.Name), Object: id, Block: forged.Block}))
	b, err = repo.Open(w.Paths["b"], w.Options("bob", "b"))
	must.Do(t, err)
	wantErasureRefused(t, b)
	repotest.Sound(t, a)
	if _, _, err := w.TryClone("c", "carol", repo.CloneRequest{From: "b"}); err == nil {
		t.Error("a clone takes the forged erasure")
	}
}

// TestEraseIsFinishedLater crashes an erasure at each write in turn. Afterwards the repository is either
// intact, or fsck reports an unfinished erasure that gc or a repair completes.
func TestEraseIsFinishedLater(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	must.Do(t, newRepoWithLeak(t, w).Close())
	finished := map[string]int{}
	for crash := 1; ; crash++ {
		image := w.Paths["a"].(*faultfs.FS).Clone()
		r, err := repo.Open(image, w.Options("ada"))
		must.Do(t, err)
		image.SetPlan(faultfs.CrashAt(crash))
		_, err = r.Erase(t.Context(), repo.EraseRequest{Table: "t", Key: "x", Fields: []string{"note"}, Reason: "pasted"})
		if err == nil {
			break
		}
		_ = r.Close()
		after := image.SyncedClone()
		r, err = repo.Open(after, w.Options("ada"))
		must.Do(t, err)
		f, err := r.Fsck(t.Context())
		must.Do(t, err)
		for _, p := range f.Problems {
			if p.File != "erasing" {
				t.Errorf("stopped at write %d: %+v", crash, p)
			}
		}
		must.Do(t, r.Close())
		r, err = repo.Open(after, w.Options("ada")) // a new handle, with nothing cached
		must.Do(t, err)
		how := "nothing to do"
		switch {
		case len(f.Problems) > 0 && crash%2 == 0:
			how = "gc"
			_, err = r.GC(t.Context())
		case len(f.Problems) > 0:
			how = "repair"
			_, err = r.RepairStorage(t.Context())
		}
		must.Do(t, err)
		finished[how]++
		repotest.Sound(t, r)
		tags, err := r.Tags(t.Context())
		must.Do(t, err)
		if len(tags) > 0 {
			checkErased(t, r, after)
		}
		must.Do(t, r.Close())
	}
	if finished["gc"] == 0 || finished["repair"] == 0 || finished["nothing to do"] == 0 {
		t.Errorf("finished %v", finished)
	}
}

// TestEraseFinishesAnInterruptedErasure repeats an erasure after a crash, as a user would.
func TestEraseFinishesAnInterruptedErasure(t *testing.T) {
	t.Parallel()
	fs := faultfs.New()
	r := repotest.Init(t, fs, repotest.Options(t))
	for _, text := range []string{secret, "call back"} {
		repotest.Apply(t, r, noteLine("x", text))
		repotest.Commit(t, r, "c")
	}
	recorded := false
	fs.SetPlan(func(_ int, op faultfs.Op, name string) faultfs.Fault {
		recorded = recorded || op == faultfs.OpSync && strings.HasSuffix(name, "oplog")
		return faultfs.Fault{Crash: recorded && op == faultfs.OpRemove}
	})
	req := repo.EraseRequest{Table: "t", Key: "x", Reason: "pasted"}
	if _, err := r.Erase(t.Context(), req); !errors.Is(err, faultfs.ErrCrashed) {
		t.Fatal(err)
	}

	after := fs.SyncedClone()
	r, err := repo.Open(after, repotest.Options(t))
	must.Do(t, err)
	defer r.Close()
	_, err = r.Erase(t.Context(), req)
	must.Do(t, err)
	if in := repotest.Holders(t, after, secret); len(in) > 0 || isErasing(t, r) {
		t.Errorf("the erasure is unfinished, and the secret is in %v", in)
	}
	checkErased(t, r, after)
}

// TestErasingKeepsBranchesOfAnyName checks that an erasure keeps a branch whose name has the suffix of the
// damaged files that a repair sets aside.
func TestErasingKeepsBranchesOfAnyName(t *testing.T) {
	t.Parallel()
	r := newRepoWithLeak(t, repotest.NewWorld(t))
	_, err := r.CreateBranch(t.Context(), "goods.damaged", "")
	must.Do(t, err)
	eraseSecret(t, r)
	repotest.Branch(t, r, "goods.damaged")
}

// wantErasureRefused pushes, and checks that the remote refuses one tag and takes none.
func wantErasureRefused(t *testing.T, r *repo.Repo) {
	t.Helper()
	pushed, err := r.Push(t.Context(), repo.PushRequest{})
	must.Do(t, err)
	if len(pushed.Tags) > 0 || len(pushed.Conflicts) != 1 {
		t.Errorf("the remote takes the tags %v, and refuses %v", pushed.Tags, pushed.Conflicts)
	}
}

func TestEraseReachesTheFormsAfterAnInterruption(t *testing.T) {
	t.Parallel()
	fs := faultfs.New()
	r := repotest.Init(t, fs, repotest.Options(t))
	for _, text := range []string{secret, "call back"} {
		repotest.Apply(t, r, noteLine("x", text))
		repotest.Apply(t, r, `{"op":"put","table":"aergo-files","key":"t.csv","fields":{"table":"t","title":"On `+text+`"}}`)
		repotest.Commit(t, r, "c")
	}
	fs.SetPlan(func(_ int, op faultfs.Op, name string) faultfs.Fault {
		return faultfs.Fault{Crash: op == faultfs.OpRemove && strings.HasSuffix(name, "erasing")}
	})
	req := repo.EraseRequest{Table: "t", Key: "x", Reason: "pasted"}
	if _, err := r.Erase(t.Context(), req); !errors.Is(err, faultfs.ErrCrashed) {
		t.Fatal(err)
	}

	after := fs.SyncedClone()
	r, err := repo.Open(after, repotest.Options(t))
	must.Do(t, err)
	defer r.Close()
	_, err = r.Erase(t.Context(), req)
	must.Do(t, err)
	if in := repotest.Holders(t, after, secret); len(in) > 0 {
		t.Errorf("the secret is in %v", in)
	}
}

// stickyDisk only pretends to remove packs.
type stickyDisk struct{ billy.Filesystem }

func (d stickyDisk) Chroot(name string) (billy.Filesystem, error) {
	below, err := d.Filesystem.Chroot(name)
	return stickyDisk{below}, err
}

func (d stickyDisk) Remove(name string) error {
	if strings.HasSuffix(name, ".aergo") {
		return nil
	}
	return d.Filesystem.Remove(name)
}

func TestEraseFailsIfTheValueStaysOnTheDisk(t *testing.T) {
	t.Parallel()
	r := repotest.Init(t, stickyDisk{faultfs.New()}, repotest.Options(t))
	for _, text := range []string{secret, "call back"} {
		repotest.Apply(t, r, noteLine("x", text))
		repotest.Commit(t, r, "c")
	}
	_, err := r.Erase(t.Context(), repo.EraseRequest{Table: "t", Key: "x", Reason: "pasted"})
	if !errors.Is(err, syscall.EIO) || !isErasing(t, r) {
		t.Errorf("the erasure ends with %v", err)
	}
}
