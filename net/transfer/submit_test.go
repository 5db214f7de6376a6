package transfer

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/blobstore"
	"aergo/ops/filetable"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// keepSealing seals the repository's accepted submissions into blocks in the background, until the test ends.
func keepSealing(t *testing.T, r *repo.Repo) {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- r.KeepSealing(ctx, repo.SealPolicy{Interval: 1}) }()
	t.Cleanup(func() {
		stop()
		must.Do(t, <-ended)
	})
}

func TestSubmissionsOverAStream(t *testing.T) {
	ctx := t.Context()
	w := newWorld(t)
	w.OnDisk = true
	up := w.init("up", "ada")
	repotest.Put(t, up, "a", "n", 1)
	clone := w.clone("test://up", "ada")

	// Without a background sealer, the submission is sealed immediately.
	out, err := clone.SubmitLines(ctx, strings.NewReader(repotest.PutLine("a", 2)),
		repo.SubmitRequest{Remote: "origin", Branch: "master", Wait: repo.UntilNow})
	if err != nil || out.State != repo.SubmissionSealed || out.Changed || out.Receipt == nil {
		t.Fatalf("submitted %+v, %v", out, err)
	}
	keepSealing(t, up)
	out, err = clone.SubmitLines(ctx, strings.NewReader(repotest.PutLine("a", 3)+"\n"+repotest.PutLine("b", 1)),
		repo.SubmitRequest{Remote: "origin", Branch: "master", Wait: repo.UntilNow})
	must.Do(t, err)
	if x := out.Exclusions(); len(x) != 1 || x[0].Reason != object.ReasonFieldChanged || x[0].Table != "t" {
		t.Errorf("excluded are %+v", x)
	}
	after, err := clone.Followed(ctx, "origin", "master", out.Batch, repo.UntilBlock)
	if err != nil || after.State != repo.SubmissionSealed || after.Changed || after.Receipt.ID != out.Receipt.ID || len(after.Excluded) != 1 {
		t.Errorf("afterwards %+v, %v", after, err)
	}
	if _, err := clone.Followed(ctx, "origin", "master", object.Hash{1}, repo.UntilBlock); !errors.Is(err, repo.ErrNoSubmission) {
		t.Errorf("what was never submitted: %v", err)
	}
	repotest.WantField(t, up, "a", "n", "2")
	repotest.WantField(t, up, "b", "n", "1")
	repotest.Sound(t, up)
}

// TestFilesComeWithSubmissions submits a row with a file that the server lacks, so that the client must send
// it too. A client that may not write to the branch cannot upload the file.
func TestFilesComeWithSubmissions(t *testing.T) {
	ctx := t.Context()
	w := newWorld(t)
	up := w.init("up", "ada")
	var first bytes.Buffer
	p := filetable.NewPacker(&first)
	must.Do(t, p.Add(filetable.Header{Path: "first"}, strings.NewReader("first")))
	must.Do(t, p.Close())
	_, err := up.PutFiles(ctx, &first, filetable.PutRequest{})
	must.Do(t, err)
	_, err = up.Commit(ctx, repo.CommitRequest{Message: "The first file"})
	must.Do(t, err)
	clone := w.clone("test://up", "ada")
	picture := strings.Repeat("picture ", 1<<18)
	f, err := clone.StoreFile(ctx, strings.NewReader(picture))
	must.Do(t, err)
	line := fmt.Sprintf(`{"op":"put","table":"files","key":"a","fields":{"content":{"$bytes":{"hash":"%s","size":%d}}}}`, f.Hash, f.SizeBytes)
	submit := func() error {
		_, err := clone.SubmitLines(ctx, strings.NewReader(line), repo.SubmitRequest{Remote: "origin", Branch: "master", Wait: repo.UntilNow})
		return err
	}
	w.denied["ada up write"] = ErrDenied
	if err := submit(); !errors.Is(err, ErrDenied) {
		t.Errorf("who may not write: %v", err)
	}
	delete(w.denied, "ada up write")
	must.Do(t, submit())
	var got strings.Builder
	must.Do(t, up.ReadFile(ctx, filetable.ReadRequest{Hash: f.Hash, SizeBytes: f.SizeBytes, Count: f.SizeBytes}, func(part []byte) error {
		got.Write(part)
		return nil
	}))
	if got.String() != picture {
		t.Errorf("%d bytes came", got.Len())
	}
	line = strings.Replace(line, f.Hash.String(), object.Sum([]byte("nowhere")).String(), 1)
	if err := submit(); !errors.Is(err, blobstore.ErrNotHere) {
		t.Errorf("a file that nobody has: %v", err)
	}
	repotest.Sound(t, up)
}

