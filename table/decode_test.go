package table

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table/execution"
	"aergo/table/value"
)

// fuzzNames is the dictionary of the fuzzed payloads: a table name, followed by field names.
var fuzzNames = []string{"t", "a", "b", "c", "\x01"}

// indexNamer is a Namer of a fixed dictionary.
type indexNamer []string

func (n indexNamer) Name(name string) int {
	for i, s := range n {
		if s == name {
			return i
		}
	}
	return -1
}

// payloadsOfEveryKind returns valid payloads that together use every operation code and flag.
func payloadsOfEveryKind(t testing.TB) [][]byte {
	s := stateOf(t, rows{"k": `{"a":1,"c":["x"]}`})
	var payloads [][]byte
	for _, specs := range [][]Spec{
		{spec(t, Put, "k", `{"a":2,"b":-5}`, 0, "c")},
		{spec(t, Put, "n", `{"a":1.50}`, Exact)},
		{spec(t, Put, "k", `{"a":null}`, Force), spec(t, Incr, "k", `{"b":12345678901234567890123}`, 0)},
		{spec(t, Insert, "n", `{"a":true,"b":{},"c":[1,{"z":[null]}]}`, 0), spec(t, Del, "k", ``, 0)},
		{spec(t, Replace, "k", `{}`, Exact), spec(t, Del, "k", ``, Force)},
		{spec(t, Append, "n", `{"c":{"$bytes":"AAE="}}`, 0), spec(t, Remove, "k", `{"c":"x"}`, Exact)},
		{spec(t, Define, "", ``, 0, "a")},
	} {
		payload, err := NewAuthor(indexNamer(fuzzNames)).AppendPayload(nil, s, specs)
		must.Do(t, err)
		payloads = append(payloads, payload)
	}
	return payloads
}

func FuzzDecode(f *testing.F) {
	for _, p := range payloadsOfEveryKind(f) {
		f.Add(p)
	}
	dict := NewDict(fuzzNames)
	s := stateOf(f, rows{"k": `{"a":1,"c":["x"]}`})
	f.Fuzz(func(t *testing.T, payload []byte) {
		ops, err := NewDecoder(dict).Decode(payload)
		if err != nil {
			if !errors.Is(err, object.ErrMalformed) {
				t.Fatalf("error %v is not ErrMalformed", err)
			}
			return
		}
		b := NewBuilder(indexNamer(fuzzNames))
		for i := range ops {
			if ops[i].Code == Incr && !value.IsNumber(ops[i].Fields[0].Value) {
				return // such an increment decodes, and is excluded, but cannot be encoded
			}
			if err := b.Add(&ops[i]); err != nil {
				if strings.Contains(err.Error(), "increment") {
					return
				}
				t.Fatalf("decoded but not encoded: %v", err)
			}
		}
		if again := b.AppendPayload(nil); !bytes.Equal(again, payload) {
			t.Fatalf("%x encodes to %x", payload, again)
		}
		var out execution.Outcome
		if err := NewRunner().Run(ops, confine(s, Declare(ops, nil)), &out); err != nil {
			t.Fatalf("run: %v", err)
		}
		s.clone().apply(t, &out)
	})
}

// TestDecodeRefusesTruncatedOrExtendedPayloads checks that a valid payload is refused if it is truncated, or
// has a byte appended.
func TestDecodeRefusesTruncatedOrExtendedPayloads(t *testing.T) {
	dict := NewDict(fuzzNames)
	d := NewDecoder(dict)
	for _, payload := range payloadsOfEveryKind(t) {
		if _, err := d.Decode(payload); err != nil {
			t.Fatalf("good payload %x: %v", payload, err)
		}
		for n := range payload {
			if _, err := d.Decode(payload[:n]); !errors.Is(err, object.ErrMalformed) {
				t.Errorf("%x cut to %d bytes: %v", payload, n, err)
			}
		}
		if _, err := d.Decode(append(bytes.Clone(payload), 0)); !errors.Is(err, object.ErrMalformed) {
			t.Errorf("%x with a byte more: %v", payload, err)
		}
	}
}

func FuzzCheckRow(f *testing.F) {
	f.Add(rowOf(f, `{"a":1,"b":[1,"x"],"c":{}}`))
	f.Add(rowOf(f, `{"No":{"":1},"No.":{"$value":2}}`))
	f.Add([]byte{0x80})
	f.Fuzz(func(t *testing.T, row []byte) {
		for range Fields(row) { // the iteration must end on any input
		}
		if CheckRow(row) != nil {
			return
		}
		fields := FieldList(row)
		again, err := AppendRow(nil, fields)
		if err != nil || !bytes.Equal(again, row) || len(fields) != FieldCount(row) {
			t.Fatalf("%x encodes to %x, %v", row, again, err)
		}
		for _, field := range fields {
			if v, ok := Lookup(row, field.Name); !ok || !bytes.Equal(v, field.Enc) {
				t.Fatalf("%x: field %q is %x, %v", row, field.Name, v, ok)
			}
		}
		if slices.ContainsFunc(fields, func(f value.Field) bool { return value.IsLong(f.Enc) }) {
			return // the JSON of a long value lacks its contents
		}
		text := value.AppendExactJSONObject(nil, fields)
		back, err := value.ParseJSONObject(text)
		if err != nil {
			if errors.Is(err, value.ErrLimit) || errors.Is(err, value.ErrRange) {
				return // the number is too large for an author to write
			}
			t.Fatalf("%s: %v", text, err)
		}
		if again, err := AppendRow(nil, back); err != nil || !bytes.Equal(again, row) {
			t.Fatalf("%x is %s in JSON and then %x, %v", row, text, again, err)
		}
	})
}

