package format

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/table/value"
)

// read parses a CSV file with the options of a working file, and returns the sorted table.
func read(t *testing.T, file []byte) *Table {
	t.Helper()
	empty := ""
	types := map[string]value.Type{"id": value.TypeInteger, "name": value.TypeText, "price": value.TypeDecimal, "on": value.TypeBool}
	tab, err := ReadCSV(bytes.NewReader(file), Options{Key: []string{"id"}, Types: types, Null: &empty})
	must.Do(t, err)
	must.Do(t, tab.Sort())
	return tab
}

func changesOf(t *testing.T, a, b *Table) []Change {
	t.Helper()
	var all []Change
	must.Do(t, Changes(a, b, func(c Change) error {
		all = append(all, c)
		return nil
	}))
	return all
}

// saveStyle describes the CSV dialect and encoding in which some program saves a table.
type saveStyle struct {
	separator, ending, above string
	comma, german, shuffled  bool
	encode                   func(string) (string, error)
}

func randomSaveStyle(r *rand.Rand) saveStyle {
	m := saveStyle{
		separator: []string{",", ";", "\t", ", "}[r.IntN(4)], ending: []string{"\n", "\r\n", "\r"}[r.IntN(3)], shuffled: r.IntN(2) == 0,
	}
	m.comma, m.german = m.separator == ";", m.separator == ";" && r.IntN(2) == 0
	if r.IntN(3) == 0 {
		m.above = "List of things" + m.ending + m.ending
	}
	m.encode = []func(string) (string, error){
		func(s string) (string, error) { return s, nil },
		func(s string) (string, error) { return "\ufeff" + s, nil },
		unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String,
		charmap.Windows1252.NewEncoder().String,
	}[r.IntN(3)]
	return m
}

// write returns a CSV file in this style. rows maps each id to the values of the columns name, price and on.
func (m saveStyle) write(t *testing.T, r *rand.Rand, rows map[int][3]string) []byte {
	t.Helper()
	lines := []string{strings.Join([]string{"name", "id", "on", "price"}, m.separator)}
	for id := range 40 {
		row, ok := rows[id]
		if !ok {
			continue
		}
		if strings.ContainsAny(row[0], "\",;\t\n ") {
			row[0] = string(appendQuoted(nil, []byte(row[0])))
		}
		if m.comma {
			row[1] = strings.Replace(row[1], ".", ",", 1)
		}
		if m.german {
			row[2] = map[string]string{"true": "WAHR", "false": "FALSCH"}[row[2]]
		}
		lines = append(lines, strings.Join([]string{row[0], fmt.Sprint(id), row[2], row[1]}, m.separator))
	}
	if m.shuffled {
		r.Shuffle(len(lines)-1, func(i, j int) { lines[i+1], lines[j+1] = lines[j+1], lines[i+1] })
	}
	text, err := m.encode(m.above + strings.Join(lines, m.ending))
	must.Do(t, err)
	return []byte(text)
}

func randomRows(r *rand.Rand) map[int][3]string {
	rows := map[int][3]string{}
	for range r.IntN(12) {
		rows[r.IntN(40)] = [3]string{
			[]string{"", "ada", "bo, b", "a \"c\"", "two\nlines", " padded ", "zoë"}[r.IntN(7)],
			fmt.Sprintf("%d.%02d", r.IntN(2000), 1+r.IntN(99)), []string{"true", "false", ""}[r.IntN(3)],
		}
	}
	return rows
}

// TestPatchedFileParsesAsTargetTable applies the differences between two random tables to the first table's
// file. The edited file must parse as the second table, and must be unchanged if there are no differences.
func TestPatchedFileParsesAsTargetTable(t *testing.T) {
	r := random.New(t)
	for range 400 {
		m := randomSaveStyle(r)
		before, after := randomRows(r), randomRows(r)
		for id, row := range before { // keep most rows unchanged
			if r.IntN(3) > 0 {
				after[id] = row
			}
		}
		file := m.write(t, r, before)
		a, b := read(t, file), read(t, m.write(t, r, after))
		changes := changesOf(t, a, b)
		edited, err := EditCSV(file, a, changes)
		must.Do(t, err)
		if again := changesOf(t, read(t, edited), b); len(again) > 0 {
			t.Fatalf("%+v\n%q\nbecomes\n%q,\nwhich differs by %+v", m, file, edited, again)
		}
		if len(changes) == 0 && !bytes.Equal(file, edited) {
			t.Fatalf("%q becomes %q without a change", file, edited)
		}
	}
}

// Editing a row changes only its line, and the new cells follow the file's quoting and number format.
func TestAnEditIsOneLine(t *testing.T) {
	file := "Prices\r\nid;name;price\r\n7;\"Bo; B\";1.234,50\r\n2;  ada;7,00\r\n"
	empty := ""
	tab, err := ReadCSV(strings.NewReader(file), Options{Key: []string{"id"}, Null: &empty})
	must.Do(t, err)
	must.Do(t, tab.Sort())
	key := func(i int) (tuple []byte) {
		must.Do(t, tab.EachIn(i, i+1, func(_ int, k, _ []byte) error { tuple = bytes.Clone(k); return nil }))
		return tuple
	}
	price, err := value.ParsePlain(nil, value.TypeDecimal, []byte("8.25"))
	must.Do(t, err)
	got, err := EditCSV([]byte(file), tab, []Change{{Tuple: key(1), Fields: []FieldChange{
		{Name: "name", After: value.AppendText(nil, "Cy")}, {Name: "price", After: price},
	}}})
	must.Do(t, err)
	want := strings.Replace(file, "7;\"Bo; B\";1.234,50", "7;\"Cy\";8,25", 1)
	if string(got) != want {
		t.Errorf("%q\nwant %q", got, want)
	}
}

// Renaming, dropping and adding columns leaves the rest of the file as it was.
func TestColumnChangesPreserveRestOfFile(t *testing.T) {
	file := "id;name;price\r\n7;\"Bo; B\";1,50\r\n2;ada;7,00"
	got, err := ReshapeCSV([]byte(file), read(t, []byte(file)),
		Shape{Names: map[string]string{"price": "cost"}, Drop: []string{"name"}, Add: []string{"no; 1", "on"}})
	must.Do(t, err)
	if want := "id;cost;\"no; 1\";on\r\n7;1,50;;\r\n2;7,00;;"; string(got) != want {
		t.Errorf("%q\nwant %q", got, want)
	}
}
