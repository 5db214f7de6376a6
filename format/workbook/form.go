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
	"strings"

	"aergo/format"
	"aergo/format/locale"
)

// Form is a workbook without the values of its table, from which a colleague's file is made.
type Form struct {
	Data []byte
	// Details are the parts that have an address. Only a DetailEditor has any.
	Details map[Address]Detail
	// Digest changes with the rest: formulas, looks, names, pictures and sheets. It does not change with
	// the table's values and rows, nor with what else a program writes anew each time that it saves.
	Digest string
	// Gist is a Digest of the part that all programs write alike: sheets, typed cells, formulas and names.
	Gist string
	// Contents is a digest of Gist and of the details that are contents of cells.
	Contents string
	// Program has saved the workbook last. The digests of two programs differ for one form.
	Program string

	keys map[string]bool // of the table's rows
}

// GapPart is the file of a form that holds its Gap, as JSON.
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
		marks[row], keys[row] = markOf(text), strings.ReplaceAll(text, "\x00", ",")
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
var ErrForm = errors.New("form of the workbook is damaged")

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

// Form returns a workbook without the values of its table, and without the copies that spreadsheets keep of
// them: results of formulas, the points of charts, filters and previews. Notes on cells and pivot
// tables stay as they are. The arguments are as for Edit.
func (f Format) Form(file []byte, rows *format.Table, opt format.Options) (Form, error) {
	b, e, err := f.openTable(file, rows, opt)
	if err != nil {
		return Form{}, err
	}
	g, err := e.gap(b.Sheets()[e.Sheet].Name, rows)
	if err != nil {
		return Form{}, err
	}
	form, err := b.Strip(e, g)
	if err != nil {
		return Form{}, err
	}

	text, err := json.Marshal(g)
	if err != nil {
		return Form{}, err
	}
	b.Put(GapPart, text)
	var out bytes.Buffer
	err = b.Write(&out)
	form.Data = out.Bytes()
	return form, err
}

// Fill returns a writer that puts a table into a form. Rows go where they were, and new ones below them.
// Columns come and go with those of the table; renamed maps their names in the form to their present ones.
func (f Format) Fill(out io.Writer, form []byte, t format.Output, renamed map[string]string) (format.RowWriter, error) {
	b, err := f.OpenBytes(form)
	if err != nil {
		return nil, err
	}
	columns, values, err := columnsOf(t)
	if err != nil {
		return nil, err
	}
	g := &Gap{}
	if err := json.Unmarshal(b.Part(GapPart), g); err != nil {
		return nil, errors.Join(ErrForm, b.Err())
	}
	b.Put(GapPart, nil)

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
