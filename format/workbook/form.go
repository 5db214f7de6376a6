package workbook

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"slices"
	"strconv"

	"aergo/format"
	"aergo/format/locale"
	"aergo/internal/hint"
)

// Form is a workbook without the values of its tables, from which a colleague's file is made.
type Form struct {
	Data        []byte
	Sheets      []string
	TableSheets []string // in the order of the tables
	// Details are the parts that have an address.
	Details map[Address]Detail
	// Program has saved the workbook last. Two programs describe one look in different ways.
	Program string

	// facts describe the rest. They do not change with the tables' values and rows, nor with what else a
	// program writes anew each time that it saves.
	facts   map[fact]bool
	keys    map[Address]bool  // the sheets and keys of the tables' rows
	headers map[string]Header // by sheet
}

// GapPart is the file of a form that holds its gaps and its Manifest, as JSON.
const GapPart = "aergo-form.json"

// Gap says where a form has had its table.
type Gap struct {
	Sheet   string         `json:"sheet"`
	Header  int            `json:"header"`
	Columns map[string]int `json:"columns"`
	// Rows are the table's, ascending, and Marks tell which key each has had without showing it.
	Rows  []int    `json:"rows"`
	Marks []string `json:"marks"`
	// TextDates are the columns whose dates are texts, with their layouts.
	TextDates map[int]locale.Layout `json:"text_dates,omitempty"`
	// Traits are nil in the forms of aergo 0.3.
	Traits Traits `json:"traits,omitempty"`
	// Numbers are the columns of texts in which most of the texts that look like numbers are numbers.
	Numbers map[int]bool `json:"numbers,omitempty"`

	keys map[int]string // by row; nil in a stored form
}

// markBytes is how much of the hash of a key marks its row. Rows that share a mark may swap their looks.
const markBytes = 4

func mark(tuple []byte) (string, error) {
	text, err := keyText(tuple)
	return markOf(text), err
}

func markOf(key string) string {
	sum := sha256.Sum256([]byte(key))
	return hex.EncodeToString(sum[:markBytes])
}

// noMark marks a row without a key. aergo 0.3 also used it where the file does not show the key.
const noMark = "-"

// gap returns where the table stands. rows is as for Find.
func (e *Edits) gap(sheet string, rows *format.Table) (*Gap, error) {
	keyed := slices.ContainsFunc(rows.Columns(), func(c format.Column) bool { return c.Key })
	marks, keys := make(map[int]string, rows.Len()), make(map[int]string, rows.Len())
	err := rows.Each(func(i int, tuple, _ []byte) error {
		row := rows.Line(i)
		if marks[row] = noMark; !keyed {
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

// ErrForm is returned for a form that does not say where its table stands.
var ErrForm = hint.With(errors.New("the workbook's stored layout is damaged"),
	"the rows are not affected; aergo export TABLE writes them without the stored layout")

// check reports whether the gap can be one, and returns its sheet.
func (g *Gap) check(all []Sheet) (chosen int, err error) {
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

// Source is a table of a workbook. Rows is the sorted result of reading the file with Options.
type Source struct {
	Rows    *format.Table
	Options format.Options
}

// Placement is a table on its sheet.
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

// Form returns a workbook without the values of its tables, and without the copies that spreadsheets keep of
// them: results of formulas, the points of charts, filters and previews. Notes on cells and pivot tables
// stay as they are.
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

	index := gapIndex{Gap: placed[0].Gap}
	for _, p := range placed[1:] {
		index.Gaps = append(index.Gaps, p.Gap)
	}
	text, err := json.Marshal(index)
	if err != nil {
		return Form{}, err
	}
	b.Put(GapPart, text)
	var out bytes.Buffer
	err = b.Write(&out)
	form.Data = out.Bytes()
	return form, err
}

// Fill returns a writer that puts a table into the first gap of a form. If the form has more, the result is a
// form with those. Rows go where they were, and new ones below them. Columns come and go with those of the
// table; renamed maps their names in the form to their present ones.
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

	chosen, err := g.check(b.Sheets())
	if err != nil {
		return nil, err
	}
	names := slices.SortedFunc(maps.Keys(g.Columns), func(a, b string) int { return g.Columns[a] - g.Columns[b] })
	p, err := locateHeader(b.Sheets(), chosen, format.Options{HeaderRow: g.Header, Key: names}, 0)
	if err != nil || p.Header != g.Header {
		return nil, errors.Join(err, ErrForm)
	}

	u := &updater{Edits: newEdits(p), book: b, out: out, columns: columns, values: values, id: mark, old: map[string]oldRow{}}
	maps.Copy(u.TextDates, g.TextDates)
	u.IsForm, u.Traits, u.Numbers = true, g.Traits, g.Numbers
	marks := g.Marks
	if len(format.KeyNames(columns)) == 0 || slices.Contains(marks, noMark) {
		marks, u.id = sequentialMarks(len(marks))
	}
	for i, row := range g.Rows {
		if _, twice := u.old[marks[i]]; twice {
			u.Gone[row] = true
		} else {
			u.old[marks[i]] = oldRow{number: row}
		}
		u.Last = row
	}
	return u, u.updateColumns(g, renamed)
}

// sequentialMarks returns marks for rows without keys, and a function that gives one after the other.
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

// updateColumns gives the form the columns that the table has now.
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
			return u.Column(name) // one that was left out, since its formulas had no results
		}
		return places[name]
	})
}
