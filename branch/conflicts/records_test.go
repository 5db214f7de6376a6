package conflicts_test

import (
	"bytes"
	"encoding/hex"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"aergo/branch/conflicts"
	"aergo/internal/test/must"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table/cellmerge"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// tx returns the ID of a transaction in the batch whose hash consists of one repeated byte.
func tx(batch byte, index uint64) cellmerge.Tx {
	return cellmerge.Tx{Batch: object.Hash(bytes.Repeat([]byte{batch}, object.HashSize)), Index: index}
}

func number(n int64) []byte { return value.AppendInt(nil, n) }

// rowWith returns an encoded row with one field, n.
func rowWith(t testing.TB, n int64) []byte {
	t.Helper()
	row, err := rowcodec.Append(nil, []value.Field{{Name: "n", Enc: number(n)}})
	must.Do(t, err)
	return row
}

// conflictBetween returns a row whose field n is in conflict between the given numbers. Each number was
// written by the batch with that number.
func conflictBetween(numbers ...int64) cellmerge.Row {
	var cell cellmerge.Cell
	for _, n := range numbers {
		cell = append(cell, cellmerge.Alternative{Value: number(n), By: tx(byte(n), 0)})
	}
	return cellmerge.Row{Open: map[string]cellmerge.Cell{"n": cell}}
}

// hiddenRow returns a row that batch 8 has deleted and batch 9 has edited.
func hiddenRow(fields []byte) cellmerge.Row {
	return cellmerge.Row{
		Fields: fields, Open: map[string]cellmerge.Cell{cellmerge.Existence: {{By: tx(8, 0)}, {Value: cellmerge.Present(), By: tx(9, 0)}}},
	}
}

// snapshot is a state tree with its store.
type snapshot struct {
	state.Tree
	nodes *state.Overlay
}

func emptySnapshot(t testing.TB) snapshot {
	t.Helper()
	nodes := state.NewOverlay(nil)
	root, err := state.WriteEmpty(nodes)
	must.Do(t, err)
	return snapshot{state.New(nodes, root), nodes}
}

// with returns the state after the given edits, which must be sorted by key.
func (s snapshot) with(t testing.TB, edits ...state.Edit) snapshot {
	t.Helper()
	tree, err := s.Update(t.Context(), s.nodes, edits, 1)
	must.Do(t, err)
	return snapshot{tree, s.nodes}
}

func (s snapshot) conflictSet(t testing.TB) *conflicts.Set {
	t.Helper()
	k, err := conflicts.Open(t.Context(), s.Tree)
	must.Do(t, err)
	return k
}

// withRows returns the state in which the conflicts of the given rows are replaced.
func (s snapshot) withRows(t testing.TB, rows map[string]cellmerge.Row) snapshot {
	t.Helper()
	k := s.conflictSet(t)
	for row, r := range rows {
		k.SetRow(row, r)
	}
	return s.with(t, k.Edits()...)
}

func wantEqual[T any](t testing.TB, what string, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%s: %+v, want %+v", what, got, want)
	}
}

// oneOfEach returns one record of each kind: a deletion, the edit that conflicts with it, the hidden row, and
// a transaction's status.
func oneOfEach(t testing.TB) []state.Edit {
	t.Helper()
	k := emptySnapshot(t).conflictSet(t)
	k.SetRow("row", hiddenRow(rowWith(t, 7)))
	k.SetStatus(tx(0x11, 258),
		conflicts.Status{Decision: cellmerge.Decision{Round: 3, Said: cellmerge.Done}, IsAbsent: true, Row: "row", Field: "n"})
	return k.Edits()
}

// State roots depend on these bytes, so they may never change.
func TestBytesOfRecords(t *testing.T) {
	const row = "634768dae1474506e4bf7d341890542b" // the start of the SHA-256 of "row"
	text := func(s string) string { return hex.EncodeToString([]byte(s)) }
	hash := func(b string) string { return strings.Repeat(b, 32) }
	about := func(batch string) string {
		return "65" + text("about") + "5829" + "84" + "43" + text("row") + "60" + "5820" + hash(batch) + "00"
	}
	want := [][2]string{
		{"30" + text("cell") + row + "00000000", "82" + about("08")},
		{"30" + text("cell") + row + "00000001", "84" + about("09") + "65" + text("value") + "820101"},
		{"30" + text("hide") + row, "82" + "61" + text("n") + "07"},
		{"30" + text("wait") + hash("11") + "0000000000000102", "85" + "03" + "01" + "01" + "43" + text("row") + "61" + text("n")},
		{"30" + text("cell") + row + "00000000", "84" + "65" + text("about") + "582a" + "84" + "43" + text("row") + "61" + text("n") +
			"5820" + hash("05") + "02" + "65" + text("value") + "07"},
	}
	field := conflicts.Records("row", cellmerge.Row{Open: map[string]cellmerge.Cell{"n": {{Value: number(7), By: tx(5, 2)}, {}}}})[0]
	var got [][2]string
	for _, e := range append(oneOfEach(t), field) {
		got = append(got, [2]string{hex.EncodeToString(e.Key), hex.EncodeToString(e.Value)})
	}
	wantEqual(t, "records", got, want)
}

