package worktree_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"iter"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/go-git/go-billy/v5/osfs"

	"aergo/internal/pieces"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/importer/copies"
	"aergo/repo"
	"aergo/repo/oplog"
	"aergo/table"
	"aergo/worktree"
	"aergo/worktree/journal"
)

// askedFolder is a folder of working files that counts what its tree asks the repository.
type askedFolder struct {
	repo.API
	t        *testing.T
	folder   string
	tree     *worktree.Tree
	names    []string
	asked    int // the reads of the log and of schemas
	located  int // the reads of the position
	listed   int // the rows that were read from the table of tracked files
	newTexts int // the most files that were outside the heap during an import
}

func newAskedFolder(t *testing.T, files int, content []byte) *askedFolder {
	f := &askedFolder{t: t, folder: t.TempDir()}
	own := filepath.Join(f.folder, ".aergo")
	must.Do(t, os.Mkdir(own, 0o755))
	f.API = repotest.Init(t, osfs.New(own, osfs.WithBoundOS()), repotest.Options(t))
	for i := range files {
		f.names = append(f.names, fmt.Sprintf("t%d.csv", i))
		f.save(f.names[i], content)
	}
	f.open()
	return f
}

func (f *askedFolder) open() {
	tree, err := worktree.Open(f, filepath.Join(f.folder, ".aergo"), "test")
	must.Do(f.t, err)
	f.t.Cleanup(func() { must.Do(f.t, tree.Close()) })
	f.tree = tree
}

func (f *askedFolder) save(name string, content []byte) {
	must.Do(f.t, os.WriteFile(filepath.Join(f.folder, name), content, 0o644))
}

func (f *askedFolder) stage(ctx context.Context, names ...string) []worktree.StageResult {
	done, err := f.tree.Stage(ctx, names, worktree.Request{})
	must.Do(f.t, err)
	return done
}

func (f *askedFolder) status(ctx context.Context) []worktree.FileStatus {
	edited, err := f.tree.Status(ctx)
	must.Do(f.t, err)
	return edited
}

func (f *askedFolder) commit(ctx context.Context) {
	_, err := f.Commit(ctx, repo.CommitRequest{Message: "work"})
	must.Do(f.t, err)
	_, err = f.tree.Write(ctx)
	must.Do(f.t, err)
}

func (f *askedFolder) Operations(ctx context.Context) iter.Seq2[oplog.Entry, error] {
	f.asked++
	return f.API.Operations(ctx)
}

func (f *askedFolder) Position(ctx context.Context) (repo.Position, error) {
	f.located++
	return f.API.Position(ctx)
}

func (f *askedFolder) Schema(ctx context.Context, name, at string) (*table.Schema, error) {
	f.asked++
	return f.API.Schema(ctx, name, at)
}

func (f *askedFolder) Rows(ctx context.Context, name, at string, fn func(repo.Row) error) error {
	return f.API.Rows(ctx, name, at, func(row repo.Row) error {
		if name == repo.TrackedFilesTable {
			f.listed++
		}
		return fn(row)
	})
}

func (f *askedFolder) Import(ctx context.Context, in io.Reader, req repo.ImportRequest) (repo.ImportResult, error) {
	f.newTexts = max(f.newTexts, f.tree.CountNewTexts())
	return f.API.Import(ctx, in, req)
}

func TestOtherFilesAddNoQuestionsToACommit(t *testing.T) {
	count := func(files int) int {
		ctx, f := t.Context(), newAskedFolder(t, files, []byte("id,n\n1,1\n"))
		f.stage(ctx, f.names...)
		f.commit(ctx)
		f.save(f.names[0], []byte("id,n\n1,22\n"))
		f.asked = 0
		f.stage(ctx, f.status(ctx)[0].Path)
		f.commit(ctx)
		return f.asked
	}
	if few, many := count(2), count(9); many > few {
		t.Errorf("a commit asks %d questions beside one working file, and %d beside eight", few, many)
	}
}

func (f *askedFolder) lastOperation(ctx context.Context) uint64 {
	now, err := journal.New(f.API).Now(ctx)
	must.Do(f.t, err)
	return now.Operation
}

