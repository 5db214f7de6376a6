package postgres

import (
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/repo"
	"aergo/table/derived"
)

func TestStaleResultsAreNotices(t *testing.T) {
	w := newWorld(t)
	_, err := w.repo.Import(t.Context(), strings.NewReader("id,total\n1,5\n"),
		repo.ImportRequest{Table: "t", Format: "csv", Key: []string{"id"}})
	must.Do(t, err)
	record := derived.NewRecord("t")
	record.SetFormula(derived.Formula{Field: "total", IsCommon: true})
	_, err = w.repo.Apply(t.Context(), "add", record.Transactions())
	must.Do(t, err)

	c := w.connect("shop")
	c.check("SELECT total FROM t", "5")
	c.wantNotice("column total of t has outdated formula results in row 1")
}
