package table

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"aergo/internal/test/random"
	"aergo/table/value"
)

// Any two changes of a column either merge to the same result in both orders, or conflict in both.
func TestColumnsMergeInEitherOrder(t *testing.T) {
	r := random.New(t)
	merged, conflicts := 0, 0
	for range 20000 {
		base := Column{Name: "c", Type: value.Type(r.IntN(12)), Position: uint64(r.IntN(3)), Found: r.IntN(2) == 0, Digits: uint64(r.IntN(3))}
		a, b := randomlyChanged(r, base), randomlyChanged(r, base)
		before := base.Cell().Enc
		if r.IntN(5) == 0 {
			before = nil // both sides added the column
		}
		ab, ok := MergeColumn("col.c", before, a.Cell().Enc, b.Cell().Enc)
		ba, other := MergeColumn("col.c", before, b.Cell().Enc, a.Cell().Enc)
		if ok != other || !bytes.Equal(ab, ba) {
			t.Fatalf("%+v and %+v of %+v are %s, %v, the other way %s, %v",
				a, b, base, value.AppendJSON(nil, ab), ok, value.AppendJSON(nil, ba), other)
		}
		if !ok {
			conflicts++
			continue
		}
		merged++
		if _, ok := parseCell("col.c", ab); !ok {
			t.Fatalf("%+v and %+v merge to %s, which is no column", a, b, value.AppendJSON(nil, ab))
		}
	}
	if merged < 1000 || conflicts < 1000 {
		t.Errorf("%d merged, %d conflicts: the test looks at one of them only", merged, conflicts)
	}
}

// randomlyChanged returns c after up to two random changes.
func randomlyChanged(r *rand.Rand, c Column) Column {
	for range r.IntN(3) {
		switch r.IntN(6) {
		case 0:
			c.Rename([]string{"c", "d", "e"}[r.IntN(3)])
		case 1:
			c.Dropped = true
		case 2:
			c.Type, c.Found = value.Type(r.IntN(12)), false
		case 3:
			c.Type = c.Type.Join(value.Type(1 + r.IntN(11)))
		case 4:
			c.Position, c.Digits = uint64(r.IntN(9)), uint64(r.IntN(3))
		case 5:
			c.Counter = !c.Counter
		}
	}
	return c
}

// Even if merged branches gave columns the same name, each column of the parsed schema has a distinct name,
// and the schema encodes back to the same row.
func TestColumnNamesDiffer(t *testing.T) {
	r := random.New(t)
	for range 2000 {
		s := &Schema{Key: []string{"k0"}}
		for i := range 1 + r.IntN(6) {
			c := Column{Name: fmt.Sprint("k", i), Position: uint64(r.IntN(3)), Dropped: r.IntN(6) == 0 && i > 0}
			if r.IntN(2) == 0 {
				c.ID, c.Name = c.Name, fmt.Sprint("k", r.IntN(8))
				if c.ID == c.Name {
					c.ID = ""
				}
			}
			if c.Dropped {
				s.Dropped = append(s.Dropped, c)
			} else {
				s.Columns = append(s.Columns, c)
			}
		}
		s.Key = nil
		fields := s.Fields()
		row, err := AppendRow(nil, fields)
		if err != nil {
			t.Fatal(err)
		}
		back, err := ParseSchema(row)
		if err != nil {
			t.Fatal(err)
		}
		var names []string
		for _, c := range back.Columns {
			if slices.Contains(names, c.Name) {
				t.Fatalf("%+v has two columns %s", back.Columns, c.Name)
			}
			names = append(names, c.Name)
		}
		if again, err := AppendRow(nil, back.Fields()); err != nil || !bytes.Equal(again, row) {
			t.Fatalf("%+v says %v, %v", back.Columns, back.Fields(), err)
		}
	}
}

// Rows are shown with the current names of their columns, and without the fields of dropped columns.
func TestRowsAreShownByTheirColumns(t *testing.T) {
	s := &Schema{Columns: []Column{
		{Name: "count", ID: "qty", Type: value.TypeInteger}, {Name: "note", Type: value.TypeText, Position: 1},
		{Name: "qty", ID: "qty~2", Position: 2}},
		Dropped: []Column{{Name: "old", Dropped: true}}, Key: []string{"id"}}
	row, err := AppendRow(nil, s.Fields())
	if err != nil {
		t.Fatal(err)
	}
	if s, err = ParseSchema(row); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ stored, shown string }{
		{`{"qty":1}`, `{"count":1}`}, {`{"note":5,"old":1,"qty":1,"qty~2":2}`, `{"count":1,"note":"5","qty":2}`},
		{`{"note":"a"}`, `{"note":"a"}`}, {`{"other":1}`, `{"other":1}`},
		{`{"count":3,"id":7,"qty":1}`, `{"count":1,"count~2":3,"id~2":7}`}, {`{}`, `{}`},
	} {
		if got := string(value.AppendJSONObject(nil, FieldList(s.Show(rowOf(t, c.stored))))); got != c.shown {
			t.Errorf("%s is shown as %s, want %s", c.stored, got, c.shown)
		}
	}
}

