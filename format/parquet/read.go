package parquet

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/parquet-go/parquet-go"

	"aergo/format"
	"aergo/format/typed"
	"aergo/table/hiddenkey"
	"aergo/table/value"
)

// Format implements format.Format for Parquet files.
type Format struct{}

// Name implements format.Format.
func (Format) Name() string { return "parquet" }

// Suffixes implements format.Format.
func (Format) Suffixes() []string { return []string{".parquet", ".pq"} }

// Begins implements format.Format.
func (Format) Begins(head []byte) bool { return strings.HasPrefix(string(head), "PAR1") }

// batchRows is how many rows are read or written together.
const batchRows = 1024

func damagedError(err any) error {
	return &format.Error{Err: format.NewError(format.ErrFormat, "Parquet file cannot be read: %v", err)}
}

// Read implements format.Format.
func (Format) Read(in io.Reader, opt format.Options) (*format.Table, error) {
	whole, err := format.OpenRandomAccess(in)
	if err != nil {
		return nil, err
	}
	j := newJoiner(opt)
	if err := j.read(whole, Part{}); err != nil {
		return nil, err
	}
	return j.table()
}

// read adds the rows of a file. The part has no name if it is the whole table.
func (j *joiner) read(whole *io.SectionReader, part Part) (err error) {
	defer func() {
		if fault := recover(); fault != nil { // the library panics on some corrupt pages
			err = damagedError(fault)
		}
	}()
	file, err := parquet.OpenFile(whole, whole.Size())
	if err != nil {
		return damagedError(err)
	}
	r := reader{joiner: j}
	if err := r.readSchema(file); err != nil {
		return err
	}
	if err := r.begin(part); err != nil {
		return err
	}
	for _, group := range file.RowGroups() {
		if err := r.readGroup(group.Rows()); err != nil {
			return err
		}
	}
	return nil
}

// reader reads one file.
type reader struct {
	*joiner
	columns     []column
	fromFolders []value.Field // the same in every row
	byName      []int         // column indexes, sorted by name
	hasMaps     bool
	number      int

	nested     []*nestedColumn
	mapEntries map[*parquet.Column]bool

	// State of the current row.
	values       [][][]byte // by column; empty for an empty or null list or map
	isNull       []bool     // by column: the list or map is null
	fields       []value.Field
	nestedValues [][]parquet.Value // by column; only for nested columns
}

// begin resolves the column names, and prepares r.rows for the file's rows.
func (r *reader) begin(part Part) (err error) {
	var names []string
	var named []*column
	for i := range r.columns {
		if c := &r.columns[i]; c.role == single || c.role == elements {
			names, named = append(names, c.name), append(named, c)
		} else {
			r.hasMaps = true
		}
		r.byName = append(r.byName, i)
	}
	names = typed.Names(names, r.opt)
	if r.fromFolders, err = r.folderFields(part.Folders, names); err != nil {
		return err
	}
	for _, f := range r.fromFolders {
		names = append(names, f.Name)
	}
	if err := r.beginRows(part.Name, names); err != nil {
		return err
	}
	for i, c := range named {
		c.name = names[i]
		r.rows.Suggest(c.name, c.valueType())
		if c.role == single && dateType(c.typ).IsDate() {
			r.rows.Declare(c.name, dateType(c.typ))
			known, isKnown := knownType(c.name, r.opt)
			c.isDated = known.IsDate() || !isKnown && r.opt.Typed
			c.isInstant = known == value.TypeTimestampZ && c.typ.Kind() == parquet.Int96
		}
	}
	slices.SortStableFunc(r.byName, func(a, b int) int { return strings.Compare(r.columns[a].name, r.columns[b].name) })
	r.nestedValues = make([][]parquet.Value, len(r.columns))
	r.values, r.isNull = make([][][]byte, len(r.columns)), make([]bool, len(r.columns))
	return nil
}

// beginRows announces a file with the named columns to j.rows, which the first file creates.
func (j *joiner) beginRows(part string, names []string) (err error) {
	if j.rows == nil {
		opt := j.opt
		if part != "" && hiddenkey.Is(opt.Key) && !slices.Contains(names, hiddenkey.Column) { // the rows get their keys later
			opt.Key, opt.Heads = nil, func(byte, []string) bool { return true }
		}
		if j.rows, err = format.NewTypedRows(names, opt); err != nil {
			return err
		}
	}
	if part == "" {
		return nil
	}
	return j.rows.BeginPart(part, names)
}

