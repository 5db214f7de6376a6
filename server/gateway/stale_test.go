package gateway

import (
	"strings"
	"testing"

	"aergo/internal/test/linktest"
	"aergo/internal/test/must"
	"aergo/repo"
	"aergo/table/derived"
)

func TestQueriesNameStaleResults(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	s := w.addEmpty("odd")
	_, err := s.r.Import(t.Context(), strings.NewReader("id,total\n1,5\n"), repo.ImportRequest{Table: "t", Format: "csv", Key: []string{"id"}})
	must.Do(t, err)
	record := derived.NewRecord("t")
	record.SetFormula(derived.Formula{Field: "total", IsCommon: true})
	_, err = s.r.Apply(t.Context(), "add", record.Transactions())
	must.Do(t, err)
	s.commit("bob", "odd", `{"op":"put","table":"t","key":2,"fields":{"total":6}}`)

	g := w.gateway()
	for path, want := range map[string]string{
		queryURL("odd", "SELECT sum(total) FROM t", ""): `"more":false,"stale":[{"table":"t","column":"total","count":2,"keys":["1","2"]}]}`,
		queryURL("odd", "SELECT sum(id) FROM t", ""):    `"more":false}`,
		"/r/odd/-/query?sql=SELECT+total+FROM+t":        "Stale results of a formula in column total of t: 2",
	} {
		if body := tryGet(t, g, "ada", path).Body.String(); !strings.Contains(body, want) {
			t.Errorf("%s answers %s, want %s", path, body, want)
		}
	}
	if count := tryGet(t, g, "ada", queryURL("odd", "SELECT * FROM t", "")+"&format=csv").Header().Get("Aergo-Stale"); count != "2" {
		t.Errorf("CSV has %q stale results, want 2", count)
	}
}

func TestQueriesNameUnprovenReads(t *testing.T) {
	t.Parallel()
	w, ledgers := newWorld(t), linktest.New(t)
	office, bank := ledgers.Ledger("office"), ledgers.Serve("bank", "bob", w.addEmpty("odd").r)
	office.SQL("CREATE TABLE barred (id INTEGER PRIMARY KEY); INSERT INTO barred VALUES (1), (2)")
	bank.Link(office)
	bank.Quote("office", "barred", "1")

	g, search := w.gateway(), queryURL("odd", "SELECT * FROM office.barred", "")
	for path, want := range map[string]string{
		search: `"unproven":[{"table":"office.barred","reason":"not quoted completely: office.barred"}]}`,
		queryURL("odd", "SELECT * FROM office.barred WHERE id = 1", ""): `"more":false}`,
		"/r/odd/-/query?sql=SELECT+id+FROM+office.barred":               "The answer is not proven: not quoted completely",
	} {
		if body := tryGet(t, g, "ada", path).Body.String(); !strings.Contains(body, want) {
			t.Errorf("%s answers %s, want %s", path, body, want)
		}
	}
	if count := tryGet(t, g, "ada", search+"&format=csv").Header().Get("Aergo-Unproven"); count != "1" {
		t.Errorf("CSV has %q unproven tables, want 1", count)
	}
}
