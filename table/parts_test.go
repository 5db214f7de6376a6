package table

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/table/value"
)

// defineByParts returns a schema row after a Define operation of edition 3.
func defineByParts(t *testing.T, row []byte, fields ...value.Field) []byte {
	t.Helper()
	spec, stored := splitColumns(row, Spec{Code: Define, Fields: fields}), ReadStoredSchema(row)
	for _, f := range spec.Fields {
		if !IsValidSchemaField(f.Name, f.Enc) {
			t.Fatalf("field %s is invalid: %x", f.Name, f.Enc)
		}
		stored[f.Name] = f.Enc
	}
	for _, field := range spec.Unset {
		delete(stored, field)
	}

	fields = nil
	for _, field := range slices.Sorted(maps.Keys(stored)) {
		fields = append(fields, value.Field{Name: field, Enc: stored[field]})
	}
	row, err := AppendRow(nil, fields)
	must.Do(t, err)
	return row
}

func TestPartsReadBackAsTheColumnThatWasStated(t *testing.T) {
	rng := random.New(t)
	for _, id := range []string{"qty", strings.Repeat("q", 250)} {
		c, row := Column{Name: id, Type: value.TypeInteger}, []byte(nil)
		for range 500 {
			switch rng.IntN(5) {
			case 0:
				c.Rename([]string{id, "a", "b", "c"}[rng.IntN(4)])
			case 1:
				c.Type = []value.Type{value.TypeInteger, value.TypeDecimal, value.TypeText}[rng.IntN(3)]
				c.Found, c.Open, c.Digits = rng.IntN(2) == 0, rng.IntN(2) == 0, rng.Uint64N(3)
			case 2:
				c.Counter = !c.Counter
			case 3:
				c.Position = rng.Uint64N(3)
			default:
				c.Dropped = !c.Dropped
			}
			c.Counter = c.Counter && c.CanCount()

			row = defineByParts(t, row, c.Cell())
			s, err := ParseSchema(row)
			must.Do(t, err)
			if got := slices.Concat(s.Columns, s.Dropped); len(got) != 1 || got[0] != c {
				t.Fatalf("stated %+v, read %+v", c, got)
			}
		}
	}
}

func TestDefineChecksParts(t *testing.T) {
	text := func(s string) []byte { return value.AppendText(nil, s) }
	yes := value.AppendBool(nil, true)
	for _, test := range []struct {
		field   string
		enc     []byte
		isValid bool
	}{
		{"name.a", text("b"), true}, {"name.a", text(""), false}, {"name.a", yes, false}, {"name.", text("b"), false},
		{"type.a", text("decimal digits=2 found"), true}, {"type.a", text("found decimal"), false}, {"type.a", text("money"), false},
		{"type.a", text("decimal digits=02"), false}, {"type.a", text("decimal digits=99999"), false},
		{"was.a", value.AppendList(nil, text("c"), text("b")), true}, {"was.a", value.AppendList(nil, yes), false}, {"was.a", yes, false},
		{"counter.a", yes, true}, {"counter.a", text("yes"), false}, {"position.a", yes, false}, {"dropped.a", text(""), false},
		{"dropped", yes, true}, {"dropped", value.AppendBool(nil, false), false}, {"name", text("t"), true}, {"name", text(""), false},
		{"note.comment.a", text("b"), true}, {"note.a", text(""), false}, {"note.a", yes, false}, {"note.", text("b"), false},
		{"note.a", text(strings.Repeat("b", MaxNoteBytes)), true}, {"note.a", text(strings.Repeat("b", MaxNoteBytes+1)), false},
	} {
		for _, edition := range []uint64{editions.Edition2, editions.Edition3} {
			r := NewRunner()
			r.schemas.setEdition(edition)
			got := r.checkArg(&Op{Code: Define, Fields: []Arg{{Name: test.field, Value: test.enc}}}, nil, 0) == object.ReasonNone
			if want := test.isValid && editions.Of(edition).SchemaCells; got != want {
				t.Errorf("edition %d accepts %s=%x: %t, want %t", edition, test.field, test.enc, got, want)
			}
		}
	}
}

