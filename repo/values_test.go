package repo_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/util"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/store"
	"aergo/table/value"
)

// longText returns a text that is long enough to be stored outside its row.
func longText(name string) string { return strings.Repeat(name+", ", 24_000) }

func putLong(key, text string) string {
	return fmt.Sprintf(`{"op":"put","table":"long","key":%q,"fields":{"text":%q}}`, key, text)
}

func moveValues(toVolumes bool) command {
	return do(fmt.Sprintf("move values, to volumes: %v", toVolumes), func(ctx context.Context, r *repo.Repo) error {
		_, err := r.MoveValues(ctx, toVolumes)
		return err
	})
}

// TestCrashWhileValuesMove interrupts each command that moves long values at its writes. Every value must
// survive in the packs, in the volume, or in both.
func TestCrashWhileValuesMove(t *testing.T) {
	t.Parallel()
	d := newFaultHarness(t)
	gc := do("gc", func(ctx context.Context, r *repo.Repo) error {
		_, err := r.GC(ctx)
		return err
	})
	all := []command{
		doApply(putLong("a", longText("a")), putLong("b", longText("b"))), doCommit("first"),
		moveValues(true),
		doApply(putLong("a", longText("another"))), doCommit("second"),
		gc,
		moveValues(false),
		gc,
	}
	d.crashEverywhere(all, d.initAndRecord(all))
}

// Readers find the objects of a volume's torn tail, but the next write cuts them off.
func TestGCKeepsValuesThatAVolumeHasOnlyInItsTornTail(t *testing.T) {
	t.Parallel()
	d := newFaultHarness(t)
	gc := do("gc", func(ctx context.Context, r *repo.Repo) error {
		_, err := r.GC(ctx)
		return err
	})
	all := []command{
		doApply(putLong("a", longText("a"))), doCommit("first"), moveValues(true),
		doApply(putLong("a", longText("another"))), doCommit("second"), gc,
	}
	before, torn := d.initAndRecord(all)[len(all)-1], 0
	for n := range 10 {
		disk := d.restore(before, gc)
		disk.SetPlan(faultfs.CrashAt(n))
		if gc.run(d) == nil {
			t.Fatalf("gc has survived a crash at %d", n)
		}
		const name = "contents/pack-00000003.aergo"
		written, _ := util.ReadFile(disk.Clone(), name) // it may not exist yet
		crashed := disk.SyncedClone()
		if synced, _ := util.ReadFile(crashed, name); len(synced) >= len(written) {
			continue
		}
		torn++
		must.Do(t, util.WriteFile(crashed, name, written[:len(written)-1], 0o644))
		must.Do(t, d.recoverAndCheck(gc, before, crashed, true))
	}
	if torn == 0 {
		t.Error("no crash has torn the volume's pack")
	}
}

// countBlobs returns the number of objects of long values in a folder of packs.
func countBlobs(t *testing.T, fs billy.Filesystem, folder string) (n int) {
	t.Helper()
	packs, err := fs.Chroot(folder)
	must.Do(t, err)
	disk, err := store.Open(packs, store.Options{ReadOnly: true})
	must.Do(t, err)
	must.Do(t, disk.Each(t.Context(), func(i store.Info) error {
		if i.Kind == object.KindBlob {
			n++
		}
		return nil
	}))
	must.Do(t, disk.Close())
	return n
}

// TestValuesInVolumeGiveSameResults runs the same random actions on two repositories, one of which stores its
// long values in a volume. Both must give the same results.
func TestValuesInVolumeGiveSameResults(t *testing.T) {
	rng := random.New(t)
	var disks [2]*faultfs.FS
	var opened [2]*repo.Repo
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	for i := range disks {
		disks[i] = faultfs.New()
		opts := repotest.Options(t)
		opts.Clock, opts.Random = func() time.Time { return now }, repotest.NewRandom(7)
		opened[i] = repotest.Init(t, disks[i], opts)
		defer opened[i].Close()
	}
	_, err := opened[1].MoveValues(t.Context(), true)
	must.Do(t, err)
	for step := range 40 {
		now = now.Add(time.Second)
		key, text := fmt.Sprint(rng.IntN(6)), longText(fmt.Sprint(rng.IntN(20)))
		action := rng.IntN(8)
		var said [2]string
		for i, r := range opened {
			said[i] = applyAction(t, r, action, step, key, text)
		}
		if said[0] != said[1] {
			t.Fatalf("step %d: %s\n\nwith a volume: %s", step, said[0], said[1])
		}
	}
	for _, r := range opened {
		repotest.Sound(t, r)
		_, err := r.GC(t.Context())
		must.Do(t, err)
	}
	if n := countBlobs(t, disks[1], "packs"); n > 0 {
		t.Errorf("%d objects of long values are left in the packs", n)
	}
	if packs, volume := countBlobs(t, disks[0], "packs"), countBlobs(t, disks[1], "contents"); packs != volume || packs == 0 {
		t.Errorf("the volume has %d objects, the packs of the other repository %d", volume, packs)
	}
	_, err = opened[1].MoveValues(t.Context(), false)
	must.Do(t, err)
	repotest.Sound(t, opened[1])
	if packs, volume := countBlobs(t, disks[1], "packs"), countBlobs(t, disks[1], "contents"); packs == 0 || volume > 0 {
		t.Errorf("back beside the rows there are %d objects in the packs and %d in the volume", packs, volume)
	}
}

