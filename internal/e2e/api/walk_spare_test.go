package api_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/go-git/go-billy/v5/memfs"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/backup"
	"aergo/ops/blobstore"
	"aergo/ops/filetable"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/store"
)

func TestPruneLeavesPacksThatAreNearlyAllInUse(t *testing.T) {
	t.Parallel()
	ctx, opts, backups := t.Context(), repotest.Options(t), memfs.New()
	opts.Packs.SealPackBytes = 512 << 10
	r := repotest.Init(t, faultfs.New(), opts)
	noise := repotest.NewRandom(1)
	night := func(first, step int) backup.Result {
		var lines []string
		for i := first; i < 20_000; i += step {
			text, _ := io.ReadAll(io.LimitReader(noise, 200))
			lines = append(lines, fmt.Sprintf(`{"op":"put","table":"t","key":"%05d","fields":{"v":"%x"}}`, i, text))
		}
		repotest.Apply(t, r, strings.Join(lines, "\n"))
		repotest.Commit(t, r, "day")
		repotest.Put(t, r, "night", "n", first)
		_, err := r.Prune(ctx, repo.PruneRequest{Keep: repo.Retention{Commits: 1}})
		must.Do(t, err)
		made, err := backup.Copy(ctx, backup.FromRepository(r.Inside()), backup.ToSeries(backups, 0))
		must.Do(t, err)
		return made
	}
	night(0, 1)
	if made := night(500, 1500); made.CopiedBytes > made.Bytes/2 {
		t.Errorf("the backup copies %d of %d bytes", made.CopiedBytes, made.Bytes)
	}

	var nodes []object.Hash
	must.Do(t, r.Inside().Store.Each(ctx, func(o store.Info) error {
		if o.Kind == object.KindStateNode {
			nodes = append(nodes, o.Hash)
		}
		return nil
	}))
	for _, h := range nodes {
		data, err := r.Inside().Store.Get(ctx, h)
		must.Do(t, err)
		level, children, err := state.ChildrenWithin(data, []state.Span{{}})
		if err != nil || level > 0 && len(children) == 0 {
			t.Fatalf("node %s: %v", h.Short(), err)
		}
		for _, child := range children {
			_, err := r.Inside().Store.Stat(ctx, child)
			must.Do(t, err)
		}
	}
	if g := collect(t, r); g.ObjectsAfter >= g.ObjectsBefore {
		t.Errorf("gc without --keep removes nothing: %+v", g)
	}
	repotest.Sound(t, r)
}

func TestGCKeepsUploads(t *testing.T) {
	t.Parallel()
	now, opts := time.Now(), repotest.Options(t)
	opts.DerivedPath, opts.Clock = t.TempDir(), func() time.Time { return now }
	r := repotest.Init(t, faultfs.New(), opts)
	upload, err := r.StoreFile(t.Context(), strings.NewReader("an upload"))
	must.Do(t, err)
	wantAbsent := func(want int) {
		t.Helper()
		if absent, err := blobstore.FindAbsent(r.Inside(), blobstore.SetOf(upload)); err != nil || len(absent) != want {
			t.Errorf("%d uploads are gone, want %d: %v", len(absent), want, err)
		}
	}
	collect(t, r)
	wantAbsent(0)

	now = now.Add(25 * time.Hour)
	var stream bytes.Buffer
	p := filetable.NewPacker(&stream)
	must.Do(t, p.Add(filetable.Header{Path: "scan"}, io.LimitReader(repotest.NewRandom(1), 1<<20)))
	must.Do(t, p.Close())
	_, err = r.PutFiles(t.Context(), &gcReader{t: t, repo: r, in: &stream, after: 1 << 19}, filetable.PutRequest{})
	must.Do(t, err)
	wantAbsent(0)
	collect(t, r)
	wantAbsent(1)
}

func TestGCLetsOthersWriteWhileItScans(t *testing.T) {
	t.Parallel()
	opts := repotest.Options(t)
	var r *repo.Repo
	hasWritten := false
	opts.Progress = func(p repo.Progress) {
		if p.Phase == "scanning" && !hasWritten {
			hasWritten = true
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			_, err := r.ApplyLines(ctx, strings.NewReader(repotest.PutLine("b", 2)))
			must.Do(t, err)
		}
	}
	r = repotest.Init(t, faultfs.New(), opts)
	for i := range 200 {
		repotest.Put(t, r, "a", "n", i)
	}
	collect(t, r)
	repotest.WantField(t, r, "b", "n", "2")
}
