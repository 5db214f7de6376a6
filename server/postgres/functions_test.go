package postgres

import (
	"testing"

	"aergo/internal/test/must"
)

func TestFunctionsOfContractsAndWords(t *testing.T) {
	w := newWorld(t)
	_, err := w.repo.SetContract(t.Context(), "tax", []byte("CREATE FUNCTION onTop(net DECIMAL) RETURNS DECIMAL AS RETURN net * 0.5; END;"))
	must.Do(t, err)
	c := w.connect("shop")
	c.check(
		"SELECT tax.onTop(3)", "1.5",
		"SELECT id, tax.onTop(id) FROM accounts WHERE owner MATCH 'b*'", "2|1.0",
		"SELECT id FROM public.accounts WHERE matches(accounts, 'ADA')", "1",
		"SELECT tax.below(3)", "42883",
	)

	done := c.PgConn().ExecParams(t.Context(), "SELECT tax.onTop($1) FROM accounts WHERE owner MATCH $2",
		[][]byte{[]byte("5"), []byte("bo")}, nil, nil, nil).Read()
	if done.Err != nil || len(done.Rows) != 1 || string(done.Rows[0][0]) != "2.5" {
		t.Errorf("%q, %v", done.Rows, done.Err)
	}
}
