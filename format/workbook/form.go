package workbook

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"slices"
	"strconv"

	"aergo/format"
	"aergo/format/docversion"
	"aergo/format/locale"
	"aergo/internal/hint"
	"aergo/internal/lists"
)

// Form is a workbook without the values of its tables. Other users get their copy of the workbook by filling
// the tables back in; see [Format.Fill].
type Form struct {
	Data        []byte
	Sheets      []string
	TableSheets []string // in the order of the tables
	// Details are the parts of the workbook that can be changed and merged separately, such as a cell outside
	// the tables or a column's width.
	Details map[Address]Detail
	// Program is the application that last saved the workbook. Different programs describe the same
	// formatting differently.
	Program string
	Foreign []string // see [Book.Foreign]

	// facts describe the parts of the workbook that are not in Details, and so cannot be merged separately.
	// They do not depend on the tables' values and rows, or on data that a program regenerates on every save.
	facts   map[fact]bool
	keys    map[Address]int   // the numbers of the tables' rows, by sheet and key
	headers map[string]Header // by sheet
	ranges  Ranges

	exact    map[sheetTopic]uint64 // as in Digester
	loose    map[sheetTopic]map[string]uint64
	unshared map[string]uint64
	usual    map[Address]*Shape
	places   map[sheetTopic]map[uint64]place
}

// GapPart is the name of a JSON file inside a stored form. The file holds the form's [Manifest], and records
// where each table was before its values were removed (see [Gap]).
const GapPart = "aergo-form.json"

// Gap records the place (sheet, header, columns and rows) that a table occupied in a workbook, before the
// table's values were removed to leave only the form.
type Gap struct {
	Sheet   string         `json:"sheet"`
	Header  int            `json:"header"`
	Columns map[string]int `json:"columns"`
	// Rows are the numbers of the table's rows, in ascending order. Marks has a short hash of each row's key,
	// which identifies the row without revealing the key.
	Rows  []int    `json:"rows"`
	Marks []string `json:"marks"`
	// TextDates are the columns whose dates are texts, with their layouts.
	TextDates map[int]locale.Layout `json:"text_dates,omitempty"`
	// Traits records how the table's cells store their values (see [Trait]). It is nil in forms that aergo
	// 0.3 has stored.
	Traits Traits `json:"traits,omitempty"`
	// Numbers is the set of text columns in which most values that look like numbers are stored as numbers.
	Numbers map[int]bool `json:"numbers,omitempty"`

	keys map[int]string // key names by row; nil in a stored form
}

// markBytes is the length of a row's mark, the part of the hash of its key by which a form identifies the
// row. Two rows whose marks collide may get each other's formatting.
const markBytes = 4

// MarkOfTuple returns the mark of the row with an encoded key.
func MarkOfTuple(tuple []byte) (string, error) {
	text, err := keyText(tuple)
	return markOf(text), err
}

func markOf(key string) string {
	sum := sha256.Sum256([]byte(key))
	return hex.EncodeToString(sum[:markBytes])
}

// noMark takes the place of a key's hash for a row without a key. aergo 0.3 also wrote noMark for the rows of
// a file that does not show the table's key.
const noMark = "-"

// gap returns the [Gap] that records the table's position and rows. rows is the table as Read has returned it
// for the same sheets and options.
func (e *Edits) gap(sheet string, rows *format.Table) (*Gap, error) {
	keyed := slices.ContainsFunc(rows.Columns(), func(c format.Column) bool { return c.Key })
	marks, keys := make(map[int]string, rows.Len()), make(map[int]string, rows.Len())
	err := rows.Each(func(i int, tuple, _ []byte) error {
		row := rows.Line(i)
		marks[row] = noMark
		if !keyed {
			return nil
		}
		text, err := keyText(tuple)
		marks[row], keys[row] = markOf(text), keyName(text)
		return err
	})

	g := &Gap{Sheet: sheet, Header: e.Header, Columns: map[string]int{}, Rows: slices.Sorted(maps.Keys(marks)), TextDates: e.TextDates}
	g.keys = keys
	for _, row := range g.Rows {
		g.Marks = append(g.Marks, marks[row])
	}
	for at, c := range e.Columns {
		g.Columns[c.Name] = at
	}
	return g, err
}

// ErrForm is returned for a form whose record of its table's position is missing or invalid.
var ErrForm = hint.With(errors.New("the workbook's stored formatting is damaged"),
	"the rows are not affected; aergo export TABLE writes them without the stored formatting")

// validate returns the index in all of the sheet that g names. It returns ErrForm if that sheet is missing,
// or if g has an invalid row or column number.
func (g *Gap) validate(all []Sheet) (chosen int, err error) {
	chosen = slices.IndexFunc(all, func(s Sheet) bool { return s.Name == g.Sheet })
	ok, last := chosen >= 0 && g.Header > 0 && len(g.Rows) == len(g.Marks), g.Header
	for _, row := range g.Rows {
		ok, last = ok && row > last, row
	}
	for _, column := range g.Columns {
		ok = ok && column > 0 && column <= MaxColumns
	}
	if !ok || last > MaxRows {
		return 0, ErrForm
	}
	return chosen, nil
}

// locate finds the header of the gap among the sheets of its form.
func (g *Gap) locate(all []Sheet) (*Location, error) {
	chosen, err := g.validate(all)
	if err != nil {
		return nil, err
	}
	names := slices.SortedFunc(maps.Keys(g.Columns), func(a, b string) int { return g.Columns[a] - g.Columns[b] })
	if len(names) > 1 && (names[0] == format.IndexName || format.IsUnnamed(names[0])) { // it may have no heading
		names = names[1:]
	}
	p, err := locateHeader(all, chosen, format.Options{HeaderRow: g.Header, Key: names}, 0)
	if err != nil || p.Header != g.Header {
		return nil, errors.Join(err, ErrForm)
	}
	return p, nil
}

