package repo_test

import (
	"context"
	"slices"
	"testing"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/ops/edit"
	"aergo/repo"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// A server's transaction does not sync its intent, so the log may lack it after a crash.
func TestRunOnTipIsWholeOrAbsentAfterCrash(t *testing.T) {
	set := func(text string) command {
		return do("set "+text, func(ctx context.Context, r *repo.Repo) error {
			_, err := edit.RunOnTip(ctx, r.Inside(), "master", "sql", func(s *edit.Script) error {
				for _, row := range []string{"a", "b"} {
					fields := []value.Field{{Name: "v", Enc: value.AppendText(nil, text)}}
					if err := s.Write([]table.Spec{{Code: table.Put, Table: "t", Key: []rowkey.Component{rowkey.Text(row)}, Fields: fields}}); err != nil {
						return err
					}
				}
				return nil
			})
			return err
		})
	}
	d, rng := newFaultHarness(t), random.New(t)
	all, states := []command{set("x"), set("y")}, []string{"", `"x""x"`, `"y""y"`}
	for i, s := range d.initAndRecord(all) {
		for n, done := 0, false; !done; n++ {
			disk, allowed := d.restore(s, all[i]), states[i:i+2]
			disk.SetPlan(faultfs.CrashAt(n))
			if all[i].run(d) == nil {
				allowed = allowed[1:]
			}
			done = disk.Ops() <= n
			for _, crashed := range []*faultfs.FS{disk.CrashClone(rng), disk.SyncedClone()} {
				must.Do(t, d.open(crashed, func(r *repo.Repo) error {
					if got := repotest.Field(t, r, "t", "a", "v") + repotest.Field(t, r, "t", "b", "v"); !slices.Contains(allowed, got) {
						t.Errorf("%s, crash at write %d: got %s, want one of %s", all[i].name, n, got, allowed)
					}
					return nil
				}))
				must.Do(t, d.checkUsable(crashed))
			}
		}
	}
}
