package replica

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/go-git/go-billy/v5/util"

	"aergo/branch"
	"aergo/consensus"
	"aergo/consensus/directory"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/net/statemachine"
	stored "aergo/ops/blobstore"
	"aergo/ops/filetable"
	"aergo/ops/remote"
	"aergo/repo"
	"aergo/repo/lock"
	"aergo/repo/object"
	"aergo/repo/store"
)

// newFileWorld is like newWorld, but its delegates declare an edition that supports stored files.
func newFileWorld(t testing.TB, n int) *world {
	var known []directory.Change
	for i := range n {
		known = append(known, directory.KnownEdition(fmt.Sprintf("d%d", i), branch.Edition))
	}
	return newWorldWithEngine(t, directory.DPoS, n, known...)
}

// picture returns 3 MiB of pseudorandom file content, enough for several pieces.
func picture(seed byte) string {
	data := make([]byte, 3<<20)
	at := object.Sum([]byte{seed})
	for i := range data {
		if i%len(at) == 0 {
			at = object.Sum(at[:])
		}
		data[i] = at[i%len(at)]
	}
	return string(data)
}

// putFile adds a file to the repository without committing it.
func putFile(t testing.TB, r *repo.Repo, path, content string) {
	t.Helper()
	var in bytes.Buffer
	p := filetable.NewPacker(&in)
	must.Do(t, p.Add(filetable.Header{Path: path}, strings.NewReader(content)))
	must.Do(t, p.Close())
	_, err := r.PutFiles(t.Context(), &in, filetable.PutRequest{})
	must.Do(t, err)
}

// commitFile commits a file.
func commitFile(t testing.TB, r *repo.Repo, path, content string) object.FileRef {
	t.Helper()
	putFile(t, r, path, content)
	_, err := r.Commit(t.Context(), repo.CommitRequest{Message: path})
	must.Do(t, err)
	ref, err := object.CutFile(strings.NewReader(content), func(object.Hash, []byte) error { return nil })
	must.Do(t, err)
	return ref
}

// readFile returns the content of a file on the branch master.
func readFile(t testing.TB, r *repo.Repo, path string) (string, error) {
	t.Helper()
	var out strings.Builder
	err := r.ListFiles(t.Context(), filetable.ListRequest{At: "master"}, func(f filetable.File) error {
		if f.Path != path {
			return nil
		}
		return r.ReadFile(t.Context(), filetable.ReadRequest{Hash: f.Hash, SizeBytes: f.SizeBytes, Count: f.SizeBytes}, func(part []byte) error {
			out.Write(part)
			return nil
		})
	})
	return out.String(), err
}

// wantFile waits until the member's repository has a file with the given path and content.
func (m *member) wantFile(path, content string) {
	m.w.t.Helper()
	must.Become(m.w.t, fmt.Sprintf("%s at %s", path, m.name), func() bool {
		got, err := readFile(m.w.t, m.repo, path)
		return err == nil && got == content
	})
}

// clone makes a clone of a node's repository.
func (m *member) clone(who string) *repo.Repo {
	t := m.w.t
	opts := m.w.options(who)
	opts.OpenPath = func(_ context.Context, name string) (*repo.Repo, error) {
		other := m.w.member(name)
		return other.repo.As(t.Context(), other.options())
	}
	opts.Lock = lock.NewMemory(who)
	r, _, err := repo.Clone(t.Context(), faultfs.New(), opts, repo.CloneRequest{From: m.name})
	must.Do(t, err)
	t.Cleanup(func() { must.Do(t, r.Close()) })
	return r
}

// push pushes the branch master of a clone to the member, in the same steps as a daemon that receives a push.
func (m *member) push(from *repo.Repo) error {
	head, err := from.Resolve(m.w.t.Context(), "master")
	must.Do(m.w.t, err)
	if err := (statemachine.Machine{Repo: m.repo}).PrefetchPush(m.w.t.Context(), repo.AsRemote(from).Objects(), head.ID); err != nil {
		return err
	}
	return m.merge(m.w.t.Context(), from)
}

