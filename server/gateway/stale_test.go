package gateway

import (
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/repo"
	"aergo/table/derived"
)

func TestQueriesNameStaleResults(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	s := w.empty("odd")
	_, err := s.r.Import(t.Context(), strings.NewReader("id,total\n1,5\n"), repo.ImportRequest{Table: "t", Format: "csv", Key: []string{"id"}})
	must.Do(t, err)
	record := derived.NewRecord("t")
	record.SetFormula(derived.Formula{Field: "total", IsCommon: true})
	_, err = s.r.Apply(t.Context(), "add", record.Transactions())
	must.Do(t, err)
	s.commit("bob", "odd", `{"op":"put","table":"t","key":2,"fields":{"total":6}}`)

	g := w.gateway()
	for path, want := range map[string]string{
		asking("odd", "SELECT sum(total) FROM t", ""): `"more":false,"stale":[{"table":"t","column":"total","count":2,"keys":["1","2"]}]}`,
		asking("odd", "SELECT sum(id) FROM t", ""):    `"more":false}`,
		"/r/odd/-/query?sql=SELECT+total+FROM+t":      "Stale results of a formula in column total of t: 2",
	} {
		if body := ask(t, g, "ada", path).Body.String(); !strings.Contains(body, want) {
			t.Errorf("%s answers %s, want %s", path, body, want)
		}
	}
	if count := ask(t, g, "ada", asking("odd", "SELECT * FROM t", "")+"&format=csv").Header().Get("Aergo-Stale"); count != "2" {
		t.Errorf("CSV has %q stale results, want 2", count)
	}
}