// applyAction performs the numbered action on r, and returns its result and the resulting rows as text.
func applyAction(t *testing.T, r *repo.Repo, action, step int, key, text string) string {
	t.Helper()
	ctx := t.Context()
	var out strings.Builder
	say := func(what any, err error) { fmt.Fprintln(&out, what, err) }
	switch action {
	case 0:
		_, err := r.GC(ctx)
		say("gc", err)
	case 1:
		e, err := r.Undo(ctx)
		say(e.Verb, err)
	case 2:
		c, err := r.CheckoutNew(ctx, "side", "")
		if err != nil {
			c, err = r.Checkout(ctx, "side")
		}
		say(c, err)
	case 3:
		c, err := r.Checkout(ctx, "master")
		say(c, err)
	case 4:
		m, err := r.Merge(ctx, repo.MergeRequest{Source: "side"})
		say(m.Block, err)
	default:
		_, err := r.ApplyLines(ctx, strings.NewReader(putLong(key, text)))
		say("put", err)
		c, err := r.Commit(ctx, repo.CommitRequest{Message: fmt.Sprint(step)})
		say(c.Block, err)
	}
	err := r.Rows(ctx, "long", "", repo.WholeRows(ctx, r, func(row repo.Row) error {
		say(string(row.Tuple), nil)
		say(object.Sum(row.Data), nil)
		return nil
	}))
	say("rows", err)
	return out.String()
}

func putNote(key, text string) string {
	return `{"op":"put","table":"t","key":"` + key + `","fields":{"note":"` + text + `"}}`
}

// TestErasedValuesLeaveVolumes checks that erasing a long value removes it from the volume that stores it.
func TestErasedValuesLeaveVolumes(t *testing.T) {
	const secret = "hunter2-hunter2"
	w := repotest.NewWorld(t)
	r := w.Init("a", "ada")
	text := strings.Repeat("x", 80_000)
	for _, line := range []string{putNote("x", secret+text), putNote("y", text), putNote("x", "call back")} {
		repotest.Apply(t, r, line)
		repotest.Commit(t, r, "c")
	}
	_, err := r.MoveValues(t.Context(), true)
	must.Do(t, err)
	folder := w.Paths["a"]
	before := countBlobs(t, folder, "contents")
	_, err = r.Erase(t.Context(), repo.EraseRequest{Table: "t", Key: "x", Fields: []string{"note"}, Reason: "pasted"})
	must.Do(t, err)
	if after := countBlobs(t, folder, "contents"); after >= before || len(repotest.Holders(t, folder, secret)) > 0 {
		t.Errorf("the volume had %d objects, and has %d", before, after)
	}
	repotest.Sound(t, r)
}

// TestOthersFindMovedValues checks that a repository that stays open still finds long values after another
// process has moved them to a volume or back.
func TestOthersFindMovedValues(t *testing.T) {
	w := repotest.NewWorldOnDisk(t)
	r := w.Init("a", "ada")
	texts := map[string]string{"x": strings.Repeat("x", 80_000), "y": strings.Repeat("y", 90_000)}
	for key, text := range texts {
		repotest.Apply(t, r, putNote(key, text))
		repotest.Commit(t, r, "c")
	}
	open := func() *repo.Repo {
		out, err := repo.Open(w.Paths["a"], w.Options("ada", "a"))
		must.Do(t, err)
		return out
	}
	watching := open()
	defer watching.Close()
	has := func() {
		t.Helper()
		for key, text := range texts {
			row, err := watching.Get(t.Context(), "t", key, "")
			must.Do(t, err)
			whole, err := repo.WholeRow(t.Context(), watching, row)
			must.Do(t, err)
			if got, _ := value.AsText(whole.Fields[0].Enc); string(got) != text {
				t.Errorf("%s has %d bytes", key, len(got))
			}
		}
	}
	has()
	for range 2 {
		for _, toVolumes := range []bool{true, false} {
			other := open()
			_, err := other.MoveValues(t.Context(), toVolumes)
			must.Do(t, err)
			must.Do(t, other.Close())
			has()
			repotest.Sound(t, watching)
		}
	}
}
