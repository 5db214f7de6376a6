package squash

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"testing"

	"aergo/internal/test/random"
	"aergo/table"
	"aergo/table/operation"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// row is the model of a row; nil if it is absent.
type row map[string][]byte

func (r row) encode() []byte {
	if r == nil {
		return nil
	}
	var fields []value.Field
	for _, name := range slices.Sorted(maps.Keys(r)) {
		fields = append(fields, value.Field{Name: name, Enc: r[name]})
	}
	data, _ := table.AppendRow(nil, fields)
	return data
}

// withPreconditions returns op as an author makes it who sees r.
func (r row) withPreconditions(op table.Op) table.Op {
	out := table.Op{Code: op.Code, SawRow: op.Code == table.Put && r != nil}
	if op.Code == table.Del || op.Code == table.Replace {
		out.RowSeen = rowcodec.VersionOf(r.encode())
	}
	for _, a := range op.Fields {
		a.Seen = nil
		if op.Code == table.Put {
			a.Seen = operation.SeenHash(r[a.Name])
		}
		out.Fields = append(out.Fields, a)
	}
	return out
}

func (r row) after(op table.Op) row {
	next := row{}
	if op.Code == table.Del {
		return nil
	}
	if op.Code == table.Put {
		maps.Copy(next, r)
	}
	for _, a := range op.Fields {
		next[a.Name] = a.Value
	}
	maps.DeleteFunc(next, func(_ string, enc []byte) bool { return value.Absent(enc) })
	return next
}

func TestRowKeepsResultAndOnlyFinalValues(t *testing.T) {
	r := random.New(t)
	for round := range 3000 {
		first := []row{nil, {"a": value.AppendText(nil, "old")}}[r.IntN(2)]
		want, writes := first, []*Write{}
		for n := range 2 + r.IntN(5) {
			op := table.Op{Code: []table.Code{table.Put, table.Put, table.Replace, table.Del}[r.IntN(4)]}
			if want == nil && op.Code != table.Put {
				op.Code = table.Insert
			}
			for _, name := range []string{"a", "b", "c"} {
				if choice := r.IntN(4); choice < 2 && op.Code != table.Del {
					op.Fields = append(op.Fields, table.Arg{Name: name, Value: value.AppendText(nil, fmt.Sprint(name, n))})
				} else if choice == 2 && op.Code == table.Put {
					op.Fields = append(op.Fields, table.Arg{Name: name, Value: value.AppendAbsent(nil)})
				}
			}
			writes, want = append(writes, &Write{Op: want.withPreconditions(op)}), want.after(op)
		}

		Row(first.encode(), writes, Place(round%3))
		got := first
		for _, w := range slices.DeleteFunc(writes, (*Write).IsVoid) {
			isReplaced := func(a table.Arg) bool { return !value.Absent(a.Value) && !bytes.Equal(a.Value, want[a.Name]) }
			if fmt.Sprint(w.Op) != fmt.Sprint(got.withPreconditions(w.Op)) || slices.ContainsFunc(w.Fields, isReplaced) {
				t.Fatalf("round %d: %+v runs on %q, on the way to %q", round, w.Op, got, want)
			}
			got = got.after(w.Op)
		}
		if !bytes.Equal(got.encode(), want.encode()) {
			t.Fatalf("round %d: got %q, want %q", round, got, want)
		}
	}
}

func TestRowLeavesWritesThatMergesNeed(t *testing.T) {
	write := func(code table.Code) *Write {
		return &Write{Op: table.Op{Code: code, SawRow: true, Fields: []table.Arg{{Name: "n", Value: value.AppendUint(nil, 5)}}}}
	}
	atomic, fixed, exact := write(table.Put), write(table.Put), write(table.Put)
	atomic.IsAtomic, fixed.IsFixed, exact.Flags = true, true, table.Exact
	for _, first := range []*Write{write(table.Incr), atomic, fixed, exact} {
		for _, last := range []*Write{write(table.Put), write(table.Replace)} {
			if Row(row{}.encode(), []*Write{first, last}, Natural) {
				t.Errorf("%+v was squashed by a %v", first, last.Code)
			}
		}
	}
}
