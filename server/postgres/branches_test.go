package postgres

import (
	"testing"

	"aergo/internal/test/repotest"
)

func TestPinnedAddressWritesItsBranch(t *testing.T) {
	w := newWorld(t)
	w.connect("shop").run("SELECT aergo_branch('try/fees')")
	w.connect("shop:try/fees").check("DELETE FROM accounts WHERE id = 1", "DELETE 1")
	w.connect("shop:try/fees").check("SELECT id FROM accounts", "2")
	w.connect("shop/try/fees").check("DELETE FROM accounts", "25006")
	repotest.Checkout(t, w.repo, "try/fees")
	w.connect("shop:master").check("DELETE FROM accounts", "DELETE 2")
}

func TestNewBranchLeavesRowsToTheirClients(t *testing.T) {
	for _, c := range []struct {
		database string
		leaves   bool
		want     string
	}{{"shop", false, "3"}, {"shop:master", true, "3"}, {"shop", true, "2"}} {
		w := newWorld(t)
		client := w.connect(c.database)
		client.run("INSERT INTO accounts VALUES (3, 'Cy', 1)")
		if c.leaves {
			client.leave()
		}
		repotest.CheckoutNew(t, w.repo, "trial")
		w.connect("shop:master").check("SELECT count(*) FROM accounts", c.want)
	}
}

func TestSetvalMovesOnlyItsBranch(t *testing.T) {
	const insert = "INSERT INTO t DEFAULT VALUES RETURNING id"
	w := newWorld(t)
	master := w.connect("shop")
	master.run("CREATE TABLE t (id serial PRIMARY KEY)", insert, "SELECT aergo_commit('One')", "SELECT aergo_branch('side')", insert)
	side := w.connect("shop:side")
	side.check("SELECT setval('t_id_seq', 1); SELECT nextval('t_id_seq')", "1; 2")
	master.check(insert, "3")
	side.check("SELECT setval('t_id_seq', 4); "+insert+"; SELECT last_value FROM t_id_seq", "4; 5; 5")
	side.run("CREATE SEQUENCE bills; SELECT setval('bills', 1000)", "SELECT aergo_commit('Five')")

	master.run("SELECT aergo_commit('Three')", "SELECT aergo_merge('side')")
	master.check(insert, "4", insert, "6", "SELECT nextval('bills')", "1001")
	master.run("SELECT aergo_commit('Six')", "SELECT aergo_delete_branch('side')", "SELECT aergo_branch('side')")
	side.check(insert, "7")
	master.run("SELECT setval('t_id_seq', 1)")
	side.check(insert, "8")
}
