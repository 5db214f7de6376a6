package bridge_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"aergo/bridge/links"
	"aergo/consensus/directory"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/link/handover"
	"aergo/contract/templates"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/ops/filetable"
	"aergo/repo"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

func TestRowsLeaveInOneBlockAndStayAway(t *testing.T) {
	t.Parallel()
	m, shop := machineWithOrders(t)
	before := m.rows("orders", "shop")
	result := m.split("shop", "orders", "region", "eu=eu,ch", "us=us")

	m.wantRows("orders", before, "shop", "eu", "us")
	want(t, m.at("eu").Cells("orders", "id"), "1, 3")
	want(t, fmt.Sprint(result.Stay, result.Parts[0].Count), "2 2")
	want(t, shop.Cells(handover.Table, "link", "state", "row_count"), "eu confirmed 2, us confirmed 1")
	for rev, rows := range map[string]uint64{"HEAD~1": 2, "HEAD~2": 5} {
		tables, err := shop.Tables(t.Context(), rev)
		if err != nil || !slices.Contains(tables, repo.Table{Name: "orders", Rows: rows}) {
			t.Errorf("%s has %v, %v", rev, tables, err)
		}
	}

	_, err := m.run(m.request("shop", link.Table, "", "all=eu"))
	refused(t, err, "is built in")
	refused(t, execute(shop, "INSERT INTO orders (id, region) VALUES (9, 'ch')"), "handed over to eu")
	refused(t, execute(shop, "INSERT INTO orders (id, region) VALUES (2, 'asia')"), "handed over to us")
	refused(t, execute(shop, "ALTER TABLE orders DROP COLUMN region"), "keeps its key and the rule")
	refused(t, execute(shop, "DROP TABLE orders"), "keeps its key and the rule")
	refused(t, execute(m.at("us"), "INSERT INTO orders (id, region) VALUES (9, 'eu')"), "orders_region_check")
	refused(t, execute(m.at("us"), "INSERT INTO orders (id, region, code) VALUES (9, 'us', 'b')"), "Key (code)=(b) already exists")
	shop.SQL("ALTER TABLE orders RENAME COLUMN region TO area", "INSERT INTO orders (id, area, code) VALUES (9, 'asia', 'a')")
	refused(t, execute(shop, "UPDATE orders SET area = 'us'"), "rows with area = 'us'")
	repotest.Verify(t, shop)
}

func TestABranchFromBeforeBringsNoRowBack(t *testing.T) {
	t.Parallel()
	m, shop := machineWithOrders(t)
	repotest.CheckoutNew(t, shop, "early")
	shop.SQL("UPDATE orders SET total = 1 WHERE id = 1", "UPDATE orders SET total = 1 WHERE id = 4",
		"INSERT INTO orders (id, region) VALUES (8, 'eu')", "INSERT INTO orders (id, region) VALUES (9, 'asia')")
	shop.SQL("UPDATE orders SET region = 'asia' WHERE id = 3")
	repotest.Checkout(t, shop, "master")
	repotest.CheckoutNew(t, shop, "side")
	shop.SQL("UPDATE orders SET total = 2 WHERE id = 5")
	repotest.Checkout(t, shop, "master")
	m.split("shop", "orders", "region", "eu=eu,ch")

	_, err := shop.Revert(t.Context(), "HEAD~1", "Undo the split")
	refused(t, err, "aergo.handovers")
	_, err = shop.Merge(t.Context(), repo.MergeRequest{Source: "early"})
	must.Do(t, err)
	want(t, shop.Cells("orders", "id", "total"), "2 20, 4 1, 5 50, 9 NULL")

	repotest.Checkout(t, shop, "side")
	_, err = shop.Merge(t.Context(), repo.MergeRequest{Source: "master"})
	must.Do(t, err)
	want(t, shop.Cells("orders", "id", "total"), "2 20, 4 1, 5 2, 9 NULL")
	repotest.Sound(t, shop)
}

