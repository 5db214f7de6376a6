package columnar

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"testing"

	"aergo/internal/codec"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/object"
	"aergo/table/decimal"
	"aergo/table/value"
)

// The sort keys of a column of type any have the same order as the exact-number collation, and no key is a
// prefix of a different key.
func TestKeysSortAsValues(t *testing.T) {
	rng := random.New(t)
	pieces := []string{"", "", "-", "0", "1", "9", "10", ".", ".", "99999999999999999999", "a", "\x00"}
	f := &Field{Type: value.TypeAny}
	draw := func() (text, key []byte) {
		for range rng.IntN(5) {
			text = append(text, pieces[rng.IntN(len(pieces))]...)
		}
		enc, err := value.ParsePlain(nil, value.TypeAny, text)
		must.Do(t, err)
		key = f.AppendKey(nil, enc)
		if !bytes.Equal(key, f.AppendTextKey(nil, text)) {
			t.Fatalf("%q has two keys", text)
		}
		return text, key
	}

	for range 20_000 {
		a, keyA := draw()
		b, keyB := draw()
		if order := decimal.Compare(a, b); bytes.Compare(keyA, keyB) != order || order != 0 && bytes.HasPrefix(keyA, keyB) {
			t.Fatalf("%q and %q have the keys %x and %x", a, b, keyA, keyB)
		}
	}
}

func TestCacheIsBounded(t *testing.T) {
	all := &sharedCache{maxBytes: 100 << 10}
	c, other := &cache{shared: all}, &cache{shared: all}
	keyOf := func(i int) cacheKey { return cacheKey{part: object.Sum(fmt.Append(nil, i))} }
	for i := range 1000 {
		c.put(keyOf(i), Vector{data: make([]byte, 1<<10)}, object.Hash{})
		other.put(keyOf(-i-1), Vector{data: make([]byte, 1<<10)}, object.Hash{})
		if _, ok := c.get(keyOf(0), object.Hash{}); !ok {
			t.Fatal("a column that is in use was dropped")
		}
	}
	if held := all.entries.Len() * (1<<10 + cacheOverheadBytes); held > all.maxBytes {
		t.Errorf("two repositories hold %d bytes", held)
	}
	if _, ok := other.get(keyOf(0), object.Hash{}); ok {
		t.Error("a repository has the column of another one")
	}
	if _, ok := c.get(keyOf(0), object.Hash{1}); ok {
		t.Error("a column outlives an erasure")
	}
	if _, ok := other.get(keyOf(-1000), object.Hash{}); !ok {
		t.Error("an erasure has cost another repository its columns")
	}
	if err := other.Close(); err != nil || all.entries.Len()+all.sizeBytes > 0 {
		t.Errorf("%d bytes outlive their repositories: %v", all.sizeBytes, err)
	}
}

func TestSummaryIsBounded(t *testing.T) {
	fields := []Field{{Name: "n", Type: value.TypeInteger}}
	for groups, want := range map[int]error{maxGroups: nil, maxGroups + 1: ErrNoSummary} {
		b := newBatch(1)
		for i := range groups {
			b.Keys.Append(nil)
			b.Columns[0].Append(value.AppendInt(nil, int64(i)))
		}
		if err := newSummary(fields, []int{0}, []Measure{{}}, MaxBatchBytes).add(b); !errors.Is(err, want) {
			t.Errorf("%d groups: %v", groups, err)
		}
		if err := newSummary(fields, []int{0}, []Measure{{}}, 1<<20).add(b); !errors.Is(err, ErrNoSummary) {
			t.Errorf("%d groups fit 1 MiB: %v", groups, err)
		}
	}
}

// A Hash finds the same rows as a linear scan, at any load factor.
func TestHashFindsRows(t *testing.T) {
	rng := random.New(t)
	fields := []Field{{Name: "n", Type: value.TypeInteger}}
	for rows := range 70 {
		b := newBatch(1)
		values := make([]int, rows) // -1 means a value that is not an integer
		for row := range values {
			b.Keys.Append(fmt.Append(nil, row))
			values[row] = rng.IntN(rows+1) - 1
			enc := value.AppendInt(nil, int64(values[row]))
			if values[row] < 0 {
				enc = value.AppendText(nil, "n/a")
			}
			NewSplitter(fields).put(b, 0, enc)
		}

		byKey, byValue := NewHash(b, fields, nil), NewHash(b, fields, []int{0})
		for n := range rows + 1 {
			var own, equal []int32
			for row, v := range values {
				if row == n {
					own = append(own, int32(row))
				}
				if v == n || v < 0 {
					equal = append(equal, int32(row))
				}
			}
			if got := byKey.AppendRows(nil, fmt.Append(nil, n)); !slices.Equal(got, own) {
				t.Fatalf("among %d rows, key %d finds %v", rows, n, got)
			}
			if got := byValue.AppendRows(nil, fields[0].AppendKey(nil, value.AppendInt(nil, int64(n)))); !slices.Equal(got, equal) {
				t.Fatalf("in %v, value %d finds %v", values, n, got)
			}
		}
	}
}

func TestScanCachesOnlyTheBeginningOfTooManyRows(t *testing.T) {
	const rows, limit = 100, 80_000
	part := &Batch{Keys: Vector{data: make([]byte, 6*rows), ends: make([]uint32, rows)}}
	for parts, want := range map[int]int{70: 70, 90: limit / 8 / part.SizeBytes()} {
		s := &scan{table: &Table{}, cache: &cache{shared: &sharedCache{maxBytes: limit}}}
		s.countRows = func() (uint64, error) { return uint64(parts * rows), nil }
		cached := 0
		for range parts {
			may, err := s.mayCache(part)
			must.Do(t, err)
			if may {
				cached++
			}
		}
		if cached != want {
			t.Errorf("%d of %d parts are cached, want %d", cached, parts, want)
		}
	}
}

// Without the bound, a worker would sum products for which the daemon alone reports an overflow.
func TestWorkerGetsTheBoundOfAFormula(t *testing.T) {
	const bound = 1<<31 - 1
	sent := &Formula{Operator: '*', Left: &Formula{}, Right: &Formula{Column: 1}, MaxInteger: bound}
	var got *Formula
	data := codec.Encode(func(c *codec.Codec) { layoutFormula(c, &sent) })
	must.Do(t, codec.Decode(data, func(c *codec.Codec) { layoutFormula(c, &got) }))
	if got.MaxInteger != bound {
		t.Errorf("the bound is %d, want %d", got.MaxInteger, bound)
	}
}
