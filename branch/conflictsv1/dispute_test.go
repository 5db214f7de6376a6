package conflictsv1

import (
	"bytes"
	"reflect"
	"testing"

	"aergo/repo/object"
	"aergo/table/execution"
)

// FuzzDispute checks that every record that decodes has exactly one encoding.
func FuzzDispute(f *testing.F) {
	for _, d := range []Dispute{
		{Key: []byte{3, 2, 't', 0, 2, 'a', 0}, Field: "v", Left: []ExcludedTx{{Head: object.Hash{1}, Batch: object.Hash{2}, Index: 3}}},
		{Key: []byte{1}, Left: []ExcludedTx{{Batch: object.Hash{2}}, {Head: object.Hash{4}, Batch: object.Hash{5}, Index: 1 << 30}}},
	} {
		f.Add(d.encode())
	}
	for _, s := range []decisionRecord{
		{Cell{"a", "v"}, []ExcludedTx{{Head: object.Hash{1}}, {Batch: object.Hash{2}, Index: 1}}}, {Cell{"a", ""}, []ExcludedTx{{}}},
	} {
		f.Add(s.encode())
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if d, err := decode(data); err == nil && !bytes.Equal(d.encode(), data) {
			t.Fatalf("%x is read as %+v, which is %x", data, d, d.encode())
		}
		if s, err := decodeDecisions(data); err == nil && !bytes.Equal(s.encode(), data) {
			t.Fatalf("%x is read as %+v, which is %x", data, s, s.encode())
		}
	})
}

// TestDisputesAreKept opens disputes, ends some of them in each possible way, and checks which remain.
func TestDisputesAreKept(t *testing.T) {
	k := NewSet()
	tx := ExcludedTx{Head: object.Hash{1}, Batch: object.Hash{2}, Index: 3}
	for _, c := range []Cell{{"a", "v"}, {"a", "w"}, {"a", ""}, {"b", "v"}, {"c", "v"}} {
		k.Add(c, tx)
	}
	k.Add(Cell{"c", "v"}, ExcludedTx{Batch: object.Hash{9}})
	k.Touch([]byte("a"), execution.PartField, "v", execution.Write) // decides the field, and that the row stays
	k.Touch([]byte("b"), execution.PartField, "v", execution.Read)  // a read decides nothing
	k.Drop(tx.Batch, tx.Index)                                      // removes tx from every dispute
	k.Add(Cell{"a", "w"}, tx)
	left := map[Cell]int{}
	for c, d := range k.open {
		left[c] = len(d.Left)
	}
	if want := map[Cell]int{{"a", "w"}: 1, {"c", "v"}: 1}; !reflect.DeepEqual(left, want) {
		t.Errorf("in dispute are %v, want %v", left, want)
	}
	// Five cells were in dispute. Two decisions are recorded as well: one about a row, which ends the
	// disputes about its fields, and one about a field.
	if n := len(k.Edits()); n != 7 {
		t.Errorf("%d records change, want 7", n)
	}
	if n := len(k.Edits()); n != 0 {
		t.Errorf("%d records change again", n)
	}
	for i := range 2 * MaxLeftOut {
		k.Add(Cell{"d", "v"}, ExcludedTx{Batch: object.Hash{3}, Index: uint64(i)})
	}
	if n := len(k.open[Cell{"d", "v"}].Left); n != MaxLeftOut {
		t.Errorf("a record names %d transactions, want %d at most", n, MaxLeftOut)
	}
}
