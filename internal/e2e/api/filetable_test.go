package api_test

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/blobstore"
	"aergo/ops/filetable"
	"aergo/repo"
	"aergo/repo/lock"
)

func putFileContents(t *testing.T, r *repo.Repo, req filetable.PutRequest, files map[string]string) filetable.ChangeResult {
	t.Helper()
	var in bytes.Buffer
	p := filetable.NewPacker(&in)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		must.Do(t, p.Add(filetable.Header{Path: name, Type: filetable.MediaType(name)}, strings.NewReader(files[name])))
	}
	must.Do(t, p.Close())
	out, err := r.PutFiles(t.Context(), &in, req)
	must.Do(t, err)
	return out
}

// contentsOf returns the contents of a repository's stored files at a revision, by path.
func contentsOf(t *testing.T, r *repo.Repo, at string) map[string]string {
	t.Helper()
	var all []filetable.File
	must.Do(t, r.ListFiles(t.Context(), filetable.ListRequest{At: at}, func(f filetable.File) error {
		all = append(all, f)
		return nil
	}))
	out := map[string]string{}
	for _, f := range all {
		var text []byte
		must.Do(t, r.ReadFile(t.Context(), filetable.ReadRequest{SizeBytes: f.SizeBytes, Hash: f.Hash, Count: f.SizeBytes},
			func(part []byte) error {
				text = append(text, part...)
				return nil
			}))
		out[f.Path] = string(text)
	}
	return out
}

// TestPutFilesInPortionsGivesSameState puts many files in one request, which is executed in portions, and the
// same files in small requests. Both must lead to the same state.
func TestPutFilesInPortionsGivesSameState(t *testing.T) {
	t.Parallel()
	files := map[string]string{}
	for i := range 3000 {
		files[fmt.Sprintf("a/%d/%d.txt", i%7, i)] = strings.Repeat("x", i%50)
	}
	many, few := repotest.New(t), repotest.New(t)
	if out := putFileContents(t, many, filetable.PutRequest{}, files); out.Files != 3000 || out.Transactions != 3001 {
		t.Errorf("put %+v", out)
	}
	if out := putFileContents(t, many, filetable.PutRequest{}, files); out.Transactions != 0 || out.Unchanged != 3000 {
		t.Errorf("put again: %+v", out)
	}
	for part := range slices.Chunk(slices.Sorted(maps.Keys(files)), 200) {
		some := map[string]string{}
		for _, name := range part {
			some[name] = files[name]
		}
		putFileContents(t, few, filetable.PutRequest{}, some)
	}
	repotest.Commit(t, many, "many")
	repotest.Commit(t, few, "few")
	one, err := many.Resolve(t.Context(), "HEAD")
	must.Do(t, err)
	other, err := few.Resolve(t.Context(), "HEAD")
	must.Do(t, err)
	if one.State != other.State {
		t.Error("the states differ")
	}
	if got := contentsOf(t, many, ""); !maps.Equal(got, files) {
		t.Errorf("%d files came back, want %d", len(got), len(files))
	}
	repotest.Sound(t, many)
	everything := ""
	if out := putFileContents(t, many, filetable.PutRequest{Mirror: &everything}, map[string]string{"only": "one"}); out.Removed != 3000 {
		t.Errorf("mirrored: %+v", out)
	}
}

