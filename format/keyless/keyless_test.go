package keyless

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"aergo/format"
	"aergo/format/formats"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/table/value"
)

const header = "day,payee,amount,note,currency\n"

// read identifies the rows in lines against the snapshot known. It returns their keys and the new snapshot,
// which it has passed through its encoding.
func read(t *testing.T, lines []string, known *Snapshot, extent Extent) ([]string, *Snapshot) {
	t.Helper()
	rows, _, err := Read("csv", []byte(header+strings.Join(lines, "\n")), format.Options{})
	must.Do(t, err)
	now, err := Identify(rows, known, Matching{Extent: extent})
	must.Do(t, err)
	must.Do(t, rows.Sort()) // Sort refuses duplicate keys
	inTable, err := SnapshotInOrder(rows, rows.InputOrder())
	must.Do(t, err)
	if !slices.Equal(now.Bytes(), inTable.Bytes()) {
		t.Fatalf("the snapshot has the keys %q, and the rows %q, or their cells differ", now.keys, inTable.keys)
	}
	now, err = Parse(now.Bytes())
	must.Do(t, err)
	return now.keys, now
}

// row is a line of a bank statement, with the key that it had in the previous round.
type row struct {
	cells []string
	key   string
}

func (r row) String() string { return strings.Join(r.cells, ",") }

// Each row keeps its key through random edits of the file. Identical rows may exchange their keys.
func TestRowsKeepTheirKeys(t *testing.T) {
	random.Each(t, 8, func(t *testing.T, seed uint64) {
		rnd, words := rand.New(rand.NewPCG(seed, 0)), 0
		word := func() string { words++; return fmt.Sprint("w", words) }
		var rows []row
		var known *Snapshot
		ever := map[string]bool{}
		for range 15 {
			before := map[string]string{}
			for _, r := range rows {
				before[r.key] = r.String()
			}
			rows = edit(rnd, rows, word)
			var lines, keys []string
			for _, r := range rows {
				lines = append(lines, r.String())
			}
			keys, known = read(t, lines, known, Whole)
			for i := range rows {
				// A row that resembles an edited or deleted row may get that row's key, because the two
				// cannot be distinguished.
				isTwin := func(r row) bool { return r.cells[1] == rows[i].cells[1] && r.key != rows[i].key }
				hadTwin := strings.Contains(before[keys[i]], ","+rows[i].cells[1]+",")
				switch was := rows[i].key; {
				case was == "" && ever[keys[i]] && !hadTwin:
					t.Fatalf("the new row %s has the key of %s", rows[i], before[keys[i]])
				case was != "" && keys[i] != was && !hadTwin && !slices.ContainsFunc(rows, isTwin):
					t.Fatalf("%s was %s with key %s, and has %s", rows[i], before[was], was, keys[i])
				}
			}
			for i := range rows {
				rows[i].key, ever[keys[i]] = keys[i], true
			}
			for _, extent := range []Extent{Whole, Part} {
				if again, _ := read(t, lines, known, extent); !slices.Equal(again, keys) {
					t.Fatalf("the same file has the keys %v, then %v", keys, again)
				}
			}
		}
	})
}

// edit changes one cell in some rows, deletes, duplicates and inserts other rows, and sometimes sorts them.
// It never changes the payee of a row.
func edit(rnd *rand.Rand, rows []row, word func() string) (out []row) {
	for _, r := range rows {
		switch r.cells = slices.Clone(r.cells); rnd.IntN(12) {
		case 0:
			continue
		case 1, 2:
			r.cells[2+rnd.IntN(2)] = word()
		case 3:
			out = append(out, row{cells: r.cells})
		}
		out = append(out, r)
	}
	for range 3 + rnd.IntN(4) {
		fresh := row{cells: []string{fmt.Sprint(rnd.IntN(3)), word(), word(), word(), "EUR"}}
		out = slices.Insert(out, rnd.IntN(len(out)+1), fresh)
	}
	if by := rnd.IntN(8); by < 4 {
		slices.SortStableFunc(out, func(a, b row) int { return strings.Compare(a.cells[by], b.cells[by]) })
	}
	return out
}

