package repo_test

import (
	"errors"
	"strings"
	"testing"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/store"
	"aergo/table/value"
)

// TestMissingPiecesAreNamed removes the pieces of a long value. Fsck and a read of the value must name a
// missing piece, and operations on other fields must still work.
func TestMissingPiecesAreNamed(t *testing.T) {
	ctx := t.Context()
	fs := faultfs.New()
	r := repotest.Init(t, fs, repotest.Options(t))
	text := strings.Repeat("a long text, ", 20_000)
	repotest.Apply(t, r, `{"op":"put","table":"t","key":"a","fields":{"n":1,"text":"`+text+`"}}`)
	repotest.Commit(t, r, "long")
	repotest.Sound(t, r)
	row, err := r.Get(ctx, "t", "a", "")
	must.Do(t, err)
	if !value.IsLong(row.Fields[1].Enc) {
		t.Fatalf("the text is a %v", value.KindOf(row.Fields[1].Enc))
	}
	whole, err := repo.WholeRow(ctx, r, row)
	must.Do(t, err)
	if got, _ := value.AsText(whole.Fields[1].Enc); string(got) != text {
		t.Error("the text is another one when it is read")
	}
	must.Do(t, r.Close())

	lost := repotest.Lose(t, fs, object.KindBlob)
	r, err = repo.Open(fs, repotest.Options(t))
	must.Do(t, err)
	defer r.Close()
	names := func(text string) bool {
		for _, h := range lost {
			if strings.Contains(text, h.String()) || strings.Contains(text, h.Short()) {
				return true
			}
		}
		return false
	}
	report, err := r.Fsck(ctx)
	must.Do(t, err)
	named := false
	for _, p := range report.Problems {
		named = named || names(p.What)
	}
	if !named {
		t.Errorf("fsck names no piece: %+v", report.Problems)
	}
	if _, err := r.ReadValue(ctx, row.Fields[1].Enc); err == nil || !names(err.Error()) {
		t.Errorf("reading: %v", err)
	}
	if _, err := r.GC(ctx); !errors.Is(err, store.ErrCorrupt) && !errors.Is(err, store.ErrNotFound) {
		t.Errorf("gc: %v", err)
	}
	repotest.WantField(t, r, "a", "n", "1")
	repotest.Put(t, r, "a", "n", 2)
	repotest.WantField(t, r, "a", "n", "2")
}
