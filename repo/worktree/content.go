package worktree

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"unicode/utf8"

	"aergo/contract/table"
	"aergo/contract/table/format"
	"aergo/contract/table/format/notation"
	"aergo/contract/table/formats"
	"aergo/contract/table/keyless"
	"aergo/contract/value"
	"aergo/repo"
)

// Reading is what a file does not show of how it is to be read; the zero value leaves all to the
// file (see format.Options).
type Reading struct {
	Format    string `json:"format,omitempty"` // csv if empty
	Sheet     string `json:"sheet,omitempty"`
	Encoding  string `json:"encoding,omitempty"`
	Delimiter string `json:"delimiter,omitempty"`
	Decimal   string `json:"decimal,omitempty"`
	HeaderRow int    `json:"header_row,omitempty"`
	LastRow   int    `json:"-"`
	// Order says whether the day or the month comes first in the file as it is now: dmy or mdy.
	Order string `json:"-"`
	// Layouts are how the file wrote its columns of dates last.
	Layouts map[string]notation.Layout `json:"layouts,omitempty"`
	// Dates are how a spreadsheet has written dates and codes in columns of text: see manner.Plain.
	Dates map[string]string `json:"dates,omitempty"`
	// Below is how many lines stand below the table, which LastRow says of a file as it is now.
	Below int `json:"below,omitempty"`

	edition uint64              // of the repository
	known   *keyless.Known      // the rows of the copy, if the file shows no key
	once    *repo.ImportRequest // the import that reads the file; nil for a working file
	loose   []string            // columns that do not fit their types: named once they are read as found, twice as text
}

// of returns how a file is read that somebody has named, nil standing for a reading that leaves all to the file.
func (r *Reading) of(name string) Reading {
	var out Reading
	if r != nil {
		out = *r
	}
	out.Format = formatOf(name)
	return out
}

// settle has the reading know where the table ends when rows come and go.
func (r *Reading) settle(data []byte) error {
	if r.LastRow == 0 {
		return nil
	}
	last, err := formats.LastLine(r.Format, r.Sheet, data)
	r.Below, r.LastRow = max(last-r.LastRow, 0), 0
	return err
}

// request returns the import that reads the file in the same way.
func (r *Reading) request() repo.ImportRequest {
	req := repo.ImportRequest{
		Format: r.Format, Sheet: r.Sheet, Encoding: r.Encoding, Delimiter: r.Delimiter, Decimal: r.Decimal,
		HeaderRow: r.HeaderRow, LastRow: r.LastRow,
	}
	if r.once != nil {
		req = *r.once
	}
	req.Dates = r.Order
	return req
}

// options says how the file is read for a schema, which may be nil.
func (r *Reading) options(schema *table.Schema) (format.Options, error) {
	req, empty := r.request(), "" // an empty cell is nothing, whatever the column holds
	opt, err := req.Options(schema, r.edition)
	opt.Null, opt.AnyCase = cmp.Or(opt.Null, &empty), r.once != nil // other capitals rename a working file's column
	opt.Digits, opt.Layouts = r.digits(opt.Key), r.Layouts
	for _, name := range r.loose {
		if t, stated := opt.Types[name]; stated && t.HasExceptions() {
			delete(opt.Types, name)
			opt.Found[name] = t
		} else {
			opt.Types[name] = value.TypeText
		}
	}
	return opt, err
}

const (
	csvName   = "csv"
	tsvName   = "tsv"
	jsonName  = "json"
	linesName = "jsonl"
)

// content is a file as it was read.
type content struct {
	data    []byte
	rows    *format.Table
	reading Reading        // its Dates are the content's own
	opt     format.Options // that it was read with
	// names are what the table calls the file's columns, but for those of the key and those that it has
	// dropped. A column that is new to it has the name that it has in the file.
	names map[string]string
}