// knownType returns the type that a column is declared or has been found to have.
func knownType(name string, opt format.Options) (t value.Type, isKnown bool) {
	t, isKnown = opt.Types[name]
	if !isKnown {
		t, isKnown = opt.Found[name]
	}
	return t, isKnown
}

func (r *reader) readGroup(rows parquet.Rows) error {
	defer rows.Close()
	buf := make([]parquet.Row, batchRows)
	for {
		n, err := rows.ReadRows(buf)
		for _, row := range buf[:n] {
			r.number++
			if err := r.addRow(row); err != nil {
				return err
			}
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return damagedError(err)
		}
	}
}

// addRow adds a row, whose values come column by column.
func (r *reader) addRow(row parquet.Row) error {
	for at := range r.values {
		r.values[at] = r.values[at][:0]
		r.nestedValues[at] = r.nestedValues[at][:0]
	}
	for _, v := range row {
		at := v.Column()
		c := &r.columns[at]
		if c.role == nested {
			r.nestedValues[at] = append(r.nestedValues[at], v)
			continue
		}
		r.isNull[at] = v.DefinitionLevel() < c.entry-1
		if v.DefinitionLevel() < c.entry {
			continue
		}
		enc, err := r.encodeValue(c, v)
		if err != nil {
			return &format.Error{Line: r.number, Column: at + 1, Name: c.name, Err: err}
		}
		r.values[at] = append(r.values[at], enc)
	}

	r.fields = r.fields[:0]
	var keys [][]byte // keys of the current map, whose value columns come next
	for _, at := range r.byName {
		switch c, values := &r.columns[at], r.values[at]; {
		case c.role == nested:
		case c.role == single:
			r.add(c.name, values[0])
		case c.role == mapValue:
			for i, enc := range values {
				r.add(value.JoinPath(slices.Concat(c.path, []string{string(value.AppendPlain(nil, keys[i]))}, c.below)...), enc)
			}
		case c.role == elements && r.isNull[at]:
			r.add(c.name, value.AppendNull(nil))
		case c.role == elements:
			r.add(c.name, value.AppendList(nil, values...))
		default:
			keys = values
			if len(keys) == 0 && !r.isNull[at] {
				r.add(c.name, value.AppendEmptyRecord(nil))
			}
		}
	}
	for _, n := range r.nested {
		fields, err := r.assemble(n)
		if err != nil {
			return err
		}
		r.fields = append(r.fields, fields...)
	}
	for _, f := range r.fromFolders {
		at, _ := slices.BinarySearchFunc(r.fields, f, compareNames)
		r.fields = slices.Insert(r.fields, at, f)
	}
	if err := r.sortFields(); err != nil {
		return err
	}
	return r.rows.Add(r.number, r.fields)
}

func (r *reader) add(name string, enc []byte) {
	r.fields = append(r.fields, value.Field{Name: name, Enc: enc})
}

func compareNames(a, b value.Field) int { return strings.Compare(a.Name, b.Name) }

// sortFields sorts the row's fields by name, and refuses duplicate names. It does nothing if the file has no
// maps, since only map entries can be out of order.
func (r *reader) sortFields() error {
	if !r.hasMaps {
		return nil
	}
	slices.SortFunc(r.fields, compareNames)
	for i := 1; i < len(r.fields); i++ {
		if name := r.fields[i].Name; name == r.fields[i-1].Name {
			return &format.Error{Line: r.number, Name: name, Err: format.NewError(format.ErrType, "this name appears twice in a map")}
		}
	}
	return nil
}

// encodeValue converts a Parquet value of column c to an encoded value.
func (r *reader) encodeValue(c *column, v parquet.Value) ([]byte, error) {
	switch {
	case v.IsNull():
		return value.AppendNull(nil), nil
	case v.Kind() == parquet.Float:
		return r.floats.Value(c.name, float64(v.Float()), 32)
	case v.Kind() == parquet.Double:
		return r.floats.Value(c.name, v.Double(), 64)
	}
	text, kind, err := plainOf(c.typ, v)
	if err != nil {
		return nil, err
	}
	if kind == value.TypeBytes {
		return value.AppendBytes(nil, v.ByteArray()), nil
	}
	if c.isDated {
		text = strings.Replace(text, " ", "T", 1)
	}
	if c.isInstant {
		text += "Z"
	}
	enc, err := value.ParsePlain(nil, kind, []byte(text))
	if err != nil {
		return nil, fmt.Errorf("%.40q: %w", text, err)
	}
	return enc, nil
}
