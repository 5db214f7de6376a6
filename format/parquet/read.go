package parquet

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/parquet-go/parquet-go"

	"aergo/format"
	"aergo/format/typed"
	"aergo/internal/hint"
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
	if err := checkStatedSize(file); err != nil {
		return err
	}
	r := reader{joiner: j, footer: readFooter(file), expansion: format.Expansion{FileBytes: whole.Size()}}
	if err := r.readSchema(file); err != nil {
		return err
	}
	if err := r.begin(part, file.NumRows()); err != nil {
		return err
	}
	for _, group := range file.RowGroups() {
		if err := r.readGroup(group.Rows()); err != nil {
			return err
		}
	}
	return nil
}

// checkStatedSize refuses a file whose footer shows that it expands to too much. Pages and lists are decoded
// whole, before their values can be counted.
func checkStatedSize(file *parquet.File) error {
	const elementCells = 8 // an element of a list is in memory several times
	stated := format.Expansion{FileBytes: file.Size()}
	for _, group := range file.Metadata().RowGroups {
		for i := range group.Columns {
			chunk := &group.Columns[i].MetaData
			if err := stated.Add(chunk.NumValues+elementCells*max(chunk.NumValues-group.NumRows, 0), chunk.TotalUncompressedSize); err != nil {
				return err
			}
		}
	}
	return nil
}

// reader reads one file.
type reader struct {
	*joiner
	footer      *footer
	columns     []column
	rangeIndex  *indexLevel   // nil unless the rows get a column from the footer
	fromFolders []value.Field // the same in every row
	byName      []int         // column indexes, sorted by name
	hasMaps     bool
	number      int
	expansion   format.Expansion

	nested     []*nestedColumn
	mapEntries map[*parquet.Column]bool
	variants   map[*parquet.Column]bool
	variantErr error // the first in the current row

	// State of the current row.
	values       [][][]byte // by column; empty for an empty or null list or map
	isNull       []bool     // by column: the list or map is null
	fields       []value.Field
	nestedValues [][]parquet.Value // by column; only for nested columns
}

// begin resolves the column names, and prepares r.rows for the file's rows.
func (r *reader) begin(part Part, rows int64) (err error) {
	names := r.nameColumns(rows, part.Name != "")
	if r.fromFolders, err = r.folderFields(part.Folders, names); err != nil {
		return err
	}
	for _, f := range r.fromFolders {
		names = append(names, f.Name)
	}
	if err := r.beginRows(part.Name, r.withIndexFirst(names)); err != nil {
		return err
	}

	var objects []string
	for i := range r.columns {
		c := &r.columns[i]
		switch c.role {
		case single:
			r.declareType(c)
		case elements:
			r.rows.Suggest(c.name, value.TypeList)
		default:
			r.hasMaps = r.hasMaps || c.role != omitted
		}
		if len(c.nodes) > 1 {
			objects = append(objects, c.topName())
		}
		r.byName = append(r.byName, i)
	}
	r.rows.DeclareObjects(slices.Compact(objects))
	if r.rangeIndex != nil {
		r.rows.Suggest(r.rangeIndex.name, value.TypeInteger)
	}
	for _, note := range r.footer.notes {
		r.note(note)
	}

	slices.SortStableFunc(r.byName, func(a, b int) int { return strings.Compare(r.columns[a].name, r.columns[b].name) })
	r.nestedValues = make([][]parquet.Value, len(r.columns))
	r.values, r.isNull = make([][][]byte, len(r.columns)), make([]bool, len(r.columns))
	return nil
}

// nameColumns gives the columns their names in the table, and returns those that every row has.
func (r *reader) nameColumns(rows int64, isPart bool) (names []string) {
	var inFile []string
	var named []*column
	for i := range r.columns {
		if c := &r.columns[i]; c.role == single || c.role == elements {
			inFile, named = append(inFile, c.name), append(named, c)
		}
	}

	for i, name := range typed.Names(inFile, r.opt) {
		if r.isRowNumbers(named[i], name) {
			named[i].role = omitted
			r.note("the index without a name is left out, as the row numbers of pandas")
			continue
		}
		named[i].name, names = name, append(names, name)
	}
	r.rangeIndex = r.rangeToRead(inFile, rows, isPart)
	if r.rangeIndex != nil {
		names = append(names, r.rangeIndex.name)
	}
	return names
}

