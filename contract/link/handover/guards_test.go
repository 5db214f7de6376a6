package handover_test

import (
	"testing"

	"aergo/contract/builtin"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/link/handover"
	"aergo/contract/relation"
	"aergo/internal/test/contracttest"
	"aergo/internal/test/must"
	"aergo/repo/object"
	"aergo/table"
)

type cells = contracttest.Cells

// fixture is a ledger with one order, and a link to acme.
type fixture struct {
	*contracttest.Ledger
	kind           *contracttest.Kind
	digest         object.Hash // digest of the order
	remoteHandover link.Record // acme's handover row, as proofs show it
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{kind: &contracttest.Kind{}}
	kinds := link.Kinds{"stub": f.kind}
	f.Ledger = contracttest.New(t, builtin.New(link.Contract, "", kinds.Part(), handover.Part(kinds)))
	f.Do("add", "acme", "stub", nil, object.Hash{1})
	f.Define(&lang.Table{Name: "orders"})

	var d handover.Digest
	order := f.addOrder("7")
	d.Add(order.Tuple, order.Data)
	f.digest = d.Sum()

	f.remoteHandover = link.Record{
		"table_name": link.Text("orders"), "state": link.Text(handover.Sent),
		"lineage": link.Hex(contracttest.Lineage), "digest": link.Hex(f.digest),
	}
	f.kind.Show(handover.Table, f.remoteHandover)
	return f
}

func (f *fixture) addOrder(id string) *relation.Row {
	orders := &relation.Table{Schema: &table.Schema{}}
	row := &relation.Row{Table: orders, Tuple: contracttest.Tuple(id), Data: contracttest.EncodeRow(f.T, cells{"note": "paid"})}
	f.PutRow("orders", id, row)
	return row
}

func (f *fixture) send() error    { return f.Run("send_rows", "orders", "acme", "true", f.digest) }
func (f *fixture) receive() error { return f.Run("receive_rows", "orders", "acme") }
func (f *fixture) confirm() error { return f.Run("confirm_rows", "orders", "acme") }

func (f *fixture) setLineage(lineage any) {
	f.Put(link.Table, cells{"name": "acme", "lineage": lineage})
}

func TestSendRowsRefuses(t *testing.T) {
	const badLink = "is frozen, or does not lead to another repository"
	check := contracttest.Refusals(t, newFixture, (*fixture).send)
	check("no administrator", link.OnlyAdministrators, func(f *fixture) { f.SignIn("ben") })
	check("second time", "have been sent by link acme already", func(f *fixture) { must.Do(f.T, f.send()) })
	check("frozen link", badLink, func(f *fixture) { f.Do("freeze", "acme", "why") })
	check("no lineage", badLink, func(f *fixture) { f.setLineage(nil) })
	check("own lineage", badLink, func(f *fixture) { f.setLineage(contracttest.Lineage) })
	check("other rows", handover.HaveChanged, func(f *fixture) { f.addOrder("8") })
}

func TestReceiveRowsRefuses(t *testing.T) {
	const unproven = "does not show that acme has sent rows"
	check := contracttest.Refusals(t, newFixture, (*fixture).receive)
	check("no administrator", link.OnlyAdministrators, func(f *fixture) { f.SignIn("ben") })
	check("second time", "have been received by link acme already", func(f *fixture) { must.Do(f.T, f.receive()) })
	check("table made by hand", unproven, func(f *fixture) { f.kind.Facts.IsBuiltIn = false })
	check("proof of another table", unproven, func(f *fixture) { f.kind.Facts.Table.Name = link.Table })
	check("handover of another table", unproven, func(f *fixture) { f.remoteHandover["table_name"] = link.Text("people") })
	check("another state", unproven, func(f *fixture) { f.remoteHandover["state"] = link.Text(handover.Received) })
	check("another recipient", unproven, func(f *fixture) { f.remoteHandover["lineage"] = link.Hex(object.Hash{9}) })
	check("other rows", handover.HaveChanged, func(f *fixture) { f.addOrder("8") })
}

func TestConfirmRowsRefuses(t *testing.T) {
	setUp := func(t *testing.T) *fixture {
		f := newFixture(t)
		must.Do(t, f.send())
		f.remoteHandover["state"] = link.Text(handover.Received)
		return f
	}
	const notSent = "no such rows of orders have been sent"
	check := contracttest.Refusals(t, setUp, (*fixture).confirm)
	check("not received", "does not show that acme has received", func(f *fixture) { f.remoteHandover["state"] = link.Text(handover.Sent) })
	check("second time", notSent, func(f *fixture) { must.Do(f.T, f.confirm()) })
	check("link leads elsewhere now", notSent, func(f *fixture) { f.setLineage(object.Hash{9}) })
	check("other rows", notSent, func(f *fixture) { f.remoteHandover["digest"] = link.Hex(object.Hash{9}) })
}
