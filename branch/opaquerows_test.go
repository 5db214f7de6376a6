package branch

import (
	"fmt"
	"slices"
	"testing"

	"aergo/branch/ancestry"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/table"
)

func TestAnOpaqueBlockListsItsRows(t *testing.T) {
	b := newTestLedger(t, 1)
	add := func(k string) []table.Spec { return singleOp(table.Incr, k, table.Create, num("n", 1)) }
	b.Edition = editions.Edition2
	old := b.commit(b.root, add("a"))
	b.Edition = editions.Edition3
	written := b.commit(old, put("b", num("n", 1)))
	added := b.commit(written, add("a"), add("a"), put("b", num("n", 2)))
	var many [][]table.Spec
	for i := range maxListedRows + 1 {
		many = append(many, add(fmt.Sprint(i)))
	}
	wide, long := b.commit(added, many...), b.commit(added, slices.Repeat(many[:1], maxListedTransactions+1)...)

	rows := added.Node().OpaqueRows
	if rows.Len() != 2 || !added.Node().IsOpaque || written.Node().IsOpaque {
		t.Fatalf("the block lists %d rows, want 2", rows.Len())
	}
	with := func(block Block, lists ...ancestry.RowSet) Block {
		return b.altered(block, func(d *blockParts) {
			isList := func(e object.Extension) bool { return e.ID == object.ExtensionOpaqueRows }
			d.header.Extensions = slices.DeleteFunc(slices.Clone(d.header.Extensions), isList)
			for _, list := range lists {
				d.header.Extensions = append(d.header.Extensions, object.Extension{ID: object.ExtensionOpaqueRows, Data: []byte(list)})
			}
		})
	}
	for name, block := range map[string]Block{"edition 2": with(old, rows), "many rows": wide, "many transactions": long} {
		if node := block.Node(); !node.IsOpaque || node.OpaqueRows != ancestry.AnyRow {
			t.Errorf("a block of %s lists %d rows", name, node.OpaqueRows.Len())
		}
	}
	const wrong = "list of changed rows does not match"
	b.validateCases(t, []faultCase{
		{"right", with(added, rows), "", ""},
		{"missing", with(added), FaultExtensionForm, wrong},
		{"empty", with(added, ""), FaultExtensionForm, wrong},
		{"one too few", with(added, rows[:len(rows)/2]), FaultExtensionForm, wrong},
		{"not opaque", with(written, rows), FaultExtensionForm, wrong},
		{"in edition 2", with(old, rows), "", ""},
	})
}
