package operation

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table/value"
)

// names is the dictionary of the tests' payloads: a table, three fields and an invalid name.
var names = []string{"t", "a", "b", "c", "\x01"}

// indexNamer is a Namer with a fixed dictionary.
type indexNamer []string

func (n indexNamer) Name(name string) int { return slices.Index(n, name) }

// TestDecoderAndBuilderRefuse corrupts a valid operation in many ways, and checks that the builder and the
// decoder both refuse it.
func TestDecoderAndBuilderRefuse(t *testing.T) {
	d := NewDecoder(NewDict(names))
	tuple := key.Append(nil, key.Text("k"))
	good := Op{Code: Put, Table: "t", Tuple: tuple, Fields: []Arg{{Name: "a", Value: []byte{1}}, {Name: "b", Value: []byte{2}}}}
	bad := map[string]func(op *Op){
		"descending fields": func(op *Op) { op.Fields[0], op.Fields[1] = op.Fields[1], op.Fields[0] },
		"a field twice":     func(op *Op) { op.Fields[1].Name = "a" },
		"control in a name": func(op *Op) { op.Fields[0].Name = "\x01" },
		"no key":            func(op *Op) { op.Tuple = nil },
		"a bad key":         func(op *Op) { op.Tuple = []byte{0x02, 'k'} },
		"create on put":     func(op *Op) { op.Flags = Create },
		"exact and force":   func(op *Op) { op.Flags = Exact | Force },
		"absent in insert":  func(op *Op) { op.Code, op.Fields[0].Value = Insert, []byte{0x80} },
		"del with fields":   func(op *Op) { op.Code, op.RowSeen = Del, make([]byte, 16) },
		"a short version":   func(op *Op) { op.Code, op.RowSeen = Replace, make([]byte, 15) },
		"a long hash":       func(op *Op) { op.SawRow, op.Fields[0].Seen = true, make([]byte, 17) },
		"an unknown code":   func(op *Op) { op.Code = Define + 1 },
		"a large value": func(op *Op) {
			op.Fields[0].Value = value.AppendBytes(nil, make([]byte, value.MaxBytes))
		},
		"define with a key": func(op *Op) { op.Code = Define },
	}
	for name, spoil := range bad {
		op := good
		op.Fields = append([]Arg{}, good.Fields...)
		spoil(&op)
		b := NewBuilder(indexNamer(names))
		if err := b.Add(&op); err == nil {
			t.Errorf("%s: the builder takes it", name)
		}
		payload := append(object.AppendArray(nil, 1), b.appendOp(nil, &op)...)
		if _, err := d.Decode(payload); !errors.Is(err, object.ErrMalformed) {
			t.Errorf("%s: the decoder says %v", name, err)
		}
	}
	if _, err := d.Decode(object.AppendArray(nil, 0)); !errors.Is(err, object.ErrMalformed) {
		t.Errorf("no operations: %v", err)
	}
}

func TestBuilderRefusesOperationsBeyondPayloadLimit(t *testing.T) {
	b := NewBuilder(indexNamer(names))
	op := Op{Code: Insert, Table: "t", Tuple: key.Append(nil, key.Int(1)),
		Fields: []Arg{{Name: "a", Value: value.AppendBytes(nil, make([]byte, value.MaxBytes-64))}}}
	var err error
	for err == nil {
		err = b.Add(&op)
	}
	if !errors.Is(err, ErrTooManyOps) {
		t.Fatalf("error %v", err)
	}
	payload := b.AppendPayload(nil)
	if len(payload) > object.MaxPayloadBytes {
		t.Errorf("payload of %d bytes", len(payload))
	}
	if ops, err := NewDecoder(NewDict(names)).Decode(payload); err != nil || len(ops) != b.Count() {
		t.Errorf("%d operations, %v", len(ops), err)
	}
}

func TestTupleFastWayAgrees(t *testing.T) {
	for a := range 256 {
		for c := range 256 {
			for _, tuple := range [][]byte{
				{byte(a)}, {byte(a), byte(c)}, {byte(a), byte(c), 0}, {byte(a), byte(c), 'x', 0}, {byte(a), byte(c), 1, 2, 3, 4, 5, 6, 7},
				{2, 'x', 0, byte(a), byte(c)}, {2, 'x', 0, byte(a), byte(c), 0}, {2, byte(a), byte(c), 0, 2, 0},
			} {
				_, want := key.Decode(tuple)
				if got := checkTuple(tuple); (got == nil) != (want == nil) {
					t.Fatalf("%x: %v, want %v", tuple, got, want)
				}
			}
		}
	}
}

// insertPayload returns a payload that inserts a row with the given number of fields and encoded size, and
// the dictionary that the payload refers to.
func insertPayload(t *testing.T, fields, rowBytes int) (payload []byte, names []string) {
	t.Helper()
	chunk := object.NewChunkBuilder()
	op := Op{Code: Insert, Table: "t", Tuple: key.Append(nil, key.Int(1))}
	left := rowBytes - object.HeadSize(uint64(2*fields))
	for i := range fields {
		name := fmt.Sprintf("f%05d", i)
		size := left/(fields-i) - len(name) - 1
		v := value.AppendText(nil, strings.Repeat("x", size-object.HeadSize(uint64(size))))
		if i == fields-1 && len(v) != size {
			t.Fatalf("a value of %d bytes cannot be made", size)
		}
		left -= len(name) + 1 + len(v)
		op.Fields = append(op.Fields, Arg{Name: name, Value: v})
	}
	b := NewBuilder(chunk)
	b.body, b.count = b.appendOp(nil, &op), 1
	return b.AppendPayload(nil), chunk.Names()
}

