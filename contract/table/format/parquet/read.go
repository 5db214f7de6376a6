package parquet

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/parquet-go/parquet-go"

	"aergo/contract/table/format"
	"aergo/contract/value"
)

// Format is that of Parquet files.
type Format struct{}

// Name implements format.Format.
func (Format) Name() string { return "parquet" }

// Suffixes implements format.Format.
func (Format) Suffixes() []string { return []string{".parquet", ".pq"} }

// Begins implements format.Format.
func (Format) Begins(head []byte) bool { return strings.HasPrefix(string(head), "PAR1") }

// rowsAtOnce is how many rows are read or written together.
const rowsAtOnce = 1024

func damaged(err any) error {
	return &format.Error{Err: format.Because(format.ErrFormat, "file of Parquet cannot be read: %v", err)}
}

// Read implements format.Format.
func (Format) Read(in io.Reader, opt format.Options) (t *format.Table, err error) {
	defer func() {
		if fault := recover(); fault != nil { // the library does so where a page is not what the file says
			t, err = nil, damaged(fault)
		}
	}()
	whole, err := format.Whole(in)
	if err != nil {
		return nil, err
	}
	file, err := parquet.OpenFile(whole, whole.Size())
	if err != nil {
		return nil, damaged(err)
	}
	columns, err := columnsOf(file.Schema())
	if err != nil {
		return nil, err
	}
	names := make([]string, len(columns))
	for i, c := range columns {
		names[i] = c.name
	}
	rows, err := format.NewTypedRows(names, opt)
	if err != nil {
		return nil, err
	}
	r := reader{columns: columns, rows: rows, opt: opt, byName: make([]int, len(columns))}
	for i := range columns {
		r.byName[i] = i
	}
	slices.SortFunc(r.byName, func(a, b int) int { return strings.Compare(names[a], names[b]) })
	for _, group := range file.RowGroups() {
		if err := r.group(group.Rows()); err != nil {
			return nil, err
		}
	}
	return rows.Table()
}

// column is a leaf of the schema.
type column struct {
	name     string
	typ      parquet.Type
	repeated bool
	defined  int // the definition level of a value
}

func columnsOf(schema *parquet.Schema) ([]column, error) {
	var columns []column
	for _, path := range schema.Columns() {
		leaf, _ := schema.Lookup(path...)
		named := path
		if leaf.MaxRepetitionLevel > 0 { // list.element and its like are no part of the name
			named = slices.DeleteFunc(slices.Clone(path), func(s string) bool {
				return s == "list" || s == "element" || s == "item" || s == "array" || s == "bag" || s == "array_element"
			})
		}
		if len(named) == 0 {
			named = path
		}
		if leaf.MaxRepetitionLevel > 1 {
			return nil, &format.Error{Name: strings.Join(path, "."), Err: format.Because(format.ErrType, "column has lists in lists")}
		}
		name := value.JoinPath(named...)
		if len(named) == 1 {
			name = named[0] // a path that a name says is one
		}
		columns = append(columns, column{name, leaf.Node.Type(), leaf.MaxRepetitionLevel > 0, leaf.MaxDefinitionLevel})
	}
	return columns, nil
}

type reader struct {
	columns []column
	rows    *format.TypedRows
	opt     format.Options
	byName  []int // the columns in the order of their names
	number  int
	fields  []value.Field
	lists   [][][]byte
}

func (r *reader) group(rows parquet.Rows) error {
	defer rows.Close()
	buf := make([]parquet.Row, rowsAtOnce)
	for {
		n, err := rows.ReadRows(buf)
		for _, row := range buf[:n] {
			r.number++
			if err := r.row(row); err != nil {
				return err
			}
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return damaged(err)
		}
	}
}

// row adds a row, whose values come column by column.
func (r *reader) row(row parquet.Row) error {
	encoded := make([][]byte, len(r.columns))
	r.lists = make([][][]byte, len(r.columns))
	for _, v := range row {
		at := v.Column()
		c := r.columns[at]
		enc := value.AppendNull(nil)
		if !v.IsNull() {
			var err error
			if enc, err = r.value(c, v); err != nil {
				return &format.Error{Line: r.number, Column: at + 1, Name: c.name, Err: err}
			}
		}
		switch {
		case !c.repeated:
			encoded[at] = enc
		case v.IsNull() && v.DefinitionLevel() < c.defined-1:
			// a list without elements, or none at all
		default:
			r.lists[at] = append(r.lists[at], enc)
		}
	}
	r.fields = r.fields[:0]
	for _, at := range r.byName {
		if r.columns[at].repeated {
			encoded[at] = value.AppendList(nil, r.lists[at]...)
		}
		r.fields = append(r.fields, value.Field{Name: r.columns[at].name, Enc: encoded[at]})
	}
	return r.rows.Add(r.number, r.fields)
}

// value returns an encoded value.
func (r *reader) value(c column, v parquet.Value) ([]byte, error) {
	text, kind, err := plainOf(c.typ, v)
	if err != nil {
		return nil, err
	}
	if kind == value.TypeBytes {
		return value.AppendBytes(nil, v.ByteArray()), nil
	}
	if kind == value.TypeDecimal && (text == "NaN" || strings.HasSuffix(text, "Inf")) {
		if r.opt.Null != nil && *r.opt.Null == text {
			return value.AppendNull(nil), nil
		}
		return nil, format.Because(format.ErrType, "%s is no number; if it says that there is none, state %s as the null word", text, text)
	}
	enc, err := value.ParsePlain(nil, kind, []byte(text))
	if err != nil {
		return nil, fmt.Errorf("%.40q: %w", text, err)
	}
	return enc, nil
}