func TestRowsAreMatchedBySimilarity(t *testing.T) {
	const coffee, rent, pay = "1,cafe,3,,EUR", "1,landlord,500,rent,EUR", "2,work,900,pay,EUR"
	old := []string{coffee, rent, coffee, coffee, pay}
	was, known := read(t, old, nil, Whole)
	for name, c := range map[string]struct {
		lines  []string
		extent Extent
		want   []int
	}{
		"one of equal rows is edited":  {[]string{coffee, rent, "1,cafe,4,,EUR", coffee, pay}, Whole, []int{0, 1, 2, 3, 4}},
		"one of equal rows is deleted": {[]string{rent, coffee, coffee, pay}, Whole, []int{1, 2, 3, 4}},
		"an equal row is appended":     {append(old[:5:5], coffee), Whole, []int{0, 1, 2, 3, 4, -1}},
		"a row is replaced":            {append(old[:4:4], "3,shop,7,tea,EUR"), Whole, []int{0, 1, 2, 3, -1}},
		"numbers are written anew":     {[]string{"1,cafe,3.00,,EUR", "2,work,900.0,pay,EUR"}, Part, []int{0, 4}},
		"the next month":               {[]string{"31,landlord,500,rent,EUR"}, Part, []int{-1}},
		"months that overlap":          {[]string{pay, "31,landlord,500,rent,EUR"}, Part, []int{4, -1}},
		"a correction":                 {[]string{coffee, "1,landlord,550,rent,EUR", coffee, coffee, pay}, Part, []int{0, 1, 2, 3, 4}},
	} {
		keys, _ := read(t, c.lines, known, c.extent)
		for i, k := range keys {
			if got := slices.Index(was, k); got != c.want[i] {
				t.Errorf("%s: row %d is taken for %d, want %d", name, i, got, c.want[i])
			}
		}
	}
}

func TestGeneratedKeysAreDistinctAndInFileOrder(t *testing.T) {
	lines := []string{"1,a,1,,", "2,b,2,,"}
	first, known := read(t, lines, nil, Whole)
	if again, _ := read(t, lines, nil, Whole); !slices.Equal(first, again) {
		t.Errorf("one file has the keys %v and %v", first, again)
	}
	mine, _ := read(t, append(lines, "3,c,3,,"), known, Whole)
	if yours, _ := read(t, append(lines, "3,c,3,,"), known, Whole); mine[2] == yours[2] {
		t.Errorf("both have made the key %s", mine[2])
	}
	for i := range 90 {
		var keys []string
		lines = slices.Insert(lines, []int{0, len(lines) - 1 - i/3*2, len(lines)}[i%3], fmt.Sprintf("d%d,p%[1]d,n%[1]d,,", i))
		keys, known = read(t, lines, known, Whole)
		if !slices.IsSorted(keys) {
			t.Fatalf("the keys are not in the order of the file: %v", keys)
		}
	}
}