// TestLimitsAreThoseOfTheEdition decodes rows just within and just beyond the limits of each edition. An
// operation beyond the limits is malformed in every block of that edition, permanently.
func TestLimitsAreThoseOfTheEdition(t *testing.T) {
	for _, test := range []struct {
		edition          uint64
		fields, rowBytes int
		fits             bool
	}{
		{0, 2, 63 << 10, true}, {0, 2, 63<<10 + 1, false}, {0, 4096, 60 << 10, true}, {0, 4097, 60 << 10, false},
		{1, 10, 63<<10 + 1, true}, {1, 10, 448 << 10, true}, {1, 10, 448<<10 + 1, false},
		{1, 16384, 400 << 10, true}, {1, 16385, 400 << 10, false},
	} {
		payload, names := insertPayload(t, test.fields, test.rowBytes)
		ops, err := NewDecoder(NewDictWithRules(names, RulesOf(test.edition))).Decode(payload)
		if (err == nil) != test.fits {
			t.Errorf("edition %d, %d fields in %d bytes: %v", test.edition, test.fields, test.rowBytes, err)
		}
		if err == nil && len(ops[0].Fields) != test.fields {
			t.Errorf("%d fields are %d", test.fields, len(ops[0].Fields))
		}
	}
}

// TestLongValuesNeedAName checks that an operation may refer to a long value only from edition 1 on, and only
// if its dictionary names the value.
func TestLongValuesNeedAName(t *testing.T) {
	long, err := value.AppendLong(nil, value.AppendText(nil, strings.Repeat("long ", 20_000)), nil)
	must.Do(t, err)
	chunk := object.NewChunkBuilder()
	b := NewBuilder(chunk)
	op := Op{Code: Put, Table: "t", Tuple: key.Append(nil, key.Int(1)), Fields: []Arg{{Name: "doc", Value: long}}}
	must.Do(t, b.Add(&op))
	payload := b.AppendPayload(nil)
	if _, err := NewDecoder(NewDict(chunk.Names())).Decode(payload); err != nil {
		t.Errorf("a long value with a name is refused: %v", err)
	}
	if _, err := NewDecoder(NewDictWithRules(chunk.Names(), RulesOf(0))).Decode(payload); err == nil {
		t.Error("edition 0 has long values")
	}
	names := append([]string{}, chunk.Names()...)
	for i, name := range names {
		if _, ok := object.ParseBlobName(name); ok {
			names[i] = "other"
		}
	}
	if _, err := NewDecoder(NewDict(names)).Decode(payload); err == nil {
		t.Error("a long value that no dictionary names is taken")
	}
	op.Code, op.Fields = Append, []Arg{{Name: "doc", Value: long}}
	if err := b.Add(&op); err == nil {
		t.Error("a long value joins a list")
	}
}

// A decoder caches the last list of fields. The cache must not affect the results, in any sequence of
// payloads and dictionaries, even if the caller modifies the decoded operations.
func TestUsedDecoderEqualsANewOne(t *testing.T) {
	rng := random.New(t)
	dicts := []*Dict{NewDict(names), NewDict([]string{"t", "c", "b", "x", "y"})}
	used := NewDecoder(nil)
	for range 3000 {
		payload, dict := randomPayload(t, rng), dicts[rng.IntN(8)/7]
		if rng.IntN(4) == 0 {
			payload[rng.IntN(len(payload))] = byte(rng.IntN(6))
		}
		used.Reset(dict)
		got, err := used.Decode(payload)
		want, wantErr := NewDecoder(dict).Decode(payload)
		if fmt.Sprint(err) != fmt.Sprint(wantErr) || !reflect.DeepEqual(got, want) {
			t.Fatalf("%x gives %v, %v; a new decoder gives %v, %v", payload, got, err, want, wantErr)
		}

		k, schemaKey := dict.AppendRowKey(nil, payload)
		if err == nil && (schemaKey != nil) != (len(got) == 1) {
			t.Fatalf("%x has %d operations, and the schema %x", payload, len(got), schemaKey)
		}
		if err == nil && schemaKey != nil && (!slices.Equal(k, got[0].Key) || !slices.Equal(schemaKey, got[0].SchemaKey())) {
			t.Fatalf("%x names the row %x and the schema %x", payload, k, schemaKey)
		}
		for i := range got {
			clear(got[i].Fields)
		}
	}
}

func randomPayload(t *testing.T, rng *rand.Rand) []byte {
	b := NewBuilder(indexNamer(names))
	for range 1 + rng.IntN(2) {
		op := Op{Code: []Code{Put, Insert, Incr}[rng.IntN(3)], Table: "t", Tuple: key.Append(nil, key.Int(rng.Int64N(9))), SawRow: true}
		for _, name := range []string{"a", "b"}[:1+rng.IntN(2)] {
			op.Fields = append(op.Fields, Arg{Name: name, Value: []byte{byte(rng.IntN(9))}, Seen: SeenHash([]byte{byte(rng.IntN(9))})})
		}
		must.Do(t, b.Add(&op))
	}
	return b.AppendPayload(nil)
}
