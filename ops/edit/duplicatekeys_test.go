package edit_test

import (
	"fmt"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

// A merge reports the rows whose keys two branches have spelled differently, however many other rows it adds.
func TestMergesFindDoubledKeysAmongManyRows(t *testing.T) {
	r := repotest.New(t)
	repotest.Apply(t, r, `{"op":"put","table":"other","key":"a","fields":{"n":1}}`)
	repotest.Commit(t, r, "base")
	repotest.CheckoutNew(t, r, "side")
	var rows strings.Builder
	rows.WriteString("id,n\n")
	for i := range 30_000 {
		fmt.Fprintf(&rows, "%d,1\n", i)
	}
	_, err := r.Import(t.Context(), strings.NewReader(rows.String()), repo.ImportRequest{Table: "t", Format: "csv", Key: []string{"id"}})
	must.Do(t, err)
	repotest.Commit(t, r, "numbers")
	repotest.Checkout(t, r, "master")
	repotest.Apply(t, r,
		`{"op":"put","table":"t","key":"Ada","fields":{"n":2}}`,
		`{"op":"put","table":"t","key":"29998","fields":{"n":2}}`,
		`{"op":"put","table":"t","key":"7.0","fields":{"n":2}}`)
	repotest.Commit(t, r, "texts")
	m, err := r.Merge(t.Context(), repo.MergeRequest{Source: "side"})
	must.Do(t, err)
	if got := fmt.Sprint(m.Doubled); got != "[{t [7]} {t [29998]}]" {
		t.Errorf("doubled rows are %s", got)
	}
}
