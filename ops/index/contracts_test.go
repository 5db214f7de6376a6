package index

import (
	"bytes"
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"aergo/branch/erasure"
	"aergo/contract/lang"
	"aergo/contract/relation"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/tier"
	"aergo/ops/columnar"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// awkwardValues returns encoded values of all kinds, among them equal ones that are written differently, and
// texts that look like values of other kinds.
func awkwardValues(t *testing.T) (all [][]byte) {
	t.Helper()
	long := strings.Repeat("x", maxKeyBytes)
	for _, text := range []string{
		"null", "true", "false", "0", "0.0", "1", "1.0", "1.50", "1.5", "-1", "-1.5", "-0.01", "9", "10", "100", "[1]", "[]",
		"9223372036854775807", "9223372036854775808", "-9223372036854775809", "1.000000000000000000000000000000",
		"0.000000000000000000000000000001", "-" + strings.Repeat("9", 70),
		`""`, `"a"`, `"a\u0000"`, `"a\u0000b"`, `"ab"`, `"é"`, `"1"`, `"1.0"`, `"1.5"`, `"9"`, `"10"`, `"01"`, `"true"`, `"61"`, `"[1]"`,
		`"2024-03-01"`, `"2024-03-01T00:00:00"`, `"2024-03-01T01:00:00+02:00"`, `"2024-02-29T23:30:00Z"`, `"12:00"`, `"12:00:00"`,
		`"` + long[2:] + `"`, `"` + long + `a"`, `"` + long + `b"`,
	} {
		enc, err := value.ParseJSON([]byte(text))
		must.Do(t, err)
		all = append(all, enc)
	}
	return append(all, value.AppendBytes(nil, nil), value.AppendBytes(nil, []byte("a")), value.AppendBytes(nil, []byte{0xff, 0}))
}

// randomTable returns a table with columns of random types, of which k and l are the key, and an index of it.
func randomTable(rng *rand.Rand) (*relation.Table, *Definition) {
	s := &table.Schema{Key: []string{"k", "l"}}
	names := []string{"k", "l", "a", "b"}
	for i, name := range names {
		s.Columns = append(s.Columns, table.Column{Name: name, Type: value.Type(rng.IntN(int(value.TypeTimestampZ) + 1)), Position: uint64(i)})
	}
	rng.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	s.Indexes = []table.Index{{Name: "x", Columns: names[:1+rng.IntN(3)]}}
	s = s.Copy()
	return relation.Of("t", s), &Of("t", s)[0]
}

// The search of an index covers the entry of every row that meets a contract's conditions, whatever the types
// of the columns are, and whether or not the stored values fit them.
func TestSearchesCoverAllRowsThatContractsFind(t *testing.T) {
	rng, values := random.New(t), awkwardValues(t)
	anyValue := func() []byte { return values[rng.IntN(len(values))] }
	components := []key.Component{
		key.Int(1), key.Int(-1), key.Int(10), key.Uint(1 << 63), key.Bytes([]byte("a")),
		key.Text("1"), key.Text("1.50"), key.Text("a"), key.Text("true"), key.Text("2024-03-01"), key.Text("2024-03-01T00:00:00"),
	}

	covered, excluded := 0, 0
	for range tier.Rounds(t, 100_000) {
		rel, d := randomTable(rng)
		k := []key.Component{components[rng.IntN(len(components))], components[rng.IntN(len(components))]}
		data, err := table.AppendRow(nil, []value.Field{{Name: "a", Enc: anyValue()}, {Name: "b", Enc: anyValue()}}[:1+rng.IntN(2)])
		must.Do(t, err)
		row := &relation.Row{Table: rel, Tuple: key.Append(nil, k...), Data: data}
		var batch columnar.Batch
		columnar.NewSplitter(d.fields).Split(&batch, row.Tuple, row.Data)
		entry := d.appendEntry(nil, &batch, 0)

		for range 8 {
			var where []lang.Condition
			meets := true
			for range 1 + rng.IntN(3) {
				c := lang.Condition{Column: rel.ColumnIndex(d.Columns[rng.IntN(len(d.Columns))]), Relation: lang.Relation(max(0, rng.IntN(8)-3))}
				own, err := row.Value(c.Column)
				must.Do(t, err)
				for try := 0; try == 0 || try < 50 && !c.IsMetBy(own); try++ {
					c.Value, _ = lang.Of(anyValue())
				}
				where, meets = append(where, c), meets && c.IsMetBy(own)
			}
			p, ok := planSearch(d, rel, key.Append(nil, k[:rng.IntN(2)]...), where)
			isCovered := entry != nil && slices.ContainsFunc(p.search.spans(), func(s state.Span) bool {
				return bytes.Compare(entry, s.From) >= 0 && (s.To == nil || bytes.Compare(entry, s.To) < 0)
			})
			switch {
			case !ok:
			case meets && !isCovered:
				t.Fatalf("an index of %v in %v misses the row %v %x for %v", d.Columns, rel.Schema.Columns, k, data, where)
			case meets:
				covered++
			case !isCovered:
				excluded++
			}
		}
	}
	if covered == 0 || excluded == 0 {
		t.Errorf("searches have covered %d rows and excluded %d", covered, excluded)
	}
}

func TestIndexRanksConditions(t *testing.T) {
	s := &table.Schema{Key: []string{"shop", "id"}, Columns: []table.Column{
		{Name: "shop", Type: value.TypeText}, {Name: "id", Type: value.TypeInteger, Position: 1},
		{Name: "price", Type: value.TypeDecimal, Position: 2}, {Name: "day", Type: value.TypeDate, Position: 3},
	}}
	const price, day = 2, 3
	one, today := lang.OfInt(1), lang.OfText("2024-03-01")
	for _, c := range []struct {
		index, shop string
		where       []lang.Condition
		rank        int // 0 if the index is of no use
	}{
		{"price", "", []lang.Condition{{Column: price, Value: one}}, 2},
		{"price", "", []lang.Condition{{Column: price, Relation: lang.Less, Value: one}}, 1},
		{"day price", "", []lang.Condition{{Column: price, Relation: lang.Less, Value: one}, {Column: day, Value: today}}, 3},
		{"day price", "", []lang.Condition{{Column: price, Value: one}}, 0},
		{"day", "", []lang.Condition{{Column: day, Relation: lang.Less, Value: today}}, 0},
		{"shop price", "north", []lang.Condition{{Column: price, Value: one}}, 4},
		{"shop price", "north", []lang.Condition{{Column: day, Value: today}}, 0},
	} {
		s.Indexes = []table.Index{{Name: "x", Columns: strings.Fields(c.index)}}
		var prefix []byte
		if c.shop != "" {
			prefix = key.Append(nil, key.Text(c.shop))
		}
		p, ok := planSearch(&Of("t", s.Copy())[0], relation.Of("t", s.Copy()), prefix, c.where)
		if ok != (c.rank > 0) || ok && p.rank() != c.rank {
			t.Errorf("%+v: the index serves: %v, with rank %d", c, ok, p.rank())
		}
	}
}

// nodes is an object store in which an object can have any hash.
type nodes map[object.Hash][]byte

func (n nodes) Get(_ context.Context, h object.Hash) ([]byte, error) {
	if n[h] == nil {
		return nil, state.ErrNoNode
	}
	return n[h], nil
}

func TestOnlyTreesUnderTheRepositorysErasuresAreIndexed(t *testing.T) {
	secret, redacted := []byte("secret"), []byte("redacted")
	root := object.Sum(secret)
	erased := (*erasure.Set)(nil).With(erasure.SignedRecord{
		Tag: &object.Tag{}, Record: &erasure.Record{States: []erasure.Replacement{{Object: root, By: object.Sum(redacted)}}},
	})
	for _, c := range []struct {
		served   []byte
		erasures *erasure.Set
		want     bool
	}{{secret, nil, true}, {redacted, erased, true}, {redacted, nil, false}, {secret, erased, false}, {nil, nil, false}} {
		if got := isAsStored(t.Context(), state.New(nodes{root: c.served}, root), c.erasures.Resolve); got != c.want {
			t.Errorf("%q, erased: %v: got %v", c.served, c.erasures != nil, got)
		}
	}
}
