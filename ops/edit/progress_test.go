package edit_test

import (
	"fmt"
	"strings"
	"testing"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

// TestMergeReportsProgress merges enough transactions for several reports, which must increase and stay
// within the total.
func TestMergeReportsProgress(t *testing.T) {
	const reports, rows = 3, 3 << 10
	opts := repotest.Options(t)
	var got []repo.Progress
	opts.Progress = func(p repo.Progress) {
		if p.Phase == "merging" {
			got = append(got, p)
		}
	}
	r := repotest.Init(t, faultfs.New(), opts)
	repotest.CheckoutNew(t, r, "feature")
	lines := make([]string, rows)
	for i := range lines {
		lines[i] = fmt.Sprintf(`{"op":"put","table":"t","key":"%d","fields":{"n":1}}`, i)
	}
	repotest.Apply(t, r, strings.Join(lines, "\n"))
	repotest.Commit(t, r, "many")
	repotest.Checkout(t, r, "master")
	repotest.Apply(t, r, `{"op":"put","table":"t","key":"15x","fields":{"n":1}}`) // a key amid the others forces them to run
	repotest.Commit(t, r, "elsewhere")
	if m, err := r.Merge(t.Context(), repo.MergeRequest{Source: "feature"}); err != nil || m.Applied != rows {
		t.Fatalf("merged %+v, %v", m, err)
	}
	if len(got) != reports {
		t.Errorf("%d reports", len(got))
	}
	for i, p := range got {
		if p.Total != rows || p.Done > p.Total || i > 0 && p.Done <= got[i-1].Done {
			t.Errorf("report %d is %+v", i, p)
		}
	}
}