// A column can be found by each of its earlier names, unless another column now has that name.
func TestColumnsAreKnownByEarlierNames(t *testing.T) {
	c := Column{Name: "qty", Type: value.TypeInteger}
	for _, name := range []string{"number", "pieces", "number", "count"} {
		c.Rename(name)
	}
	other := Column{Name: "pieces"} // created after the first column gave up this name
	s := &Schema{Columns: []Column{c, other}}
	row, err := AppendRow(nil, s.Fields())
	if err != nil {
		t.Fatal(err)
	}
	if s, err = ParseSchema(row); err != nil {
		t.Fatal(err)
	}
	if got := s.Names("qty"); !slices.Equal(got, []string{"count", "qty", "number"}) {
		t.Errorf("qty is called %v", got)
	}
	for name, field := range map[string]string{"count": "qty", "number": "qty", "qty": "qty", "pieces": "pieces", "other": ""} {
		if c, ok := s.Called(name); ok != (field != "") || ok && c.Field() != field {
			t.Errorf("%s is %+v", name, c)
		}
	}
	if got := s.Names("other"); !slices.Equal(got, []string{"other"}) {
		t.Errorf("a field without a column is called %v", got)
	}
	if got := s.Names("count"); !slices.Equal(got, []string{"count~2"}) {
		t.Errorf("a field whose name a column has taken is called %v", got)
	}
}

func TestCounterMergesWithOtherChanges(t *testing.T) {
	base := Column{Name: "c", Type: value.TypeInteger, Found: true}
	counter := base
	counter.Counter = true
	for typ, want := range map[value.Type]bool{value.TypeDecimal: true, value.TypeText: false} {
		other := Column{Name: "c", Type: typ}
		cell, ok := MergeColumn("col.c", base.Cell().Enc, counter.Cell().Enc, other.Cell().Enc)
		if got, _ := parseCell("col.c", cell); !ok || got.Type != typ || got.Counter != want {
			t.Errorf("a counter and the type %v merge to %+v, %v", typ, got, ok)
		}
	}
}

// Dates, counters and exceptions were introduced in edition 2. Earlier editions must keep refusing them.
func TestColumnsByEdition(t *testing.T) {
	found := Column{Name: "c", Type: value.TypeInteger, Found: true}
	for _, c := range []struct {
		column Column
		op     Code
		fields string
		from   uint64 // the first edition that accepts it; 3 if none of 0 to 2 does
	}{
		{found, Put, `{"c":1}`, 1},
		{found, Put, `{"c":"n/a"}`, 2},
		{found, Insert, `{"c":"n/a"}`, 2},
		{found, Put, `{"c":true}`, 3},
		{found, Incr, `{"c":"n/a"}`, 3},
		{Column{Name: "c", Type: value.TypeInteger}, Put, `{"c":"n/a"}`, 3},
		{Column{Name: "c", Type: value.TypeInteger, Counter: true}, Put, `{"c":1}`, 2},
		{Column{Name: "c", Type: value.TypeDate}, Put, `{"c":"2024-03-01"}`, 2},
		{Column{Name: "c", Type: value.TypeDate}, Put, `{"c":"soon"}`, 3},
		{Column{Name: "c", Type: value.TypeDate, Found: true}, Put, `{"c":"soon"}`, 2},
	} {
		write := spec(t, c.op, "k", c.fields, 0)
		specs := []Spec{{Code: Define, Table: write.Table, Fields: []value.Field{c.column.Cell()}}, write}
		for edition := range uint64(3) {
			_, err := NewAuthor(newDictionary()).Follow(edition).AppendPayload(nil, state{}, specs)
			if (err == nil) != (edition >= c.from) {
				t.Errorf("edition %d, %+v, %v %s: %v", edition, c.column, c.op, c.fields, err)
			}
		}
	}
}
