package worktree

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"aergo/contract/table"
	"aergo/contract/table/format"
	"aergo/contract/table/formats"
	"aergo/contract/table/keyless"
	"aergo/contract/value"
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
	// Dates are how columns write dates, and codes that have lost the zeros in front: see layouts and codes.
	Dates map[string]string `json:"dates,omitempty"`
	// Below is how many lines stand below the table, which LastRow says of a file as it is now.
	Below int `json:"below,omitempty"`

	known  *keyless.Known // the rows of the copy, if the file shows no key
	isPart bool           // the file may lack rows that are to stay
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

// options says how a file is read. Columns have the types of the schema, which may be nil; those that were
// found in the data give way to what the file holds.
func (r Reading) options(key []string, schema *table.Schema) format.Options {
	empty := "" // an empty cell is nothing, whatever the column holds
	opt := format.Options{
		Key: key, Null: &empty, Types: map[string]value.Type{}, Found: map[string]value.Type{}, Digits: r.digits(key),
		Encoding: r.Encoding, HeaderRow: r.HeaderRow, LastRow: r.LastRow, Sheet: r.Sheet,
	}
	for i := 0; schema != nil && i < len(schema.Columns); i++ {
		// A cell does not tell by itself that it is a list or bytes.
		if c := &schema.Columns[i]; c.Found && c.Type != value.TypeList && c.Type != value.TypeBytes && c.Type != value.TypeAny {
			opt.Found[c.Name] = c.Type
		} else {
			opt.Types[c.Name] = c.Type
		}
	}
	if r.Delimiter != "" {
		opt.Delimiter = r.Delimiter[0]
	}
	if r.Decimal != "" {
		opt.Decimal = r.Decimal[0]
	}
	return opt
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

	c = content{data: data, reading: r, opt: opt}
	switch {
	case keyless.Is(opt.Key) || opt.Heads != nil:
		if c.rows, c.opt, err = keyless.Read(r.Format, data, opt); err == nil {
			err = keyless.Identify(c.rows, r.known, keyless.Extent(!r.isPart))
		}
	case r.Format == linesName && isBlank(data): // of a table without rows
		c.rows, err = format.ReadJSON(bytes.NewReader(data), opt)
	default:
		c.rows, err = formats.Read(r.Format, bytes.NewReader(data), opt)
	}
	if err == nil {
		err = c.rows.Sort()
	}
	return c, err
}

func isBlank(data []byte) bool { return len(bytes.TrimSpace(data)) == 0 }

// read reads a version of a working file for its table, whose columns may have other names by now.
func (w *written) read(data []byte, schema *table.Schema) (content, error) {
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
		c.Name = cmp.Or(old, now)
		if at := slices.Index(schema.Key, now); at >= 0 {
			then.Key[at] = c.Name
		}
		names[c.Name], then.Columns = now, append(then.Columns, c)
	}

	opt := w.Reading.options(then.Key, then)
	if w.adjust != nil {
		w.adjust(&opt)
	}
	c, err := w.Reading.readBy(data, opt)
	if err != nil {
		return c, err
	}
	c.names = map[string]string{}
	for _, k := range c.rows.Columns() {
		if now, known := names[k.Name]; !k.Key && (!known || now != "") {
			c.names[k.Name] = cmp.Or(now, k.Name)
		}
	}
	return c, nil
}

// readOwn is read for what aergo has written or taken in. Its columns may have had other types then, even
// those that somebody has stated.
func (w *written) readOwn(data []byte, schema *table.Schema) (content, error) {
	c, err := w.read(data, schema)
	if !errors.Is(err, format.ErrType) && !errors.Is(err, value.ErrSyntax) {
		return c, err
	}
	schema = schema.Copy()
	for i := range schema.Columns {
		schema.Columns[i].Found = true
	}
	return w.read(data, schema)
}

// again reads other bytes of the same file, with these options.
func (c content) again(data []byte, opt format.Options) (content, error) {
	out, err := c.reading.readBy(data, opt)
	out.names = c.names
	return out, err
}

// has says whether the file has a column.
func (c content) has(name string) bool {
	return slices.ContainsFunc(c.rows.Columns(), func(k format.Column) bool { return k.Name == name })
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
	now.Reading.Dates = map[string]string{}
	for name, layout := range c.reading.Dates {
		now.Reading.Dates[cmp.Or(shape.Names[name], name)] = layout
	}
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

// cloned is maps.Clone with a result that is never nil.
func cloned(names map[string]string) map[string]string {
	out := make(map[string]string, len(names))
	maps.Copy(out, names)
	return out
}
