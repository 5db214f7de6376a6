// Package handover moves rows from one ledger to another. It is the part of the contract aergo.links that the
// command aergo split uses.
//
// The old ledger deletes the rows, and records their digest and their recipient. The new ledger presents a
// proof of that record, and checks that its table holds exactly those rows. A proof of this check then
// completes the handover on the old ledger. Everyone who executes the blocks verifies each step.
//
// Package bridge/split copies the rows and fetches the proofs.
package handover

import (
	"aergo/contract/builtin"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/relation"
	"aergo/repo/object"
)

// Table has a row for each handover, both in the ledger that gives the rows and in the ledger that receives
// them.
const Table = "aergo.handovers"

// The states of a handover.
const (
	Sent      = "sent"      // the rows have left the old ledger
	Received  = "received"  // the new ledger has the rows
	Confirmed = "confirmed" // the old ledger has a proof of their receipt
)

// HaveChanged is part of the error message that refuses rows because they do not match a digest.
const HaveChanged = "do not match the digest"

// Costs of reading and hashing a row, in addition to the cost of deleting it.
const (
	stepsRow     = 20
	bytesPerStep = 64
)

// Handover is a row of the table aergo.handovers.
type Handover struct {
	Table, Link string
	State       string
	Lineage     object.Hash // the other ledger's lineage
	Condition   string      // selects the rows that move
	Rows        uint64
	Digest      object.Hash // hash of the rows: see Digest
	Block       object.Hash // the old ledger's block at which the rows were read; informational
}

// Of converts a row of aergo.handovers, from this ledger or another, to a Handover.
func Of(r link.Record) Handover {
	return Handover{
		Table: r["table_name"].Text(), Link: r["link"].Text(), State: r["state"].Text(), Lineage: r.Hash("lineage"),
		Condition: r["condition"].Text(), Rows: r.Number("row_count"), Digest: r.Hash("digest"), Block: r.Hash("block"),
	}
}

func (h *Handover) write(c *builtin.Call) error {
	err := link.Write(c, Table, link.Text(h.Table), link.Text(h.Link), link.Text(h.State), link.Text(h.Condition),
		link.Number(h.Rows), link.Hex(h.Digest), link.Hex(h.Lineage), link.Hex(h.Block))
	if err != nil {
		return err
	}
	return c.Emit("rows_"+h.State, []lang.Value{link.Text(h.Table), link.Text(h.Link), link.Number(h.Rows)})
}

// Part returns the built-in contract functions for handovers. The table of handovers is created by the first
// call of any of these functions, so that ledgers without handovers do not have that table.
func Part(kinds link.Kinds) builtin.Part {
	p := handoverPart{kinds}
	functions := []builtin.Function{
		link.Function("send_rows", "Hands the rows that meet a condition over to a linked ledger, if they match a digest.", handOver,
			"table text", "link text", "condition text", "digest text", "block text"),
		link.Function("receive_rows", "Records that a table has exactly the rows that a linked ledger handed over.", p.takeOver,
			"table text", "link text", "proof bytes"),
		link.Function("confirm_rows", "Records that a linked ledger has taken over its rows of a table.", p.confirm,
			"table text", "link text", "proof bytes"),
	}

	table := &lang.Table{Name: Table, Key: []string{"table_name", "link"}, Columns: link.Columns(
		"table_name text", "link text", "state text", "condition text", "row_count integer", "digest text", "lineage text", "block text",
	)}
	for i := range functions {
		functions[i].Defines = func([]lang.Value) []*lang.Table { return []*lang.Table{table} }
	}
	functions[0].HandsOver = true
	return builtin.Part{Functions: functions}
}

type handoverPart struct{ kinds link.Kinds }

// openTable returns the table that the call's first argument names. It refuses unless the caller is an
// administrator, and refuses a second handover of that table over the same link.
func openTable(c *builtin.Call) (*lang.Table, error) {
	if !c.Administers() {
		return nil, lang.Refuse("%s can move rows between ledgers", link.OnlyAdministrators)
	}
	had, err := link.Read(c, Table, c.Args[0], c.Args[1])
	if err != nil {
		return nil, err
	}
	if had != nil {
		return nil, lang.Refuse("rows of %s have been %s by link %s already", c.Args[0].Text(), Of(had).State, c.Args[1].Text())
	}
	return c.Open(c.Args[0].Text())
}