func TestACommitReadsThePositionOnceForEachChange(t *testing.T) {
	for content, changes := range map[string]int{
		"id,n\na,1\nb,2\n":      2,
		"id,n\na,1\n\"b\", 2\n": 3, // no style gives these bytes, so they are saved too
	} {
		ctx, f := t.Context(), newAskedFolder(t, 1, []byte(content))
		f.stage(ctx, f.names...)
		f.commit(ctx)
		f.save(f.names[0], bytes.Replace([]byte(content), []byte("a,1"), []byte("a,55"), 1))

		before := f.lastOperation(ctx)
		f.located = 0
		req := worktree.CommitRequest{Repository: filepath.Join(f.folder, ".aergo"), Edits: &worktree.Request{Unasked: true}}
		req.Message = "work"
		_, err := worktree.Commit(ctx, f, req)
		must.Do(t, err)
		if made := int(f.lastOperation(ctx) - before); made != changes || f.located > changes {
			t.Errorf("%q takes %d changes and %d reads of the position, want %d", content, made, f.located, changes)
		}
	}
}

func TestNobodyWaitsWhileACommitAsksItsUser(t *testing.T) {
	ctx, f := t.Context(), newAskedFolder(t, 1, []byte("id,town\na,Rome\nb,Nice\nc,Bern\n"))
	f.stage(ctx, f.names...)
	f.commit(ctx)
	_, err := f.Import(ctx, bytes.NewBufferString("id,town\na,Pisa\n"), repo.ImportRequest{Table: "t0", Format: "csv"})
	must.Do(t, err)
	f.commit(ctx)
	f.save(f.names[0], []byte("id,town\na,Rome\nb,Lyon\nc,Bern\n"))

	ask := func(*copies.Question) copies.Answer {
		limited, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		f.stage(limited) // another tree, which needs the lock
		return ""
	}
	edits := &worktree.Request{Unasked: true, Ask: worktree.OutdatedAsker(ask)}
	req := worktree.CommitRequest{Repository: filepath.Join(f.folder, ".aergo"), Edits: edits}
	req.Message = "work"
	done, err := worktree.Commit(ctx, f, req)
	must.Do(t, err)
	if done.Question == nil || done.Transactions != 1 {
		t.Errorf("the commit has %d transactions and the question %v, want the one edit that is certain", done.Transactions, done.Question)
	}
}

func TestAFirstAddReadsEachTrackingRowOnce(t *testing.T) {
	const files = 12
	f := newAskedFolder(t, files, []byte("id,n\n1,1\n"))
	f.stage(t.Context(), f.names...)
	if f.listed > files {
		t.Errorf("adding %d files lists %d of their rows", files, f.listed)
	}
}

func TestTheRecordIsParsedOnlyIfItHasChanged(t *testing.T) {
	ctx, f := t.Context(), newAskedFolder(t, 2, []byte("id,n\n1,1\n"))
	f.stage(ctx, f.names...)
	f.commit(ctx)
	f.open()
	before := f.tree.RecordOf("t1.csv")
	f.status(ctx)
	f.stage(ctx, "t0.csv")
	if f.tree.RecordOf("t1.csv") != before {
		t.Error("staging has parsed the record again")
	}

	// Status moves the record of a renamed file, which must not outlast the rename.
	f.open()
	old, moved := filepath.Join(f.folder, "t1.csv"), filepath.Join(f.folder, "moved.csv")
	must.Do(t, os.Rename(old, moved))
	if edited := f.status(ctx); len(edited) != 1 || edited[0].RenamedFrom != "t1.csv" {
		t.Fatalf("the status is %+v", edited)
	}
	f.save("t1.csv", []byte("id,n\n1,1\n"))
	f.stage(ctx, "t0.csv")
	if f.tree.RecordOf("t1.csv") == nil {
		t.Error("the file has lost its record")
	}
}

func TestLargeNewFilesStayOutsideTheHeap(t *testing.T) {
	ctx := pieces.WithScale(t.Context(), pieces.Scale{Size: 16, LeadRows: 2})
	content := []byte("id,name\n")
	for i := range 1000 {
		content = fmt.Appendf(content, "%d,tea\n", i)
	}
	f := newAskedFolder(t, 2, content)
	f.stage(ctx, f.names...)
	if f.newTexts != 2 || f.tree.CountNewTexts() != 0 {
		t.Errorf("%d files were in temporary files, and %d still are", f.newTexts, f.tree.CountNewTexts())
	}

	// The tree must not look at the freed bytes again.
	f.commit(ctx)
	for _, name := range f.names {
		f.save(name, bytes.Replace(content, []byte("\n500,tea"), []byte("\n500,oats"), 1))
		if done := f.stage(ctx, name); done[0].Changed != 1 {
			t.Errorf("the edit of %s gives %+v", name, done)
		}
	}
}