// TestRangesHaveTheRowsThatAModelGivesThem splits a table by key ranges, splits one of the new ledgers again,
// and compares each ledger's rows with a model.
func TestRangesHaveTheRowsThatAModelGivesThem(t *testing.T) {
	t.Parallel()
	random.Each(t, 3, func(t *testing.T, seed uint64) {
		m, rng := newMachine(t), rand.New(rand.NewPCG(seed, 0))
		cut := 100 + int(seed%7)*50
		model := map[string][]string{}
		var rows []string
		for id := -20; id < 1000; id += 1 + rng.IntN(30) {
			home := []string{"low", "bank", "high", "top"}[len(slices.DeleteFunc([]int{cut, 600, 800}, func(n int) bool { return id < n }))]
			model[home], rows = append(model[home], fmt.Sprint(id)), append(rows, fmt.Sprintf("(%d, %d)", id, rng.IntN(100)))
		}
		m.at("bank").SQL("CREATE TABLE accounts (id INTEGER PRIMARY KEY, balance INTEGER)",
			"INSERT INTO accounts VALUES "+strings.Join(rows, ", "))
		before := m.rows("accounts", "bank")

		m.split("bank", "accounts", "", fmt.Sprint("low=..", cut), "high=600..")
		m.split("high", "accounts", "", "top=800..")
		m.wantRows("accounts", before, "bank", "low", "high", "top")
		for name, ids := range model {
			want(t, m.at(name).Cells("accounts", "id"), strings.Join(ids, ", "))
		}
	})
}

func TestValuesArriveAsTheyAre(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	old := m.at("old")
	_, err := old.Import(t.Context(), strings.NewReader("id,n,price,day,gone\nit's,1,1.50,2026-01-01,x\nb,2,2.25,2026-01-02,y\n"),
		repo.ImportRequest{Table: "t", Format: "csv"})
	must.Do(t, err)
	file, err := old.StoreFile(t.Context(), strings.NewReader("a scan"))
	must.Do(t, err)
	_, err = old.ChangeSchema(t.Context(), repo.SchemaChange{
		Table: "t", Drop: []string{"gone"}, Rename: []repo.ColumnRename{{From: "price", To: "the price"}},
		Columns: []table.Column{{Name: "text", Type: value.TypeText}, {Name: "scan", Type: value.TypeFile}, {Name: "note", Type: value.TypeText}},
		Rules:   []repo.Rule{{Kind: "default", Columns: []string{"note"}, Default: value.AppendText(nil, "none")}},
	})
	must.Do(t, err)
	_, err = old.Apply(t.Context(), "put", [][]table.Spec{{{Code: table.Put, Table: "t", Key: repotest.RowKey("it's"), Fields: []value.Field{
		{Name: "n", Enc: value.AppendText(nil, "n/a")}, {Name: "scan", Enc: value.AppendFile(nil, file)},
		{Name: "text", Enc: value.AppendText(nil, strings.Repeat("long ", 200_000))},
	}}}})
	must.Do(t, err)
	repotest.Commit(t, old, "Rows")

	before := m.rows("t", "old")
	m.split("old", "t", "the price", "cheap=..2")
	m.split("old", "t", "day", "late=2026-01-02..")
	m.wantRows("t", before, "old", "cheap", "late")
	var got bytes.Buffer
	must.Do(t, m.at("cheap").ReadFile(t.Context(), filetable.ReadRequest{SizeBytes: file.SizeBytes, Hash: file.Hash, Count: 100},
		func(part []byte) error {
			_, err := got.Write(part)
			return err
		}))
	want(t, got.String(), "a scan")
	refused(t, execute(m.at("late"), `UPDATE t SET "the price" = 1`), `"t_the price_check"`)
}