// addToDigest adds a row to the [Digest] d, and charges the call c steps for hashing the row.
func addToDigest(c *builtin.Call, d *Digest, r lang.Row) error {
	row := r.(*relation.Row)
	d.Add(row.Tuple, row.Table.Schema.Show(row.Data))
	return c.Pay(stepsRow + (len(row.Tuple)+len(row.Data))/bytesPerStep)
}

func handOver(c *builtin.Call) error {
	t, err := openTable(c)
	if err != nil {
		return err
	}
	l, err := link.Get(c, c.Args[1].Text())
	if err != nil {
		return err
	}
	if l.Frozen != "" || l.Lineage.IsZero() || l.Lineage == c.Lineage() {
		return lang.Refuse("link %s is frozen, or does not lead to another repository", l.Name)
	}

	var d Digest
	condition := c.Args[2].Text()
	err = c.HandOver(t, l.Name, condition, func(row lang.Row, leaves bool) error {
		if err := c.Pay(stepsRow + len(condition)/bytesPerStep); err != nil || !leaves {
			return err
		}
		return addToDigest(c, &d, row)
	})
	if err != nil {
		return err
	}
	if d.Sum().String() != c.Args[3].Text() {
		return lang.Refuse("the rows of %s with %s %s", t.Name, condition, HaveChanged)
	}

	block, _ := object.ParseHash(c.Args[4].Text())
	h := Handover{
		Table: t.Name, Link: l.Name, State: Sent, Lineage: l.Lineage, Condition: condition, Rows: d.Rows, Digest: d.Sum(), Block: block,
	}
	return h.write(c)
}

// verifyCounterpart verifies the proof in the call's arguments, and returns the other ledger's record of the
// handover, which must be in the given state. Link and Lineage in the result are rewritten to this ledger's
// point of view.
func (p handoverPart) verifyCounterpart(c *builtin.Call, state string) (Handover, error) {
	l, f, err := p.kinds.Verify(c, c.Args[1].Text(), []byte(c.Args[2].Text()))
	if err != nil {
		return Handover{}, err
	}

	for _, row := range f.Rows {
		h := Of(row.Values)
		if f.IsBuiltIn && f.Table.Name == Table && h.Table == c.Args[0].Text() && h.State == state && h.Lineage == c.Lineage() {
			h.Link, h.Lineage = l.Name, l.Lineage
			return h, nil
		}
	}
	return Handover{}, lang.Refuse("the proof does not show that %s has %s rows of %s that concern this ledger",
		l.Name, state, c.Args[0].Text())
}

func (p handoverPart) takeOver(c *builtin.Call) error {
	t, err := openTable(c)
	if err != nil {
		return err
	}
	h, err := p.verifyCounterpart(c, Sent)
	if err != nil {
		return err
	}

	var d Digest
	if err := c.Rows(t, lang.Search{}, func(row lang.Row) (bool, error) { return true, addToDigest(c, &d, row) }); err != nil {
		return err
	}
	if d.Sum() != h.Digest {
		return lang.Refuse("the %d rows of %s %s: %s has sent %d", d.Rows, t.Name, HaveChanged, h.Link, h.Rows)
	}
	h.State = Received
	return h.write(c)
}

func (p handoverPart) confirm(c *builtin.Call) error {
	counterpart, err := p.verifyCounterpart(c, Received)
	if err != nil {
		return err
	}
	row, err := link.Read(c, Table, c.Args[0], c.Args[1])
	if err != nil {
		return err
	}

	h := Of(row)
	if h.State != Sent || h.Lineage != counterpart.Lineage || h.Digest != counterpart.Digest {
		return lang.Refuse("no such rows of %s have been sent to %s", counterpart.Table, counterpart.Link)
	}
	h.State = Confirmed
	return h.write(c)
}