func TestOnlyForcedOperationsOfEdition3RestoreMisfits(t *testing.T) {
	fields := (&Schema{}).With(Column{Name: "integer", Type: value.TypeInteger}).With(Column{Name: "dropped", Dropped: true}).
		With(Column{Name: "wasInteger", Type: value.TypeInteger}).With(Column{Name: "wasText", Type: value.TypeText}).Fields()
	fields = append(fields,
		value.Field{Name: TypePart.Field("wasInteger"), Enc: value.AppendText(nil, "bool")},
		value.Field{Name: TypePart.Field("wasText"), Enc: value.AppendText(nil, "bool")},
	)
	row, err := AppendRow(nil, fields)
	must.Do(t, err)
	s, err := ParseSchema(row)
	must.Do(t, err)

	var accepted []string
	for _, edition := range []uint64{editions.Edition2, editions.Edition3} {
		for _, flags := range []Flags{0, Force} {
			for _, field := range []string{"integer", "dropped", "wasInteger", "wasText", "unknown"} {
				r := NewRunner()
				r.schemas.setEdition(edition)
				op := Op{Code: Put, Flags: flags, Fields: []Arg{{Name: field, Value: value.AppendText(nil, "x")}}}
				if r.checkArg(&op, s, 0) == object.ReasonNone {
					accepted = append(accepted, fmt.Sprint(edition, flags == Force, " ", field))
				}
			}
		}
	}
	if want := []string{"3 true dropped", "3 true wasText"}; !slices.Equal(accepted, want) {
		t.Errorf("accepted %q, want %q", accepted, want)
	}
}

func TestDropsSuspendDefinitionsAndNewTablesDiscardThem(t *testing.T) {
	id, a := Column{Name: "id"}, Column{Name: "a", Position: 1}
	full := &Schema{Key: []string{"id"}, Columns: []Column{id, a}, Indexes: []Index{{Name: "i", Columns: []string{"a"}}}}
	row := defineByParts(t, nil, full.Fields()...)
	describe := func(row []byte) string {
		s, err := ParseSchema(row)
		must.Do(t, err)
		return fmt.Sprint(s.Key, len(s.Columns), len(s.Indexes), s.Suspended, s.IsDropped)
	}
	dropped := func(c Column) value.Field {
		c.Dropped = true
		return c.Cell()
	}

	withoutA := defineByParts(t, row, dropped(a))
	withoutKey := defineByParts(t, row, dropped(id))
	withoutTable := defineByParts(t, row, value.Field{Name: DroppedField, Enc: value.AppendBool(nil, true)})
	for name, test := range map[string]struct {
		row  []byte
		want string
	}{
		"column":          {withoutA, "[id] 1 0 [a] false"},
		"column returns":  {defineByParts(t, withoutA, a.Cell()), "[id] 2 1 [] false"},
		"key stays":       {withoutKey, "[id] 2 1 [] false"},
		"former key, too": {defineByParts(t, withoutKey, (&Schema{Key: []string{"a"}}).Fields()...), "[a] 2 1 [] false"},
		"table":           {withoutTable, "[] 0 0 [] true"},
		"new table":       {defineByParts(t, withoutTable), "[] 0 0 [a id] false"},
	} {
		if got := describe(test.row); got != test.want {
			t.Errorf("%s: got %s, want %s", name, got, test.want)
		}
	}
}

func TestNotesReadBackAndGoWithTheirTable(t *testing.T) {
	c := Column{Name: "a", Type: value.TypeText}
	stated := (&Schema{Key: []string{"a"}, Notes: map[string]string{"comment.a": "hello"}}).With(c)
	row := defineByParts(t, nil, stated.Fields()...)
	s, err := ParseSchema(row)
	must.Do(t, err)
	if got := s.Copy().Note("comment.a"); got != "hello" || !HasNotes(row) {
		t.Errorf("the note reads %q", got)
	}

	row = defineByParts(t, row, value.Field{Name: DroppedField, Enc: value.AppendBool(nil, true)})
	row = defineByParts(t, row, c.Cell())
	if HasNotes(row) {
		t.Error("a new table has the notes of the dropped one")
	}
}