func TestTemplateEncodesSamePayloadAsBuilder(t *testing.T) {
	d := newDictionary()
	template, err := NewTemplate(d, "t", []string{"a", "b"})
	must.Do(t, err)
	tuple := key.Append(nil, key.Text("k"))
	values := value.AppendText(value.AppendUint(nil, 5), "x")
	got, err := template.AppendPayload(nil, tuple, values)
	must.Do(t, err)
	b := NewBuilder(d)
	op := Op{Code: Insert, Table: "t", Tuple: tuple, Fields: []Arg{{Name: "a", Value: values[:1]}, {Name: "b", Value: values[1:]}}}
	if err := b.Add(&op); err != nil || !bytes.Equal(got, b.AppendPayload(nil)) {
		t.Errorf("template makes %x, builder %x, %v", got, b.AppendPayload(nil), err)
	}
	if _, err := template.AppendPayload(nil, tuple, make([]byte, MaxRowBytes)); !errors.Is(err, ErrRowTooLarge) {
		t.Errorf("large row: %v", err)
	}
	if _, err := NewTemplate(d, "t", []string{"b", "a"}); err == nil {
		t.Error("descending fields are taken")
	}
}

func TestApplyRefusesOversizedOrMissingRow(t *testing.T) {
	big := value.AppendBytes(nil, make([]byte, value.MaxBytes-8))
	var fields []value.Field
	for i := range MaxRowBytes / value.MaxBytes {
		fields = append(fields, value.Field{Name: string(rune('A' + i)), Enc: big})
	}
	row, err := AppendRow(nil, fields)
	must.Do(t, err)
	e := execution.Effect{Kind: execution.EffectFields, Fields: []execution.FieldEffect{{Name: "b", Kind: execution.FieldSet, Value: big}}}
	dst := []byte("before")
	got, exists, err := Apply(dst, row, true, &e)
	if !errors.Is(err, ErrRowTooLarge) || !exists || string(got) != "before" {
		t.Errorf("%d bytes, %v, %v", len(got), exists, err)
	}
	if _, _, err := Apply(nil, nil, false, &e); !errors.Is(err, ErrNoRow) {
		t.Errorf("no row: %v", err)
	}
}

func TestSchemaRoundTripsAndInvalidSchemasAreRefused(t *testing.T) {
	s := &Schema{Key: []string{"id"}, Columns: []Column{
		{Name: "id", Type: value.TypeInteger}, {Name: "b", Type: value.TypeAny, Position: 1}, {Name: "a.x", Type: value.TypeList, Position: 2}}}
	row, err := AppendRow(nil, s.Fields())
	must.Do(t, err)
	back, err := ParseSchema(row)
	if err != nil || len(back.Columns) != 3 || back.Columns[2] != s.Columns[2] || back.Columns[0].Name != "id" || back.Key[0] != "id" {
		t.Fatalf("%+v, %v", back, err)
	}
	for _, bad := range []string{
		`{"x":1}`, `{"key":[]}`, `{"key":["a","a"]}`, `{"key":[1]}`, `{"col":{"a":["number",1]}}`,
		`{"col":{"a":["text"]}}`, `{"col":{"a":["text",-1]}}`,
	} {
		if _, err := ParseSchema(rowOf(t, bad)); err == nil {
			t.Errorf("%s is taken", bad)
		}
		b := newTestExecutor()
		d := newDictionary()
		builder := NewBuilder(d)
		op := Op{Code: Define, Table: "t"}
		for _, f := range jsonFields(t, bad) {
			op.Fields = append(op.Fields, Arg{Name: f.Name, Value: f.Enc})
		}
		must.Do(t, builder.Add(&op))
		if out := b.run(t, d.Names(), builder.AppendPayload(nil)); out.Verdict != object.VerdictExcluded ||
			out.Exclusion.Reason != object.ReasonType {
			t.Errorf("define %s: %v", bad, out.Verdict)
		}
	}
}

func TestInferChoosesTypeThatPreservesEveryCell(t *testing.T) {
	tests := []struct {
		cells string
		want  value.Type
	}{
		{"1|-2|0", value.TypeInteger}, {"1|01", value.TypeText}, {"1|+1", value.TypeText}, {"-0", value.TypeText},
		{"1|1.50", value.TypeDecimal}, {"1.5|-0.05", value.TypeDecimal}, {"-0.0", value.TypeText}, {"1.", value.TypeText}, {".5", value.TypeText},
		{"1e5", value.TypeText}, {"true|false", value.TypeBool}, {"true|True", value.TypeText}, {"1|true", value.TypeText},
		{"1|", value.TypeInteger}, {"", value.TypeText}, {"1|NULL", value.TypeText}, {strings.Repeat("9", 77), value.TypeInteger},
		{strings.Repeat("9", 78), value.TypeText}, {"0." + strings.Repeat("1", 65), value.TypeText},
	}
	for _, test := range tests {
		cells := bytes.Split([]byte(test.cells), []byte("|"))
		got := value.Infer(cells...)
		if got != test.want {
			t.Errorf("%s is %v, want %v", test.cells, got, test.want)
		}
		for _, cell := range cells {
			if len(cell) == 0 {
				continue
			}
			enc, err := value.ParsePlain(nil, got, cell)
			if err != nil || string(value.AppendPlain(nil, enc)) != string(cell) {
				t.Errorf("%s of type %v comes back as %s, %v", cell, got, value.AppendPlain(nil, enc), err)
			}
		}
	}
	var g value.ColumnGuess
	for _, cell := range []string{"", "5", ""} {
		g.Observe([]byte(cell))
	}
	if g.Type() != value.TypeInteger {
		t.Errorf("with empty cells it is %v", g.Type())
	}
}