func TestSplitCopiesContractsOrSaysWhyNot(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	town := m.at("town")
	m.Change(town, repotest.Added("bob"), repotest.Granted("bob", "*", directory.Write))
	town.Set("bank", `CREATE TABLE accounts (id TEXT PRIMARY KEY, balance INTEGER) CLOSED;
		CREATE UPGRADE FUNCTION found() AS INSERT INTO accounts (id, balance) VALUES ('ada', 70), ('bob', 20), ('zoe', 10); END;
		CREATE FUNCTION pay(a TEXT, b TEXT) AS UPDATE accounts SET balance = balance + iif(id = a, -1, 1) WHERE id IN (a, b); END;`)
	town.Set("report", `CREATE TABLE notes (id TEXT PRIMARY KEY, account TEXT REFERENCES accounts);
		CREATE FUNCTION total() AS RETURN (SELECT sum(balance) FROM accounts); END;`)
	town.SQL("INSERT INTO notes VALUES ('n', 'zoe')")
	source, _ := templates.Source("token", "coin")
	town.Set("coin", source)

	_, err := m.run(m.request("town", "coin_balances", "", "east=..m"))
	refused(t, err, "contract coin has closed table coin_balances, but cannot be copied with it: it also needs table coin_about")
	_, err = m.run(m.request("town", "accounts", "", "west=m.."))
	refused(t, err, "rows of notes refer to")
	if m.Paths["west"] != nil {
		t.Error("a split that is refused has made a ledger")
	}

	notes := m.split("town", "accounts", "", "east=..m").Notes
	want(t, strings.Join(notes, "\n"),
		"contract bank is copied, and sees only the rows of its own ledger\ncontract report is not copied: it also needs table notes")
	east := m.at("east")
	_, err = east.Do("bank.pay", "ada", "bob")
	must.Do(t, err)
	want(t, east.Cells("accounts", "id", "balance"), "ada 69, bob 21")
	refused(t, execute(east, "UPDATE accounts SET balance = 1000"), "only functions of contract bank")
	if d, err := east.Directory(t.Context()); err != nil || len(d.Identities) != 1 || len(d.Grants) != 1 {
		t.Errorf("the new ledger knows %+v, %v", d, err)
	}
}

func TestSplitByAdministratorGrantsAdminToOldOwner(t *testing.T) {
	t.Parallel()
	m, shop := machineWithOrders(t)
	m.Change(shop, repotest.Added("bob"), repotest.Granted("bob", "*", directory.Admin))
	bob, err := shop.As(t.Context(), m.Options("bob"))
	must.Do(t, err)
	m.open["shop"], m.open["eu"] = m.Serve("shop", "bob", bob), m.Serve("eu", "bob", m.Init("eu", "bob"))

	m.split("shop", "orders", "region", "eu=eu")
	d, err := m.at("eu").Directory(t.Context())
	must.Do(t, err)
	want(t, fmt.Sprint(d.Owner.Name, len(d.Identities), d.Grants), "bob1 [{ada * admin}]")
}

func TestRefusedSplitChangesNothing(t *testing.T) {
	t.Parallel()
	m, shop := machineWithOrders(t)
	m.at("busy").SQL("CREATE TABLE other (id TEXT PRIMARY KEY)")
	head := repotest.Head(t, shop)
	for words, args := range map[string][]string{
		"has no column":                  {"town", "a=x"},
		"belong to both a and b":         {"id", "a=..3", "b=2.."},
		"belong to both c and d":         {"id", "c=1,4", "d=4..5"},
		"two ledgers are named a":        {"id", "a=1", "a=2"},
		"not a range":                    {"id", "a=3..3"},
		"is not a valid integer":         {"id", "a=x"},
		"not a list of values":           {"id", "a="},
		"no row of orders matches":       {"region", "a=EU"},
		"the name of a link":             {"id", "A b=1"},
		"that this split did not create": {"id", "busy=1"},
	} {
		_, err := m.run(m.request("shop", "orders", args[0], args[1:]...))
		refused(t, err, words)
	}

	dry := m.request("shop", "orders", "id", "a=..3")
	dry.DryRun = true
	result, err := m.run(dry)
	if err != nil || result.Parts[0].Count != 2 || result.Stay != 3 || len(m.Paths) != 2 || repotest.Head(t, shop) != head {
		t.Errorf("%+v, %v, with %d ledgers", result, err, len(m.Paths))
	}

	m.open["copy"] = m.Serve("copy", "ada", m.Clone("shop", "copy", "ada"))
	_, err = m.run(m.request("copy", "orders", "id", "a=1"))
	refused(t, err, "this is a clone")
	must.Do(t, execute(shop, "DELETE FROM orders WHERE id = 1"))
	_, err = m.run(m.request("shop", "orders", "id", "a=1"))
	refused(t, err, "uncommitted changes")
}