// TestSlowFileInputDoesNotBlockOtherWriters stalls the input in the middle of a large file. Another handle
// must be able to change the repository meanwhile.
func TestSlowFileInputDoesNotBlockOtherWriters(t *testing.T) {
	t.Parallel()
	fs, opts := faultfs.New(), repotest.Options(t)
	opts.Lock = lock.NewMemory("ada")
	r := repotest.Init(t, fs, opts)
	other, err := repo.Open(fs, opts)
	must.Do(t, err)
	in, out := io.Pipe()
	done := make(chan error, 1)
	go func() {
		_, err := r.PutFiles(t.Context(), in, filetable.PutRequest{})
		done <- err
	}()
	p := filetable.NewPacker(out)
	data := make([]byte, 40<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(data)
	halt := func() error {
		repotest.Apply(t, other, repotest.PutLine("a", 1))
		return nil
	}
	must.Do(t, p.Add(filetable.Header{Path: "slow"},
		io.MultiReader(bytes.NewReader(data[:20<<20]), &hookReader{halt}, bytes.NewReader(data[20<<20:]))))
	must.Do(t, errors.Join(p.Close(), out.Close(), <-done))
	if got := contentsOf(t, r, "")["slow"]; got != string(data) {
		t.Errorf("%d bytes have come back, or others", len(got))
	}
	must.Do(t, errors.Join(other.Close(), r.Close()))
}

// hookReader is an empty reader that calls fn before it reports EOF.
type hookReader struct{ fn func() error }

func (h *hookReader) Read([]byte) (int, error) { return 0, cmp.Or(h.fn(), io.EOF) }

// TestGCKeepsReachableFileContents checks that garbage collection removes only file contents that are
// unreachable from blocks, uncommitted transactions and the undo history.
func TestGCKeepsReachableFileContents(t *testing.T) {
	t.Parallel()
	fs := faultfs.New()
	r := repotest.Init(t, fs, repotest.Options(t))
	putFileContents(t, r, filetable.PutRequest{}, map[string]string{"old": "old", "kept": "kept"})
	repotest.Commit(t, r, "first")
	putFileContents(t, r, filetable.PutRequest{}, map[string]string{"old": "new"})
	lost, err := r.StoreFile(t.Context(), strings.NewReader("nobody names this"))
	must.Do(t, err)
	_, err = r.GC(t.Context())
	must.Do(t, err)
	if got := contentsOf(t, r, "HEAD"); got["old"] != "old" {
		t.Errorf("of a block: %v", got)
	}
	if got := contentsOf(t, r, ""); got["old"] != "new" || got["kept"] != "kept" {
		t.Errorf("of what is pending: %v", got)
	}
	err = r.ReadFile(t.Context(), filetable.ReadRequest{SizeBytes: lost.SizeBytes, Hash: lost.Hash, Count: 1},
		func([]byte) error { return nil })
	if !errors.Is(err, blobstore.ErrNotHere) {
		t.Errorf("what nothing names: %v", err)
	}
	report, err := r.Fsck(t.Context())
	must.Do(t, err)
	if len(report.Problems) > 0 || report.Files != 3 {
		t.Errorf("fsck: %+v", report)
	}
}

// TestCollectionBetweenStoreAndRow collects garbage after part of a file is stored but before a row refers to
// it. The row must then be refused.
func TestCollectionBetweenStoreAndRow(t *testing.T) {
	t.Parallel()
	r := repotest.New(t)
	var in bytes.Buffer
	p := filetable.NewPacker(&in)
	must.Do(t, p.Add(filetable.Header{Path: "a"}, strings.NewReader("a")))
	must.Do(t, p.Close())
	_, err := r.StoreFile(t.Context(), strings.NewReader("garbage"))
	must.Do(t, err)
	big := strings.NewReader(strings.Repeat("0123456789abcdef", 8<<20)) // larger than the write buffer
	var more bytes.Buffer
	p = filetable.NewPacker(&more)
	must.Do(t, p.Add(filetable.Header{Path: "big"}, big))
	must.Do(t, p.Close())
	_, err = r.PutFiles(t.Context(), &gcReader{t: t, repo: r, in: &more, after: 100 << 20}, filetable.PutRequest{})
	if !errors.Is(err, blobstore.ErrCollected) {
		t.Errorf("a collection in between: %v", err)
	}
}

// gcReader is a reader that runs a garbage collection once, in the middle of its input.
type gcReader struct {
	t     *testing.T
	repo  *repo.Repo
	in    *bytes.Buffer
	after int
	done  bool
}

// Read implements io.Reader.
func (c *gcReader) Read(p []byte) (int, error) {
	n, err := c.in.Read(p)
	c.after -= n
	if c.after < 0 && !c.done {
		c.done = true
		_, gcErr := c.repo.GC(c.t.Context())
		must.Do(c.t, gcErr)
	}
	return n, err
}

func TestPathsThatLeadOut(t *testing.T) {
	t.Parallel()
	for _, p := range []string{"", ".", "..", "/a", "a/", "a//b", "a/../b", "./a", "a\x00b", "a\nb", strings.Repeat("a", 2000)} {
		if err := filetable.CheckPath(p); !errors.Is(err, filetable.ErrPath) {
			t.Errorf("%q: %v", p, err)
		}
	}
	for _, p := range []string{"a", "a b/c.d", ".hidden", "ä/..b"} {
		if err := filetable.CheckPath(p); err != nil {
			t.Errorf("%q: %v", p, err)
		}
	}
}

func TestFilePatternsMatchNamesAndParentFolders(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		pattern, path string
		want          bool
	}{
		{"*.png", "a/b.png", true}, {"*.png", "b.png", true}, {"*.png", "b.png.txt", false},
		{"a/*", "a/b", true}, {"a/*", "a/b/c", true}, {"a/*", "b/a", false},
		{"a", "a/b/c", true}, {"a/b", "a/b/c", true}, {"a/b", "a/bc", false},
	} {
		if got := filetable.Matches(c.pattern, c.path); got != c.want {
			t.Errorf("%q on %q: %v", c.pattern, c.path, got)
		}
	}
}
