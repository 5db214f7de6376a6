//go:build long

package replay

import (
	"testing"

	"github.com/go-git/go-billy/v5/osfs"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/repo"
)

// TestLongReplayGivesSameResultOnDiskAndInMemory checks that a replay on disk with several workers matches
// one in memory with one worker, and that the repository on disk verifies after it is reopened.
func TestLongReplayGivesSameResultOnDiskAndInMemory(t *testing.T) {
	h := load(t, shipped)
	memory := faultfs.New()
	want := replayHistory(t, memory, h, 1)
	disk := osfs.New(t.TempDir(), osfs.WithBoundOS())
	got := replayHistory(t, disk, h, 3)
	if got.Head != want.Head || got.String() != want.String() {
		t.Fatalf("on disk with 3 workers it ends in %s, in memory with one in %s\n%s\n%s", got.Head, want.Head, got, want)
	}
	r, err := repo.Open(disk, repo.Options{})
	must.Do(t, err)
	defer r.Close()
	for i := range h.Tables {
		if err := CheckFinal(t.Context(), r, h, &h.Tables[i]); err != nil {
			t.Error(err)
		}
	}
	if a, b := verifyRepository(t, disk), verifyRepository(t, memory); a != b {
		t.Errorf("on disk it verifies as %+v, in memory as %+v", a, b)
	}
}