// TestVerifiersHoldBothSidesToTheRows makes the calls of a handover directly. Both ledgers must refuse rows
// that differ from the digest, and repeated or unauthorized calls.
func TestVerifiersHoldBothSidesToTheRows(t *testing.T) {
	t.Parallel()
	m, shop := machineWithOrders(t)
	m.Change(shop, repotest.Added("bob"), repotest.Granted("bob", "*", directory.Write))
	eu, thief := m.at("eu"), m.at("thief")
	eu.Link(shop)
	thief.Link(shop)
	shop.Link(eu)
	var d handover.Digest
	row, err := shop.Get(t.Context(), "orders", "1", "")
	must.Do(t, err)
	d.Add(rowkey.Append(nil, row.Key...), row.Data)

	give := func(c *links.Client, digest object.Hash) error {
		args := []lang.Value{link.Text("orders"), link.Text("eu"), link.Text("id = 1"), link.Hex(digest), {}}
		return c.Submit(t.Context(), "Give", links.Call{Function: "send_rows", Args: args})
	}
	show := func(c *links.Client, function, other, self string) error {
		l, err := c.Link(t.Context(), other)
		must.Do(t, err)
		proof, _, err := c.Prove(t.Context(), l, handover.Table, []lang.Value{link.Text("orders"), link.Text(self)})
		must.Do(t, err)
		return c.Submit(t.Context(), "Show",
			links.Call{Function: function, Args: []lang.Value{link.Text("orders"), link.Text(other), lang.OfBytes(string(proof))}})
	}
	bob, err := shop.As(t.Context(), m.Options("bob"))
	must.Do(t, err)
	refused(t, give(&links.Client{API: bob}, d.Sum()), "only an administrator")
	refused(t, give(shop.Client, object.Sum(nil)), handover.HaveChanged)
	must.Do(t, give(shop.Client, d.Sum()))
	refused(t, give(shop.Client, d.Sum()), "sent by link eu already")

	const orders = "CREATE TABLE orders (id INTEGER PRIMARY KEY, region TEXT, code TEXT, total DECIMAL)"
	thief.SQL(orders, "INSERT INTO orders VALUES (1, 'eu', 'a', 10.5)")
	refused(t, show(thief.Client, "receive_rows", "shop", "eu"), "that concern this ledger")
	eu.SQL(orders, "INSERT INTO orders VALUES (1, 'eu', 'a', 11.5)")
	refused(t, show(eu.Client, "receive_rows", "shop", "eu"), handover.HaveChanged)
	eu.SQL("UPDATE orders SET total = 10.5", "INSERT INTO orders (id) VALUES (2)")
	refused(t, show(eu.Client, "receive_rows", "shop", "eu"), handover.HaveChanged)
	eu.SQL("DELETE FROM orders WHERE id = 2")
	must.Do(t, show(eu.Client, "receive_rows", "shop", "eu"))
	refused(t, show(eu.Client, "receive_rows", "shop", "eu"), "received by link shop already")

	refused(t, show(shop.Client, "confirm_rows", "eu", "other"), "does not show")
	must.Do(t, show(shop.Client, "confirm_rows", "eu", "shop"))
	refused(t, show(shop.Client, "confirm_rows", "eu", "shop"), "no such rows")
}