// declareType reconciles the type of a column of single values with that of the table's column.
func (r *reader) declareType(c *column) {
	r.rows.Suggest(c.name, c.valueType())
	known, isKnown := knownType(c.name, r.opt)
	typ := dateType(c.typ)
	if c.meaning.isDuration() && known.HasExceptions() {
		c.misfit = hint.With(format.NewError(format.ErrRefused, "the file has durations, but the table's column has the type %v", known),
			"convert them in the file, or make the column text: aergo schema TABLE "+hint.Quote(c.name+"=text"))
	}
	if c.meaning.isDuration() || !typ.IsDate() {
		return
	}

	if c.typ.Kind() == parquet.Int96 {
		switch known {
		case value.TypeTimestampZ: // whoever wrote it, INT96 is then in UTC
			c.meaning.kind = instant
		case value.TypeText: // keeps the form of the values that it has
			c.meaning.kind = asStored
		}
	}
	if c.meaning.kind == instant {
		typ = value.TypeTimestampZ
	}
	if typ == value.TypeTimestampZ && known == value.TypeTimestamp {
		c.misfit = hint.With(format.NewError(format.ErrRefused, "the file has instants in UTC, but the table's column has no time zone"),
			"write them without a zone, as Spark's timestamp_ntz; or, if the table's times are in UTC, run aergo sql --dialect postgres "+
				hint.Quote("ALTER TABLE NAME ALTER COLUMN "+c.name+" TYPE timestamptz"))
	}
	r.rows.Declare(c.name, typ)
	c.isDated = known.IsDate() || !isKnown && r.opt.Typed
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
		case c.role == nested, c.role == omitted: // the former follow below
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
		r.insert(f)
	}
	if l := r.rangeIndex; l != nil {
		r.insert(value.Field{Name: l.name, Enc: value.AppendInt(nil, l.start+int64(r.number-1)*l.step)})
	}
	if err := r.sortFields(); err != nil {
		return err
	}
	return cmp.Or(r.rows.Add(r.number, r.fields), r.expansion.Add(int64(len(row)), 0))
}

func (r *reader) add(name string, enc []byte) {
	r.fields = append(r.fields, value.Field{Name: name, Enc: enc})
}

func (r *reader) insert(f value.Field) {
	at, _ := slices.BinarySearchFunc(r.fields, f, compareNames)
	r.fields = slices.Insert(r.fields, at, f)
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
func (r *reader) encodeValue(c *column, v parquet.Value) (_ []byte, err error) {
	switch {
	case v.IsNull():
		return value.AppendNull(nil), nil
	case c.misfit != nil:
		return nil, c.misfit
	case c.meaning.isDuration():
		return value.AppendText(nil, c.durationOf(v)), nil
	case v.Kind() == parquet.Float:
		return r.floats.Value(c.name, float64(v.Float()), 32)
	case v.Kind() == parquet.Double:
		return r.floats.Value(c.name, v.Double(), 64)
	}
	if !c.isGregorian {
		if v, err = r.footer.calendar.gregorian(c.typ, v); err != nil {
			return nil, err
		}
	}
	text, kind, err := plainOf(c.typ, v)
	if err != nil {
		return nil, err
	}
	if kind == value.TypeBytes {
		return value.AppendBytes(nil, v.ByteArray()), r.expansion.Add(0, int64(len(v.ByteArray())))
	}
	if c.isDated || c.meaning.kind == instant {
		text = strings.Replace(text, " ", "T", 1)
	}
	if c.meaning.kind == instant {
		text += "Z"
	}
	enc, err := value.ParsePlain(nil, kind, []byte(text))
	if err != nil {
		return nil, fmt.Errorf("%.40q: %w", text, err)
	}
	return enc, r.expansion.Add(0, int64(len(enc))) // a dictionary may store it once for many rows
}