func TestRowsRoundTrip(t *testing.T) {
	ctx := t.Context()
	several, both, many := conflictBetween(1, 2, 3), hiddenRow(rowWith(t, 4)), conflictBetween(1)
	several.Open["gone"] = cellmerge.Cell{{}, {Value: value.AppendText(nil, "x"), By: tx(2, 70000)}}
	both.Open["n"] = conflictBetween(4, 5).Open["n"]
	for n := range int64(300) { // more alternatives than one byte can number
		many.Open["n"] = append(many.Open["n"], cellmerge.Alternative{Value: number(1000 - n), By: tx(1, uint64(n))})
	}
	rows := map[string]cellmerge.Row{"several": several, "hidden": hiddenRow(rowWith(t, 7)), "both": both, "many": many}
	s := emptySnapshot(t).with(t, state.Edit{Key: []byte("many"), Value: rowWith(t, 1)},
		state.Edit{Key: []byte("several"), Value: rowWith(t, 1)})
	if isOpen, err := conflicts.AnyOpen(ctx, s.Tree); isOpen || err != nil || s.conflictSet(t).IsWatching() {
		t.Errorf("without records open is %v, %v", isOpen, err)
	}
	s = s.withRows(t, rows)
	if isOpen, err := conflicts.AnyOpen(ctx, s.Tree); !isOpen || err != nil {
		t.Errorf("open is %v, %v", isOpen, err)
	}

	k := s.conflictSet(t)
	wantEqual(t, "rows", k.Rows(), slices.Sorted(maps.Keys(rows)))
	rows["closed"] = cellmerge.Row{}
	for row, want := range rows {
		wantEqual(t, row+" in the book", k.Row(row), want)
		wantEqual(t, row+" is watched", k.Watches([]byte(row)), want.Open != nil)
		got, err := conflicts.RecordedRow(ctx, s.Tree, row)
		must.Do(t, err)
		wantEqual(t, row+" as recorded", got, want)
		if want.Open != nil && !want.IsHidden() {
			want.Fields = rowWith(t, 1)
		}
		got, err = conflicts.Row(ctx, s.Tree, row)
		must.Do(t, err)
		wantEqual(t, row+" with its fields", got, want)
	}
}

func TestRowTakesShownValueFromTable(t *testing.T) {
	s := emptySnapshot(t).withRows(t, map[string]cellmerge.Row{"row": conflictBetween(1, 2)})
	for shown, want := range map[int64]cellmerge.Cell{5: {{Value: number(5), By: tx(1, 0)}, {Value: number(2), By: tx(2, 0)}}, 2: nil} {
		got, err := conflicts.Row(t.Context(), s.with(t, state.Edit{Key: []byte("row"), Value: rowWith(t, shown)}).Tree, "row")
		must.Do(t, err)
		wantEqual(t, "the cell", got.Open["n"], want)
	}
}

func TestStandingsRoundTrip(t *testing.T) {
	want := map[cellmerge.Tx]conflicts.Status{
		tx(1, 0):   {IsAbsent: true},
		tx(1, 300): {IsAbsent: true, EndsByEdit: true, Row: "row", Field: "n"},
		tx(2, 0):   {Decision: cellmerge.Decision{Round: 1, Said: cellmerge.Done}},
		tx(3, 0):   {Decision: cellmerge.Decision{Round: 1 << 40, Said: cellmerge.GivenUp}, IsAbsent: true},
	}
	s := emptySnapshot(t)
	k := s.conflictSet(t)
	for tx, standing := range want {
		k.SetStatus(tx, standing)
	}
	got, err := conflicts.Statuses(t.Context(), s.with(t, k.Edits()...).Tree)
	must.Do(t, err)
	wantEqual(t, "standings", got, want)
}