// readBy reads a file with options.
func (r Reading) readBy(data []byte, opt format.Options) (c content, err error) {
	r.Format, r.Dates = cmp.Or(r.Format, csvName), cloned(r.Dates)
	if r.Below > 0 {
		last, err := formats.LastLine(r.Format, r.Sheet, data)
		if err != nil {
			return c, err
		}
		opt.LastRow = max(last-r.Below, 1)
	}

	if opt.Encoding != "" && r.once == nil && showsUnicode(data) { // whatever it was, somebody has saved it so
		opt.Encoding = ""
	}
	c = content{data: data, reading: r, opt: opt}
	switch {
	case keyless.Is(opt.Key) || opt.Heads != nil:
		if c.rows, c.opt, err = keyless.Read(r.Format, data, opt); err == nil {
			err = keyless.Identify(c.rows, r.known, keyless.Extent(r.once == nil || r.once.DeleteMissing))
		}
	case r.Format == linesName && isBlank(data): // of a table without rows
		c.rows, err = format.ReadJSON(bytes.NewReader(data), opt)
	default:
		c.rows, err = formats.Read(r.Format, bytes.NewReader(data), opt)
	}
	if err == nil {
		dialect := c.rows.Dialect()
		c.reading.Order, c.reading.Layouts = "", cloned(r.Layouts)
		maps.Copy(c.reading.Layouts, dialect.Layouts())
		err = c.rows.Sort()
	}
	return c, err
}

// showsUnicode says whether a text is surely in UTF-8, or has the mark of UTF-16.
func showsUnicode(text []byte) bool {
	return utf8.Valid(text) && utf8.RuneCount(text) < len(text) || bytes.HasPrefix(text, []byte("\xff\xfe")) || bytes.HasPrefix(text, []byte("\xfe\xff"))
}

func isBlank(data []byte) bool { return len(bytes.TrimSpace(data)) == 0 }

// read reads a version of a working file for its table, whose columns may have other names by now.
func (w *written) read(r Reading, data []byte, schema *table.Schema) (content, error) {
	then := &table.Schema{Key: slices.Clone(schema.Key)}
	names := map[string]string{}
	for _, name := range w.Columns {
		names[name] = "" // unless the table still has it
	}
	for _, c := range schema.Columns {
		now, old := c.Name, w.Columns[c.Field()]
		if _, taken := names[now]; old == "" && taken {
			continue // it is newer than the file, in which another column has its name
		}
		c.Name, c.Open = cmp.Or(old, now), false
		if at := slices.Index(schema.Key, now); at >= 0 {
			then.Key[at] = c.Name
		}
		names[c.Name], then.Columns = now, append(then.Columns, c)
	}

	opt, err := r.options(then)
	if err != nil {
		return content{}, err
	}
	c, err := r.readBy(data, opt)
	if err != nil {
		return c, err
	}
	c.names = map[string]string{}
	for _, k := range c.rows.Columns() {
		if now, known := names[k.Name]; !k.Key && (!known || now != "") {
			c.names[k.Name] = cmp.Or(now, k.Name)
		}
	}
	if _, hasHeader := c.rows.FieldNames(); !hasHeader && c.rows.Len() == 0 { // JSON without rows leaves no column out
		c.names = cloned(names)
		maps.DeleteFunc(c.names, func(name, now string) bool { return now == "" || slices.Contains(then.Key, name) })
	}
	return c, nil
}

// readOwn is read for what aergo has written or taken in. Its columns may have had other types then, even
// those that somebody has stated.
func (w *written) readOwn(data []byte, schema *table.Schema) (content, error) {
	r := w.Reading
	r.Order = "" // which is said of the file as it is now
	return w.readLoosely(r, data, schema, false)
}

// readLoosely reads a column that does not fit its type by a wider one. With asks, it fails instead where
// dates do not show their order.
func (w *written) readLoosely(r Reading, data []byte, schema *table.Schema, asks bool) (content, error) {
	c, err := w.read(r, data, schema)
	var at *format.Error
	if !errors.As(err, &at) || at.Name == "" || len(r.loose) > 2*len(schema.Columns) || asks && errors.Is(err, format.ErrDateOrder) {
		return c, err
	}
	r.loose = append(slices.Clone(r.loose), at.Name)
	return w.readLoosely(r, data, schema, asks)
}

