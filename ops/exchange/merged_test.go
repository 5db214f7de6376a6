package exchange_test

import (
	"fmt"
	"strings"
	"testing"

	"aergo/branch"
	"aergo/ops/exchange"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

func TestAnExclusionIsListedByItsOpenCells(t *testing.T) {
	row := key.RowFromEncoded("t", key.Append(nil, key.Text("a")))
	for _, c := range []struct {
		name      string
		isPartial bool
		open      string // the fields that are in conflict
		want      string
	}{
		{"a part", true, "m n", "[t.m t.n]"},
		{"a part, of which the first cell is decided", true, "m", "[t.m]"},
		{"a whole", false, "m n", "[t.n]"},
		{"a whole, of which the first cell is decided", false, "l m", "[t.l t.m]"},
		{"nothing is open", true, "", "[t.n]"},
	} {
		x := exchange.ExclusionOf(object.Hash{1}, object.Exclusion{Reason: object.ReasonFieldChanged, Key: row, Field: "n"})
		x.Partial, x.Decided = c.isPartial, true
		var open []branch.Dispute
		for field := range strings.FieldsSeq(c.open) {
			open = append(open, branch.Dispute{Key: row, Field: field})
		}

		var got []string
		for _, cell := range x.ByCell(open) {
			got = append(got, cell.Table+"."+cell.Field)
			if cell.Decided != (open == nil) || cell.Transaction != x.Transaction {
				t.Errorf("%s: listed is %+v", c.name, cell)
			}
		}
		if fmt.Sprint(got) != c.want {
			t.Errorf("%s: listed are %v, want %s", c.name, got, c.want)
		}
	}
}

func TestExclusionShowsOnlyTextualDetails(t *testing.T) {
	for reason, want := range map[object.Reason]string{object.ReasonResolver: "found", object.ReasonFieldChanged: ""} {
		if x := exchange.ExclusionOf(object.Hash{}, object.Exclusion{Reason: reason, Found: []byte("found")}); x.Words != want {
			t.Errorf("%v has the words %q, want %q", reason, x.Words, want)
		}
	}
}

func TestACallShowsLongBytesByTheirSize(t *testing.T) {
	args := [][]byte{value.AppendText(nil, "bob"), value.AppendInt(nil, 5), value.AppendBytes(nil, make([]byte, 1000))}
	op := exchange.Operation{Call: &table.Call{Contract: "bank", Function: "pay", Args: args}}
	if got, want := op.CallText(), "call bank.pay bob 5 (1000 bytes)"; got != want {
		t.Errorf("it reads %q, want %q", got, want)
	}
}
