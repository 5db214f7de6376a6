package postgres

import (
	"fmt"
	"strings"
	"testing"

	"aergo/bridge/links"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/internal/test/linktest"
	"aergo/internal/test/must"
)

func TestReadsOfQuotesAreProvenOrReported(t *testing.T) {
	t.Parallel()
	w, ledgers := newWorld(t), linktest.New(t)
	office, bank := ledgers.Ledger("office"), ledgers.Serve("bank", "ada", w.repo)
	var people []string
	for id := 1; id <= 300; id++ { // enough rows for a word index
		people = append(people, fmt.Sprintf("(%d, 'person %[1]d')", id))
	}
	office.SQL("CREATE TABLE barred (id INTEGER PRIMARY KEY, name TEXT)", "INSERT INTO barred VALUES "+strings.Join(people, ", "))
	bank.Link(office)
	bank.Quote("office", "barred", "1", "999")

	c := w.connect("shop")
	c.run("CREATE TABLE paid (who bigint PRIMARY KEY REFERENCES office.barred)", "CREATE VIEW everyone AS SELECT * FROM office.barred")
	bank.SQL("CREATE VIEW native AS SELECT id FROM office.barred WHERE name GLOB 'p*'")
	c.notices = nil
	c.check("SELECT id FROM office.barred WHERE id IN (1, 999)", "1", "INSERT INTO paid VALUES (1)", "INSERT 0 1",
		"SELECT count(*) FROM (VALUES (1), (999), (1), (999)) AS v (id) JOIN office.barred USING (id)", "2")
	if c.notices != nil {
		t.Errorf("proven reads have the notices %q", c.notices)
	}
	for _, query := range []string{
		"SELECT count(*) FROM office.barred", "SELECT sum(id) FROM everyone", "SELECT id FROM native",
		"SELECT 1 WHERE 2 NOT IN (SELECT id FROM office.barred)", "SELECT 1 WHERE NOT EXISTS (SELECT FROM office.barred WHERE id = 2)",
	} {
		c.notices = nil
		c.check(query, "1")
		c.wantNotice("the answer is not proven: not quoted")
	}

	const pay, refused = "UPDATE accounts SET balance = 9 WHERE id NOT IN (SELECT id FROM office.barred)", "55000"
	c.check(pay, refused, "CREATE TABLE copied AS SELECT * FROM office.barred", refused, "SELECT balance FROM accounts WHERE id = 2", "5.50")

	// A quoted row that was deleted at its source, and is kept only because of a reference, is not proven
	// either.
	office.SQL("DELETE FROM barred WHERE id = 1")
	bank.SQL("UPDATE accounts SET balance = 11 WHERE id = 1")
	bank.Quote("office", "barred")
	c.check("SELECT min(id) FROM office.barred", "1")
	c.wantNotice("gone from its ledger: office.barred/1")
	c.run("DELETE FROM paid")
	w.commit()
	bank.Quote("office", "barred")
	c.notices = nil
	c.check("SELECT min(id) FROM office.barred", "2", pay, "UPDATE 1")
	if c.notices != nil {
		t.Errorf("a whole table has the notices %q", c.notices)
	}

	// A search that finds nothing in an index is not proof either, because the index has only the quoted
	// rows.
	w.commit()
	freeze := links.Call{Function: "freeze", Args: []lang.Value{link.Text("office"), link.Text("why")}}
	must.Do(t, bank.Client.Submit(t.Context(), "Freeze", freeze))
	c.check("SELECT id FROM office.barred WHERE name MATCH 'nobody'", refused, "SELECT count(*) FROM office.barred", refused)
}