// again reads other bytes of the same file, with these options.
func (c content) again(data []byte, opt format.Options) (content, error) {
	out, err := c.reading.readBy(data, opt)
	out.names = c.names
	return out, err
}

// within returns changes without the columns that the file lacks: what somebody has left out stays out.
func (c content) within(all changes) changes {
	has := reversed(c.names)
	return all.where(func(_ *format.Change, f *format.FieldChange) bool { return has[f.Name] != "" })
}

// edit returns the file with some rows changed, and notes for people. It makes sure that no other row has.
func (c content) edit(all changes) (data []byte, notes []string, err error) {
	all = c.styled(c.keyed(all).named(reversed(c.names)))
	data, notes, err = formats.EditNoting(c.reading.Format, c.data, c.rows, all, c.opt)
	if err != nil || len(all) == 0 || c.reading.Format == csvName || c.reading.Format == tsvName {
		return data, notes, err
	}
	now, err := c.again(data, c.opt)
	if err != nil {
		return nil, nil, err
	}
	done, err := between(c, now)
	// Without a key, a row of which most has changed reads as one that is removed and one that is added.
	if err == nil && len(done) > len(all) && (c.opt.Heads == nil || len(done) > 2*len(all)) {
		err = fmt.Errorf("%w: its rows cannot be changed one by one", ErrPath)
	}
	return data, notes, err
}

// shaped returns a version of the file with the columns that its table has now: under their present names,
// with those that are new, and without those that are gone. What somebody has left out stays out, and the
// columns that he has renamed keep their names.
func (w *written) shaped(c content, schema *table.Schema, e *edits) (content, error) {
	shape, has := format.Shape{Names: map[string]string{}}, reversed(c.names)
	for i, name := range schema.Key {
		has[name] = c.rows.Columns()[i].Name
	}
	now := written{Reading: c.reading, Columns: namesIn(schema)}
	for _, column := range schema.Columns {
		switch old := has[column.Name]; {
		case old == "" && (w.Columns[column.Field()] == "" || e.misses(column.Name)):
			shape.Add = append(shape.Add, column.Name)
		case slices.Contains(e.renamed, Renamed{column.Name, old}):
			now.Columns[column.Field()] = old
		case old != "" && old != column.Name:
			shape.Names[old] = column.Name
		}
	}
	for _, k := range c.rows.Columns() {
		if !k.Key && c.names[k.Name] == "" {
			shape.Drop = append(shape.Drop, k.Name)
		}
	}
	if shape.IsNone() {
		return c, nil
	}

	data, err := formats.Reshape(c.reading.Format, c.data, c.rows, shape, c.opt)
	if err != nil {
		return c, err
	}
	now.Reading.Dates, now.Reading.Layouts = moved(c.reading.Dates, shape.Names), moved(c.reading.Layouts, shape.Names)
	return now.readOwn(data, schema)
}

// namesIn returns the names of a table's columns, by that of their fields in rows.
func namesIn(schema *table.Schema) map[string]string {
	names := map[string]string{}
	for i := range schema.Columns {
		names[schema.Columns[i].Field()] = schema.Columns[i].Name
	}
	return names
}

// reversed returns a map of names the other way round.
func reversed(names map[string]string) map[string]string {
	out := make(map[string]string, len(names))
	for from, to := range names {
		out[to] = from
	}
	return out
}

// moved returns what is known of columns, under the new names that some have. The result is never nil.
func moved[T any](of map[string]T, names map[string]string) map[string]T {
	out := make(map[string]T, len(of))
	for name, v := range of {
		out[cmp.Or(names[name], name)] = v
	}
	return out
}

// cloned is maps.Clone with a result that is never nil.
func cloned[T any](of map[string]T) map[string]T { return moved(of, nil) }
