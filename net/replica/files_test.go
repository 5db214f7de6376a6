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
	"aergo/consensus/directory"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/net/statemachine"
	stored "aergo/ops/blobstore"
	"aergo/ops/filetable"
	"aergo/repo"
	"aergo/repo/lock"
	"aergo/repo/object"
	"aergo/repo/store"
)

// newFileWorld is newWorld with delegates that know files.
func newFileWorld(t testing.TB, n int) *world {
	var known []directory.Change
	for i := range n {
		known = append(known, directory.KnownEdition(fmt.Sprintf("d%d", i), branch.Edition))
	}
	return newWorldBy(t, directory.DPoS, n, known...)
}

// picture returns what a file holds: several pieces.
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

// putFile makes a pending file.
func putFile(t testing.TB, r *repo.Repo, path, holds string) {
	t.Helper()
	var in bytes.Buffer
	p := filetable.NewPacker(&in)
	must.Do(t, p.Add(filetable.Header{Path: path}, strings.NewReader(holds)))
	must.Do(t, p.Close())
	_, err := r.PutFiles(t.Context(), &in, filetable.PutRequest{})
	must.Do(t, err)
}

// commitFile commits a file.
func commitFile(t testing.TB, r *repo.Repo, path, holds string) object.FileRef {
	t.Helper()
	putFile(t, r, path, holds)
	_, err := r.Commit(t.Context(), repo.CommitRequest{Message: path})
	must.Do(t, err)
	ref, err := object.CutFile(strings.NewReader(holds), func(object.Hash, []byte) error { return nil })
	must.Do(t, err)
	return ref
}

// readFile returns what a file of the branch master holds.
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

// wantFile waits until a node's repository has a file.
func (m *member) wantFile(path, holds string) {
	m.w.t.Helper()
	must.Become(m.w.t, fmt.Sprintf("%s at %s", path, m.name), func() bool {
		got, err := readFile(m.w.t, m.repo, path)
		return err == nil && got == holds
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

// push pushes the branch master of a clone to a node, as a daemon takes it.
func (m *member) push(from *repo.Repo) error {
	head, err := from.Resolve(m.w.t.Context(), "master")
	must.Do(m.w.t, err)
	if err := (statemachine.Machine{Repo: m.repo}).PrefetchPush(m.w.t.Context(), repo.AsRemote(from).Objects(), head.ID); err != nil {
		return err
	}
	return m.merge(m.w.t.Context(), from)
}

// merge is push without having anybody take files.
func (m *member) merge(ctx context.Context, from *repo.Repo) error {
	head, err := from.Resolve(ctx, "master")
	must.Do(m.w.t, err)
	objects := repo.AsRemote(from).Objects()
	return m.node.Do(ctx, m.repo, func(r *repo.Repo) error {
		_, err := r.Receive(ctx, objects, repo.RemoteMerge{Branch: "master", Head: head.ID})
		return err
	})
}

// TestFilesSurviveADelegate pushes a file to one of four delegates, which is lost as soon as the push is
// final. The others have what the file holds, and so has a clone of each.
func TestFilesSurviveADelegate(t *testing.T) {
	inOwnTime(t, func(t *testing.T) {
		w := newFileWorld(t, 4)
		w.begin()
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
	inOwnTime(t, func(t *testing.T) {
		w := newFileWorld(t, 4)
		w.begin()
		m := w.member("d1")
		putFile(t, m.repo, "b.png", picture(2))
		_, _, err := m.repo.HandOver(t.Context(), repo.CommitRequest{As: "d0", Message: "Another picture"})
		must.Do(t, err)
		for _, name := range w.names {
			w.member(name).wantFile("b.png", picture(2))
		}
		ref := object.FileRef{SizeBytes: 5, Hash: object.Sum([]byte("nobody has it"))}
		_, err = m.repo.SubmitLines(t.Context(), strings.NewReader(fmt.Sprintf(`{"op":"put","table":"files","key":"c","fields":{"content":{"$bytes":{"hash":"%s","size":%d}}}}`, ref.Hash, ref.SizeBytes)), repo.SubmitRequest{As: "d0", Branch: "master"})
		if !errors.Is(err, stored.ErrNotHere) {
			t.Errorf("a file that is nowhere: %v", err)
		}
	})
}

// TestFilesOfAMerge merges at a node what was fetched there. A quorum has the file before the merge.
func TestFilesOfAMerge(t *testing.T) {
	inOwnTime(t, func(t *testing.T) {
		w := newFileWorld(t, 4)
		w.begin()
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
		must.Do(t, (statemachine.Machine{Repo: here}).SpreadMerged(t.Context(), head.ID))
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

// TestFilesForWhoWasAway pushes a file while one of four delegates is away. It gets it when it is back.
func TestFilesForWhoWasAway(t *testing.T) {
	inOwnTime(t, func(t *testing.T) {
		w := newFileWorld(t, 4)
		w.begin()
		author := w.member("d0").clone("d0")
		w.member("d3").stop()
		commitFile(t, author, "a.png", picture(1))
		must.Do(t, w.member("d0").push(author))
		w.member("d3").start()
		w.member("d3").wantFile("a.png", picture(1))
		w.member("d3").stop()
		must.Do(t, util.RemoveAll(w.member("d3").disk, "contents")) // as an earlier version leaves it
		w.member("d3").start()
		w.member("d3").wantFile("a.png", picture(1))
	})
}

// TestFilesNobodyElseHas has a delegate propose a file that it keeps from the others: they do not vote for
// it, and go on. When they can get the file, they do.
func TestFilesNobodyElseHas(t *testing.T) {
	inOwnTime(t, func(t *testing.T) {
		w := newFileWorld(t, 4)
		w.begin()
		author, liar := w.member("d0").clone("d0"), w.member("d3")
		f := commitFile(t, author, "a.png", picture(1))
		must.Do(t, (statemachine.Machine{Repo: liar.repo}).TakeFiles(t.Context(), repo.AsRemote(author).Objects(), []object.FileRef{f}))
		liar.lies.setLie(nil, func(_ string, from repo.Source) repo.Source { return withholdingSource{from, f.Hash} })
		pushed := make(chan error, 1)
		go func() { pushed <- liar.merge(t.Context(), author) }()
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

// withholdingSource is a source without one object.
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

// TestFilesNeedAQuorumThatTakesThem pushes a file to a network half of which runs an earlier version.
func TestFilesNeedAQuorumThatTakesThem(t *testing.T) {
	inOwnTime(t, func(t *testing.T) {
		w := newFileWorld(t, 4)
		w.member("d2").takesNoFiles, w.member("d3").takesNoFiles = true, true
		w.begin()
		author := w.member("d0").clone("d0")
		commitFile(t, author, "a.png", picture(1))
		if err := w.member("d0").push(author); !errors.Is(err, statemachine.ErrNetworkFiles) {
			t.Errorf("the push ends with %v", err)
		}
	})
}