func TestFilesDoNotShowTheKey(t *testing.T) {
	rows, _, err := Read("csv", []byte("payee,n\ncafe,3\ncafe,3\n"), format.Options{})
	must.Do(t, err)
	known, err := Identify(rows, nil, Matching{})
	must.Do(t, err)
	all := func(fn func(tuple, row []byte) error) error {
		return rows.Each(func(_ int, tuple, row []byte) error { return fn(tuple, row) })
	}
	for _, name := range []string{"csv", "tsv", "json", "xlsx", "ods", "parquet"} {
		f, err := formats.ByName(name)
		must.Do(t, err)
		var file bytes.Buffer
		w, err := NewWriter(f, &file, format.Output{Table: "t", Rows: all, Columns: func() ([]format.Column, error) {
			return rows.Columns(), nil
		}})
		must.Do(t, err)
		must.Do(t, all(w.WriteRow))
		must.Do(t, w.Close())

		back, opt, err := Read(name, file.Bytes(), format.Options{})
		if err != nil || len(back.Columns()) != 2 {
			t.Fatalf("%s has other columns: %v", name, err)
		}
		_, err = Identify(back, known, Matching{Extent: Whole})
		must.Do(t, err)
		must.Do(t, format.Changes(rows, back, func(c format.Change) error { return fmt.Errorf("%s: %+v", name, c) }))
		if !formats.CanEdit(name) {
			continue
		}
		cell := []format.FieldChange{{Name: "payee", After: value.AppendText(nil, "bar")}}
		data, _, err := formats.Edit(name, file.Bytes(), back, []format.Change{
			{Tuple: key.Append(nil, key.Text(known.keys[0])), Removed: true}, {Tuple: key.Append(nil, key.Text("9")), Added: true, Fields: cell},
		}, opt)
		must.Do(t, err)
		if back, _, err = Read(name, data, format.Options{}); err != nil || len(back.Columns()) != 2 || back.Len() != 2 {
			t.Errorf("%s is not edited: %v", name, err)
		}
	}
}

// Parquet writes an exception as null. The writer must report this in a note, even if the table's key is
// hidden.
func TestWritersWithoutAKeyKeepTheirNotes(t *testing.T) {
	parquet, err := formats.ByName("parquet")
	must.Do(t, err)
	columns := []format.Column{{Name: hiddenkey.Column, Type: value.TypeText, Key: true}, {Name: "n", Type: value.TypeInteger, Position: 1}}
	row, err := table.AppendRow(nil, []value.Field{{Name: "n", Enc: value.AppendText(nil, "n/a")}})
	must.Do(t, err)
	rows := func(fn func(tuple, row []byte) error) error { return fn(key.Append(nil, key.Text("1")), row) }

	w, err := NewWriter(parquet, new(bytes.Buffer),
		format.Output{Table: "t", Lossy: true, Rows: rows, Columns: func() ([]format.Column, error) { return columns, nil }})
	must.Do(t, err)
	must.Do(t, rows(w.WriteRow))
	must.Do(t, w.Close())
	if notes := formats.NotesOf(w); len(notes) != 1 {
		t.Errorf("notes: %q", notes)
	}
}

func TestARecordedOrderBeatsTheGuess(t *testing.T) {
	lines := []string{"1,Al,5,a,EUR", "2,Bo,6,b,EUR", "2,Bo,6,b,EUR", "4,Cy,8,d,USD"}
	keys, saved := read(t, lines, nil, Whole)
	if o := saved.Order(); len(o) != 1 || !slices.Equal(o.keys(len(keys)), keys) {
		t.Fatalf("the order is %v", o)
	}

	// The table has typed over the first row, deleted the second, and given the last one a new key.
	_, now := read(t, []string{"9,Di,9,z,GBP", lines[2], lines[3]}, nil, Whole)
	now.keys = []string{keys[0], keys[2], "0000009-aaaaaa"}
	got, _ := read(t, lines, now.WithOrder(saved.Order()), Whole)
	if got[0] != keys[0] || slices.Contains(now.keys, got[1]) || got[2] != keys[2] || got[3] != now.keys[2] {
		t.Errorf("the keys %v have become %v", keys, got)
	}

	for _, o := range []Order{{{keys[0], 2}}, {{keys[0], 1 << 60}}, {{keys[0], -1}, {keys[0], 3}}} {
		if got, _ := read(t, lines, now.WithOrder(o), Whole); got[0] == keys[0] {
			t.Errorf("the order %v was taken for a file with 4 rows", o)
		}
	}
}

