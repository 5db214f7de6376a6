package imports

import (
	"fmt"
	"slices"
	"strings"

	"aergo/contract/table"
	"aergo/contract/table/format"
	"aergo/contract/table/format/notation"
	"aergo/contract/value"
	"aergo/repo/edit"
)

// Options says how a file is read for a table of an edition, by an import and as a working file alike.
// Columns that somebody has stated have their types, the others what is in them, beginning with the types
// that they have had so far. stated is nil for a table without a schema.
func (req *Request) Options(stated *table.Schema, edition uint64) (opt format.Options, err error) {
	opt = format.Options{
		Key: req.Key, Null: req.Null, Trim: req.Trim, Types: map[string]value.Type{}, Found: map[string]value.Type{},
		Encoding: req.Encoding, HeaderRow: req.HeaderRow, LastRow: req.LastRow, Sheet: req.Sheet, Typed: edition >= table.TypesEdition,
	}
	var ok bool
	if opt.DateOrder, ok = notation.ParseOrder(req.Dates); !ok {
		return opt, format.Because(format.ErrDateOrder, "%q is no order of day and month", req.Dates)
	}
	if opt.Delimiter, err = format.Character("delimiter", req.Delimiter, ""); err == nil {
		opt.Decimal, err = format.Character("decimal mark", req.Decimal, ".,")
	}
	if err != nil {
		return opt, err
	}
	if stated != nil {
		opt.AnyCase = true
		for _, c := range stated.Columns {
			// A cell of CSV does not tell by itself that it is a list or bytes.
			told := req.Format == "json" || c.Type != value.TypeList && c.Type != value.TypeBytes && c.Type != value.TypeAny
			if c.Found && told {
				opt.Found[c.Name] = c.Type
			} else if !c.Open {
				opt.Types[c.Name] = c.Type
			}
		}
		if len(req.Key) == 0 {
			opt.Key = stated.Key
		} else if len(stated.Key) > 0 && !slices.Equal(stated.Key, req.Key) {
			return opt, fmt.Errorf("table %s: %w: its key is %s", req.Table, edit.ErrColumns, strings.Join(stated.Key, ", "))
		}
	}
	for name, t := range req.Types {
		before, ok := opt.Types[name]
		if found, is := opt.Found[name]; is && found.Join(t) != t {
			before, ok = found, true
		}
		if ok && before != t {
			return opt, &ColumnTypeError{Table: req.Table, Column: name, Has: before, Asked: t}
		}
		opt.Types[name] = t
	}
	return opt, nil
}

// ColumnTypeError says that an import asks for another type than a column has. It matches edit.ErrColumns.
type ColumnTypeError struct {
	Table, Column string
	Has, Asked    value.Type
}

func (e *ColumnTypeError) Error() string {
	return fmt.Sprintf("table %s: %v: column %q is of type %s", e.Table, edit.ErrColumns, e.Column, e.Has)
}

// Is makes errors.Is(err, edit.ErrColumns) true.
func (e *ColumnTypeError) Is(target error) bool { return target == edit.ErrColumns }

// mergeSchema returns the schema that the table has after the import, and the columns that have outgrown their
// types.
func mergeSchema(req *Request, edition uint64, stated *table.Schema, columns []format.Column) (*table.Schema, []edit.Grown, error) {
	schema, next := &table.Schema{Key: req.Key}, stated.Next()
	if stated != nil {
		schema.Columns, schema.Dropped, schema.Rules = slices.Clone(stated.Columns), stated.Dropped, stated.Rules
		if len(stated.Key) > 0 {
			schema.Key = stated.Key
		}
	}
	var unknown []string
	var grown []edit.Grown
	for _, c := range columns {
		_, byHand := req.Types[c.Name]
		if c.Position < 0 { // a key that the file does not show
			c.Position, byHand = len(columns)-1, true
		}
		at := slices.IndexFunc(schema.Columns, func(k table.Column) bool { return k.Name == c.Name })
		if at >= 0 {
			column := &schema.Columns[at]
			if column.Found && column.Type != c.Type {
				grown = append(grown, edit.Grown{Table: req.Table, Column: c.Name, From: column.Type, To: c.Type})
			}
			if column.Found || column.Open {
				column.Type, column.Found, column.Open = c.Type, !byHand, false
				column.Counter = column.Counter && column.CanCount()
			}
			continue
		}
		if !stated.IsOpen() {
			unknown = append(unknown, c.Name)
		}
		column := NewColumn(stated, edition, c)
		column.Found = column.Found && !byHand
		if stated != nil {
			column.Position = next
			next++
		}
		schema.Columns = append(schema.Columns, column)
	}
	if len(unknown) > 0 && !req.AddColumns {
		return nil, nil, &UnknownColumnsError{Table: req.Table, Columns: unknown}
	}
	return schema, grown, nil
}

// NewColumn returns a column of a file as a table of an edition gets it, at the place that it has in the
// file.
func NewColumn(stated *table.Schema, edition uint64, c format.Column) table.Column {
	column := table.Column{Name: c.Name, Type: c.Type, Position: uint64(c.Position)}
	if edition > 0 {
		column.ID, column.Found, column.Digits = stated.NewID(c.Name), true, uint64(c.Digits)
	}
	return column
}