// TestSubmissionsAreTakenOnce breaks the stream at many offsets during a submission. The retries must get the
// same receipt, and the batch must enter only one block.
func TestSubmissionsAreTakenOnce(t *testing.T) {
	ctx := t.Context()
	w := newWorld(t)
	w.OnDisk = true
	up := w.init("up", "ada")
	repotest.Put(t, up, "a", "n", 1)
	clone := w.clone("test://up", "ada")
	keepSealing(t, up)
	s := repotest.Draft(t, clone, "master", repotest.PutLine("b", 1))
	w.client.Attempts = 2
	var first repo.SubmitResult
	for n := 1; n < 1200; n += 60 {
		count := 0
		once := func() int {
			count++
			if count > 2 { // both directions of the first stream
				return plenty
			}
			return n
		}
		w.cutAfter(once, once)
		c, err := w.open(ctx, "ada", "up")
		if err != nil {
			continue // the stream broke during the greeting; try the next offset
		}
		out, err := c.Submit(ctx, s)
		if err != nil {
			t.Fatalf("lost after %d bytes: %v", n, err)
		}
		if first.Receipt == nil {
			first = out
		}
		if out.Batch != first.Batch || out.Receipt == nil || out.Receipt.ID != first.Receipt.ID || out.Receipt.Verify() != nil {
			t.Errorf("lost after %d bytes: %+v", n, out)
		}
	}
	if first.Receipt == nil {
		t.Fatal("nothing came through")
	}
	if out, err := up.Submission(ctx, "master", first.Batch, repo.UntilBlock); err != nil ||
		out.State != repo.SubmissionSealed || out.Changed {
		t.Fatalf("it is %+v, %v", out, err)
	}
	batches := 0
	must.Do(t, up.Log(ctx, "", 0, func(b repo.Block) error { batches += len(b.Batches); return nil }))
	if batches != 2 {
		t.Errorf("%d batches are in blocks", batches)
	}
}

// TestDirectoryChangesAreMadeOnce breaks the stream at many offsets during a change of the Directory. The
// change must be applied only once.
func TestDirectoryChangesAreMadeOnce(t *testing.T) {
	ctx := t.Context()
	w := newWorld(t)
	up := w.init("up", "ada")
	s, err := up.SignDirectory(ctx,
		repo.DirectoryChange{Changes: []directory.Change{{Grant: &directory.Grant{Subject: "anyone", Pattern: "*", May: directory.Read}}}})
	must.Do(t, err)
	w.client.Attempts = 2
	var made repo.DirectoryChangeResult
	for n := 1; n < 1200; n += 60 {
		count := 0
		once := func() int {
			count++
			if count > 2 { // both directions of the first stream
				return plenty
			}
			return n
		}
		w.cutAfter(once, once)
		c, err := w.open(ctx, "ada", "up")
		if err != nil {
			continue // the stream broke during the greeting; try the next offset
		}
		done, err := c.Govern(ctx, s)
		if err != nil || made.Height > 0 && done != made {
			t.Fatalf("lost after %d bytes: %+v, %v, not %+v", n, done, err, made)
		}
		made = done
	}
	if now, err := up.Directory(ctx); err != nil || made.Height != 1 || now.Block != made.Block || len(now.Grants) != 1 {
		t.Errorf("it is %+v after %+v, %v", now, made, err)
	}
}

// TestSubmissionsAreRefusedInTheirWords checks that the reason for a refusal reaches the client, that the
// conversation stays usable, and that a peer without read access learns nothing.
func TestSubmissionsAreRefusedInTheirWords(t *testing.T) {
	ctx := t.Context()
	w := newWorld(t)
	up := w.init("up", "ada")
	repotest.Put(t, up, "a", "n", 1)
	clone := w.clone("test://up", "ada")
	good := repotest.Draft(t, clone, "master", repotest.PutLine("b", 1))
	c, err := w.open(ctx, "ada", "up")
	must.Do(t, err)
	bad := func(change func(*repo.Submission)) repo.Submission {
		s := good
		change(&s)
		return s
	}
	for what, test := range map[string]struct {
		s  repo.Submission
		is error
	}{
		"another seal":   {bad(func(s *repo.Submission) { s.Seal = make([]byte, 64) }), key.ErrBadSignature},
		"no chunk":       {bad(func(s *repo.Submission) { s.Chunks = nil }), branch.ErrInvalid},
		"no batch":       {bad(func(s *repo.Submission) { s.Batch = []byte{1} }), object.ErrMalformed},
		"the Directory":  {bad(func(s *repo.Submission) { s.Branch = "" }), branch.ErrInvalid},
		"another branch": {bad(func(s *repo.Submission) { s.Branch = "nowhere" }), ref.ErrNotFound},
		"too large":      {bad(func(s *repo.Submission) { s.Chunks = make([][]byte, 6); fillChunks(s.Chunks) }), repo.ErrTooLarge},
		"far too large":  {bad(func(s *repo.Submission) { s.Chunks = make([][]byte, 9); fillChunks(s.Chunks) }), ErrTooLarge},
	} {
		if out, err := c.Submit(ctx, test.s); !errors.Is(err, test.is) {
			t.Errorf("%s: %+v, %v", what, out, err)
		}
	}
	if out, err := c.Submit(ctx, good); err != nil || out.State != repo.SubmissionSealed {
		t.Errorf("then a good one is %+v, %v", out, err)
	}
	w.mu.Lock()
	w.denied["eve up read"] = ErrDenied
	w.mu.Unlock()
	if _, err := w.open(ctx, "eve", "up"); !errors.Is(err, repo.ErrNoRepository) {
		t.Errorf("who may not read: %v", err)
	}
	// A repository that does not support submissions answers with an error.
	w.wrapRepository("up", func(r Repository) Repository { return onlyMerges{r} })
	c, err = w.open(ctx, "ada", "up")
	must.Do(t, err)
	if _, err := c.Submit(ctx, good); !errors.Is(err, ErrProtocol) {
		t.Errorf("where none are taken: %v", err)
	}
}

func fillChunks(chunks [][]byte) {
	for i := range chunks {
		chunks[i] = make([]byte, object.MaxSizeBytes)
	}
}

// onlyMerges hides a repository's optional interfaces, such as the one for submissions.
type onlyMerges struct{ Repository }