func TestRowsAreKnownByTheirLabels(t *testing.T) {
	for _, c := range []struct {
		name, formerKey, old, now string
		want                      []int // the old row of each new one, or -1
	}{
		{"distinct text", "", "zone,a,b;north,1,2;south,3,4;,4,6", "zone,a,b;south,7,8;north,5,6;,12,14", []int{1, 0, -1}},
		{"dates", "", "day,a,b;2026-01-01,1,2;2026-01-02,3,4", "day,a,b;2026-01-02,7,8;2026-01-03,5,6", []int{1, -1}},
		{"repeated text", "", "what,a,b;tea,1,2;tea,3,4;rye,5,6", "what,a,b;tea,1,2;tea,3,4;rye,7,8", []int{0, 1, -1}},
		{"only the first text", "", "name,town,n;Ann,Oslo,1;Bo,Bern,2", "name,town,n;Ann,Oslo,1;Cy,Bern,3", []int{0, -1}},
		{"former key", "id", "id,a,b;7,1,2;8,3,4;8,5,6", "id,a,b;8,5,6;8,9,9;7,10,11", []int{2, 1, 0}},
		{"no former key", "", "id,a,b;7,1,2;8,3,4", "id,a,b;7,5,6;8,9,9", []int{-1, -1}},
		{"renamed", "id", "id,name,town,a,b;1,Ann,Oslo,1,2;2,Bo,Bern,3,4", "id,name,town,a,b;1,Ann,Oslo,1,2;2,Bob,Bern,5,6", []int{0, 1}},
		{"typed over", "id", "id,name,town;1,Ann,Oslo;2,Bo,Bern", "id,name,town;1,Ann,Oslo;2,Cy,Rome", []int{0, -1}},
		{"numbered again", "id", "id,name,n;1,Ann,1;2,Bo,2;3,Cy,3", "id,name,n;1,Bo,5;2,Cy,6", []int{1, 2}},
		{"figures numbered again", "id", "id,a,b;1,5,6;2,7,8;3,9,10", "id,a,b;1,7,8;2,9,10", []int{1, 2}},
	} {
		read := func(text string) *format.Table {
			rows, _, err := Read("csv", []byte(strings.ReplaceAll(text, ";", "\n")), format.Options{})
			must.Do(t, err)
			return rows
		}
		if got := matchTables(t, read(c.old), read(c.now), c.formerKey); !slices.Equal(got, c.want) {
			t.Errorf("%s: the rows were %v, want %v", c.name, got, c.want)
		}
	}
}

func TestResultsOfFormulasAreIgnored(t *testing.T) {
	read := func(lines ...string) *format.Table {
		sheet, err := format.NewSheet(format.Options{Key: []string{}, Heads: func(byte, []string) bool { return true }})
		must.Do(t, err)
		for i, line := range append([]string{"a,b,c,sum,share,rank"}, lines...) {
			var cells []format.SheetCell
			for at, text := range strings.Split(line, ",") {
				cells = append(cells, format.SheetCell{Text: text, IsResult: i > 0 && at > 2})
			}
			_, err = sheet.Add(i+1, cells)
			must.Do(t, err)
		}
		rows, err := sheet.Table()
		must.Do(t, err)
		return rows
	}
	old, now := read("1,2,3,6,29,2", "4,5,6,15,71,1"), read("9,9,9,27,55,1", "1,2,3,6,12,3", "4,5,7,16,33,2")
	if got, want := matchTables(t, old, now, ""), []int{-1, 0, 1}; !slices.Equal(got, want) {
		t.Errorf("the rows were %v, want %v", got, want)
	}
}

// matchTables returns, for each row of now, the index of the row of old whose key it gets, or -1.
func matchTables(t *testing.T, old, now *format.Table, formerKey string) (was []int) {
	t.Helper()
	identify := func(rows *format.Table, known *Snapshot) *Snapshot {
		snapshot, err := Identify(rows, known, Matching{Extent: Whole, FormerKey: formerKey})
		must.Do(t, err)
		must.Do(t, rows.Sort())
		return snapshot
	}
	known := identify(old, nil)
	for _, key := range identify(now, known).keys {
		was = append(was, slices.Index(known.keys, key))
	}
	return was
}
