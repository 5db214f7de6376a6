//go:build long

package repo_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/table"
)

// A row with many columns stores even short values in pieces, and is refused only if it is still too large.
func TestLongWideRowsStoreShorterValuesInPieces(t *testing.T) {
	r := repotest.New(t)
	row := func(columns, length int) string {
		var fields []string
		for i := range columns {
			fields = append(fields, fmt.Sprintf(`"c%05d":"%d %s"`, i, i, strings.Repeat("x", length)))
		}
		return `{"op":"put","table":"t","key":"a","fields":{` + strings.Join(fields, ",") + `}}`
	}
	repotest.Apply(t, r, row(6000, 120))
	repotest.Commit(t, r, "wide")
	got, err := r.Get(t.Context(), "t", "a", "")
	must.Do(t, err)
	if len(got.Data) > table.MaxRowBytes {
		t.Errorf("the row has %d bytes", len(got.Data))
	}
	got, err = repo.WholeRow(t.Context(), r, got)
	must.Do(t, err)
	if last := string(got.Fields[5999].Enc); !strings.HasSuffix(last, "5999 "+strings.Repeat("x", 120)) {
		t.Errorf("the last value is %q", last)
	}
	again, err := r.ApplyLines(t.Context(), repotest.Lines(row(6000, 120)))
	must.Do(t, err)
	if again.Unchanged != 1 {
		t.Errorf("the same row again: %+v", again)
	}
	repotest.Sound(t, r)
	if _, err := r.ApplyLines(t.Context(), repotest.Lines(row(10_000, 60))); !errors.Is(err, table.ErrRowTooLarge) ||
		!strings.Contains(err.Error(), "table t, row a") {
		t.Errorf("a row that is too large: %v", err)
	}
}