func TestDifferingListsChangedRows(t *testing.T) {
	rewritten := conflictBetween(1, 2)
	rewritten.Open["n"][1].By = tx(7, 7)
	a := emptySnapshot(t).withRows(t, map[string]cellmerge.Row{"same": conflictBetween(3, 4), "open": conflictBetween(1, 2),
		"hidden": hiddenRow(rowWith(t, 1))})
	for name, rows := range map[string]map[string]cellmerge.Row{
		"nothing":              {},
		"a new cell":           {"new": conflictBetween(1, 2)},
		"a decision":           {"open": {}},
		"another value shown":  {"open": conflictBetween(2, 1)},
		"one more value":       {"open": conflictBetween(1, 2, 3)},
		"another writer":       {"open": rewritten},
		"hidden fields":        {"hidden": hiddenRow(rowWith(t, 2))},
		"a hidden row is gone": {"hidden": {}},
		"two rows":             {"open": {}, "new": hiddenRow(rowWith(t, 2))},
	} {
		b := a.withRows(t, rows).with(t, state.Edit{Key: []byte("same"), Value: rowWith(t, 3)})
		for _, pair := range [][2]snapshot{{a, b}, {b, a}} {
			got, err := conflicts.Differing(t.Context(), pair[0].Tree, pair[1].Tree)
			must.Do(t, err)
			slices.Sort(got)
			wantEqual(t, name, slices.Compact(got), slices.Sorted(maps.Keys(rows)))
		}
	}
}

func TestOpenAndBatchesRejectMalformedRecords(t *testing.T) {
	records := oneOfEach(t)
	cell, wait := records[0], records[3]
	changed := func(record []byte, at int, to byte) []byte {
		record = slices.Clone(record)
		record[at] = to
		return record
	}
	bad := []state.Edit{
		{Key: cell.Key, Value: rowWith(t, 1)},
		{Key: cell.Key, Value: changed(cell.Value, 9, 0x83)}, // the length of the "about" value
		{Key: wait.Key, Value: changed(wait.Value, 2, 4)},    // the kind of decision
		{Key: wait.Key, Value: changed(wait.Value, 3, 4)},    // the flags
		{Key: wait.Key, Value: append(slices.Clone(wait.Value), 0)},
		{Key: wait.Key[:len(wait.Key)-1], Value: wait.Value},
		{Key: append(slices.Clone(wait.Key), 0), Value: wait.Value},
	}
	for _, e := range records {
		for n := range len(e.Value) {
			if !bytes.Equal(e.Key, records[2].Key) { // like any row, a hidden row is not validated
				bad = append(bad, state.Edit{Key: e.Key, Value: e.Value[:n]})
			}
		}
	}
	for _, e := range bad {
		s := emptySnapshot(t).with(t, e)
		if _, err := conflicts.Open(t.Context(), s.Tree); err == nil {
			t.Errorf("a book opens with %x under %x", e.Value, e.Key)
		}
		if _, err := conflicts.Batches(t.Context(), s.Tree); err == nil {
			t.Errorf("batches are read from %x under %x", e.Value, e.Key)
		}
	}
}

// FuzzRecords adds an arbitrary record to valid ones. No reader may panic, and a Set must be able to write
// back every row that it has read.
func FuzzRecords(f *testing.F) {
	good := oneOfEach(f)
	for _, e := range good {
		f.Add(e.Key, e.Value)
		f.Add(e.Key[:5], e.Value)
		f.Add(e.Key, e.Value[:len(e.Value)/2])
	}
	f.Fuzz(func(t *testing.T, key, record []byte) {
		if state.CheckRow(key, record) != nil {
			return
		}
		ctx, before := t.Context(), emptySnapshot(t).with(t, good...)
		s := before.with(t, state.Edit{Key: key, Value: record})
		conflicts.HoldsValues(key, record)
		_, _ = conflicts.Row(ctx, s.Tree, "row")
		_, _ = conflicts.RecordedRow(ctx, s.Tree, "row")
		_, _ = conflicts.Differing(ctx, before.Tree, s.Tree)
		_, _ = conflicts.Disputes(ctx, s.Tree)
		_, failed := conflicts.Batches(ctx, s.Tree)
		k, err := conflicts.Open(ctx, s.Tree)
		if (err == nil) != (failed == nil) {
			t.Fatalf("the book gives %v, its batches %v", err, failed)
		}
		if err != nil {
			return
		}
		for _, row := range k.Rows() {
			again := emptySnapshot(t).withRows(t, map[string]cellmerge.Row{row: k.Row(row)})
			wantEqual(t, "written again", again.conflictSet(t).Row(row).Open, k.Row(row).Open)
		}
	})
}