// merge is like push, but does not first distribute the contents of files to the delegates.
func (m *member) merge(ctx context.Context, from *repo.Repo) error {
	head, err := from.Resolve(ctx, "master")
	must.Do(m.w.t, err)
	objects := repo.AsRemote(from).Objects()
	return m.node.Do(ctx, m.repo, func(r *repo.Repo) error {
		_, err := r.Receive(ctx, objects, repo.RemoteMerge{Branch: "master", Head: head.ID})
		return err
	})
}

// TestFilesSurviveADelegate pushes a file to one of four delegates, and stops that delegate as soon as the
// push is final. The other delegates must have the file's content, and a clone must be able to get it from
// them.
func TestFilesSurviveADelegate(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newFileWorld(t, 4)
		w.startAll()
		author := w.member("d0").clone("d0")
		commitFile(t, author, "a.png", picture(1))
		must.Do(t, w.member("d0").push(author))
		w.member("d0").stop()
		for _, name := range w.names[1:] {
			w.member(name).wantFile("a.png", picture(1))
		}
		got, err := readFile(t, w.member("d2").clone("d2"), "a.png")
		must.Do(t, err)
		if got != picture(1) {
			t.Errorf("the clone has %d bytes", len(got))
		}
	})
}

// TestFilesAreSubmitted submits a row with a file to a node.
func TestFilesAreSubmitted(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newFileWorld(t, 4)
		w.startAll()
		m := w.member("d1")
		putFile(t, m.repo, "b.png", picture(2))
		_, _, err := m.repo.HandOver(t.Context(), repo.CommitRequest{As: "d0", Message: "Another picture"})
		must.Do(t, err)
		for _, name := range w.names {
			w.member(name).wantFile("b.png", picture(2))
		}
		ref := object.FileRef{SizeBytes: 5, Hash: object.Sum([]byte("nobody has it"))}
		_, err = m.repo.SubmitLines(t.Context(), strings.NewReader(fmt.Sprintf(`{"op":"put","table":"files","key":"c","fields":{"content":{"$bytes":{"hash":"%s","size":%d}}}}`, ref.Hash, ref.SizeBytes)),
			repo.SubmitRequest{As: "d0", Branch: "master", Wait: repo.UntilNow})
		if !errors.Is(err, stored.ErrNotHere) {
			t.Errorf("a file that is nowhere: %v", err)
		}
	})
}

// TestFilesOfAMerge fetches a commit with a file at one node and merges it there. A quorum of delegates must
// have the file before the merge.
func TestFilesOfAMerge(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newFileWorld(t, 4)
		w.startAll()
		author, m := w.member("d0").clone("d0"), w.member("d1")
		f := commitFile(t, author, "a.png", picture(1))
		head, err := author.Resolve(t.Context(), "master")
		must.Do(t, err)
		opts := m.options()
		opts.OpenPath = func(ctx context.Context, _ string) (*repo.Repo, error) { return author.As(ctx, w.options("d0")) }
		here, err := m.repo.As(t.Context(), opts)
		must.Do(t, err)
		_, err = here.Fetch(t.Context(), "author", "")
		must.Do(t, err)
		must.Do(t, remote.SpreadMerged(t.Context(), here.Inside(), head.ID))
		holders := 0
		for _, name := range w.names {
			lacking, err := stored.FindIncomplete(t.Context(), w.member(name).repo.Inside(), stored.SetOf(f))
			if err == nil && len(lacking) == 0 {
				holders++
			}
		}
		if holders < 3 {
			t.Errorf("%d delegates have the file", holders)
		}
		must.Do(t, m.node.Do(t.Context(), here, func(r *repo.Repo) error {
			_, err := r.Merge(t.Context(), repo.MergeRequest{Source: head.ID.String()})
			return err
		}))
		m.stop()
		w.member("d3").wantFile("a.png", picture(1))
	})
}