// Source is a table of a workbook. Rows is the sorted result of reading the file with Options.
type Source struct {
	Rows    *format.Table
	Options format.Options
}

// Placement holds the edits to one table of a workbook, and the [Gap] that records where the table lies on
// its sheet.
type Placement struct {
	*Edits
	Gap *Gap
}

// openTables opens a workbook, and finds each table on its sheet.
func (f Format) openTables(file []byte, tables []Source) (Book, []Placement, error) {
	b, err := f.OpenBytes(file)
	if err != nil {
		return nil, nil, err
	}
	var placed []Placement
	for _, t := range tables {
		e, err := Find(b.Sheets(), t.Rows, t.Options)
		if err != nil {
			return nil, nil, err
		}
		name := b.Sheets()[e.Sheet].Name
		if slices.ContainsFunc(placed, func(p Placement) bool { return p.Sheet == e.Sheet }) {
			return nil, nil, format.NewError(format.ErrSheet, "sheet %q would hold two tables", name)
		}
		g, err := e.gap(name, t.Rows)
		if err != nil {
			return nil, nil, err
		}
		placed = append(placed, Placement{e, g})
	}
	return b, placed, nil
}

// Form returns the workbook without the values of its tables, and without the copies that spreadsheets keep
// of these values: formula results, chart points, filters and previews. Cell notes and pivot tables are
// unchanged.
func (f Format) Form(file []byte, tables ...Source) (Form, error) {
	b, placed, err := f.openTables(file, tables)
	if err != nil {
		return Form{}, err
	}
	clearMarks(b)
	form, err := b.Strip(placed)
	if err != nil {
		return Form{}, err
	}

	index := gapIndex{Gap: placed[0].Gap, Gaps: lists.Map(placed[1:], func(p Placement) *Gap { return p.Gap })}
	text, err := json.Marshal(index)
	if err != nil {
		return Form{}, err
	}
	b.Put(GapPart, text)
	form.Data, err = b.Bytes()
	return form, err
}

// Fill returns a writer that puts a table's values back into a [Form], at the position recorded by the form's
// first [Gap]. If the form has gaps for further tables, the output is again a form, with these remaining
// gaps. Known rows return to their old positions, and f.Order places new rows. Columns are added and dropped
// to match the table; renamed maps their names in the form to their current names.
func (f Format) Fill(out io.Writer, form []byte, t format.Output, renamed map[string]string) (format.RowWriter, error) {
	b, err := f.OpenBytes(form)
	if err != nil {
		return nil, err
	}
	columns, values, err := columnsOf(t)
	if err != nil {
		return nil, err
	}
	g, err := takeGap(b)
	if err != nil {
		return nil, err
	}

	p, err := g.locate(b.Sheets())
	if err != nil {
		return nil, err
	}

	u := &updater{Edits: newEdits(p), book: b, out: out, columns: columns, values: values, id: MarkOfTuple, unmatched: map[string]oldRow{}}
	maps.Copy(u.TextDates, g.TextDates)
	u.IsForm, u.Traits, u.Numbers, u.order = true, g.Traits, g.Numbers, f.Order
	marks := g.Marks
	if len(format.KeyNames(columns)) == 0 || slices.Contains(marks, noMark) {
		marks, u.id = sequentialMarks(len(marks))
		u.order = nil
	}
	for i, row := range g.Rows {
		if _, twice := u.unmatched[marks[i]]; twice {
			u.Gone[row] = true
		} else {
			u.unmatched[marks[i]] = oldRow{number: row}
		}
		u.Last = row
	}
	return u, u.updateColumns(g, renamed)
}

// sequentialMarks returns the identifiers (marks) "0", "1" and so on for n rows without keys, and a function
// that returns the next of these marks on each call.
func sequentialMarks(n int) (marks []string, next func([]byte) (string, error)) {
	for i := range n {
		marks = append(marks, strconv.Itoa(i))
	}
	given := -1
	return marks, func([]byte) (string, error) {
		given++
		return strconv.Itoa(given), nil
	}
}

// updateColumns renames, drops and adds columns so that the form matches the table.
func (u *updater) updateColumns(g *Gap, renamed map[string]string) error {
	places := map[string]int{}
	for name, at := range g.Columns {
		if now := renamed[name]; now != "" && now != name {
			name, u.Renamed[at] = now, now
		}
		if format.ColumnIndex(u.columns, name) >= 0 && (places[name] == 0 || u.Renamed[at] != "") {
			places[name] = at
		}
	}
	for name, at := range g.Columns {
		u.Columns[at] = format.Column{Name: name}
		if !slices.Contains(slices.Collect(maps.Values(places)), at) {
			if err := u.dropColumn(u.book.Sheets()[u.Sheet], at); err != nil {
				return err
			}
		}
	}
	return u.assignColumns(func(name string) int {
		if _, known := g.Columns[name]; places[name] == 0 && !known {
			return u.Column(name) // a column that Read skipped, as its formulas had no results
		}
		return places[name]
	})
}

// Checksums returns a checksum for each file in the form's data, except for those that aergo writes.
func (f *Form) Checksums() (map[string]uint32, error) {
	a, _, err := openIndex(f.Data)
	if err != nil {
		return nil, err
	}
	all := map[string]uint32{}
	for _, name := range a.Names("") {
		if name != GapPart && !docversion.IsStampFile(name) {
			all[name] = a.File(name).CRC32
		}
	}
	return all, nil
}