// TestFilesForWhoWasAway pushes a file while one of four delegates is offline. That delegate must fetch the
// file when it restarts.
func TestFilesForWhoWasAway(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newFileWorld(t, 4)
		w.startAll()
		author := w.member("d0").clone("d0")
		w.member("d3").stop()
		commitFile(t, author, "a.png", picture(1))
		must.Do(t, w.member("d0").push(author))
		w.member("d3").start()
		w.member("d3").wantFile("a.png", picture(1))
		w.member("d3").stop()
		must.Do(t, util.RemoveAll(w.member("d3").disk, "contents")) // as left by a version that stored no files
		w.member("d3").start()
		w.member("d3").wantFile("a.png", picture(1))
	})
}

// TestFilesNobodyElseHas has a delegate propose a block with a file whose content it withholds. The other
// delegates must not vote for that block, and must keep making their own. They accept the file once its
// content is available.
func TestFilesNobodyElseHas(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newFileWorld(t, 4)
		w.startAll()
		author, liar := w.member("d0").clone("d0"), w.member("d3")
		f := commitFile(t, author, "a.png", picture(1))
		must.Do(t, (statemachine.Machine{Repo: liar.repo}).TakeFiles(t.Context(), repo.AsRemote(author).Objects(), []object.FileRef{f}))
		liar.lies.setLie(nil, func(_ string, from repo.Source) repo.Source { return withholdingSource{from, f.Hash} })
		pushed := make(chan error, 1)
		w.spawn(func() { pushed <- liar.merge(t.Context(), author) })
		for i := range 5 {
			w.member("d0").submit(fmt.Sprintf("row %d", i))
			for _, name := range w.names[:3] {
				must.Become(t, name+" goes on", func() bool { return w.member(name).rows() == 2+i })
			}
		}
		for _, name := range w.names {
			tables, err := w.member(name).repo.Tables(t.Context(), "master")
			must.Do(t, err)
			if len(tables) != 1 {
				t.Errorf("%s takes a file for final that one delegate has: %+v", name, tables)
			}
		}
		liar.lies.setLie(nil, nil)
		must.Do(t, <-pushed)
		liar.stop()
		for _, name := range w.names[:3] {
			w.member(name).wantFile("a.png", picture(1))
		}
	})
}

// TestOnlyTheFinalBlockOfAHeightPassesWithoutItsFiles checks two blocks that name a file which no node has.
// Their height is final everywhere, but one of them is on a fork that has lost.
func TestOnlyTheFinalBlockOfAHeightPassesWithoutItsFiles(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorld(t, 4)
		w.startAll()
		w.member("d0").submit("a")
		w.awaitAgreement(2)

		n, source := w.member("d0").node, w.member("d1").id
		check := func(id object.Hash) error {
			file := object.FileRef{SizeBytes: 5, Hash: object.Sum([]byte("nobody has it"))}
			results := []error{&statemachine.AbsentFilesError{Files: []object.FileRef{file}}, nil}
			b := &consensus.Block{ID: id, Header: consensus.Header{Height: 1}}
			return n.checkWithFiles(t.Context(), b, source, fetchWait, func(processor) (err error) {
				err, results = results[0], results[1:]
				return err
			})
		}
		must.Become(t, "the final block passes", func() bool {
			ids, err := n.askBlockIDs(t.Context(), source, 1)
			return err == nil && check(ids[0]) == nil
		})
		if err := check(object.Sum([]byte("another fork"))); !errors.Is(err, stored.ErrNotHere) {
			t.Errorf("the check of the block that has lost ends with %v", err)
		}
	})
}

// withholdingSource is a source that claims not to have one object.
type withholdingSource struct {
	repo.Source
	what object.Hash
}

func (s withholdingSource) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	if h == s.what {
		return nil, store.ErrNotFound
	}
	return s.Source.Get(ctx, h)
}
