package link

import (
	"math"
	"strings"

	"aergo/contract/builtin"
	"aergo/contract/lang"
	"aergo/internal/lists"
	"aergo/repo/object"
)

// Costs of the contract's functions, in steps.
const (
	StepsRow       = 60   // writing a row
	StepsSignature = 1000 // verifying a signature
	bytesPerStep   = 16   // bytes of a proof
)

// Record maps the column names of a row, including its key, to their values. A missing column is NULL.
type Record map[string]lang.Value

// Number returns a column's value as a non-negative integer, or 0 if it is not one.
func (r Record) Number(column string) uint64 { return asCount(r[column]) }

// Hash parses a column's value as a hexadecimal hash. It returns the zero hash on failure.
func (r Record) Hash(column string) object.Hash { return hashOf(r[column]) }

// Values returns the values of the given columns, in that order.
func (r Record) Values(columns []string) []lang.Value {
	return lists.Map(columns, func(c string) lang.Value { return r[c] })
}

func asCount(v lang.Value) uint64 {
	if n, ok := v.Number().Int64(); ok && n > 0 {
		return uint64(n)
	}
	return 0
}

func hashOf(v lang.Value) object.Hash {
	if h, err := object.ParseHash(v.Text()); err == nil {
		return h
	}
	return object.Hash{}
}

// Text converts s to a column value. The empty string becomes NULL.
func Text(s string) lang.Value {
	if s == "" {
		return lang.Value{}
	}
	return lang.OfText(s)
}

// Number converts n to a column value, capped at math.MaxInt64.
func Number(n uint64) lang.Value { return lang.OfInt(int64(min(n, math.MaxInt64))) }

// Hex converts h to a column value in hexadecimal. The zero hash becomes NULL.
func Hex(h object.Hash) lang.Value {
	if h.IsZero() {
		return lang.Value{}
	}
	return lang.OfText(h.String())
}

// Columns parses declarations of columns or parameters, each of the form "name type".
func Columns(all ...string) (columns []lang.Column) {
	for _, c := range all {
		name, typ, _ := strings.Cut(c, " ")
		columns = append(columns, lang.Column{Name: name, Type: typ})
	}
	return columns
}

// Read returns the row with the given key, or nil if the row or the table does not exist.
func Read(in lang.Tables, table string, key ...lang.Value) (Record, error) {
	t, err := in.Table(table)
	if err != nil || t == nil {
		return nil, err
	}
	row, err := in.Row(t, key)
	if err != nil || row == nil {
		return nil, err
	}
	return recordOf(t, row)
}

// ReadAll returns the rows whose keys have the prefix key, in key order.
func ReadAll(in lang.Tables, table string, key ...lang.Value) (all []Record, err error) {
	t, err := in.Table(table)
	if err != nil || t == nil {
		return nil, err
	}

	err = in.Rows(t, lang.Search{Key: key}, func(row lang.Row) (bool, error) {
		r, err := recordOf(t, row)
		all = append(all, r)
		return true, err
	})
	return all, err
}

func recordOf(t *lang.Table, row lang.Row) (r Record, err error) {
	r = make(Record, len(t.Columns))
	for i, c := range t.Columns {
		if r[c.Name], err = row.Value(i); err != nil {
			return nil, err
		}
	}
	return r, nil
}

// Write inserts or replaces a row in a table of the contract, and charges for it. values has a value for each
// column, in column order.
func Write(c *builtin.Call, table string, values ...lang.Value) error {
	t, err := c.Open(table)
	if err != nil {
		return err
	}

	key := lists.Map(t.Key, func(column string) lang.Value { return values[t.ColumnIndex(column)] })
	if err := Delete(c, table, key...); err != nil {
		return err
	}
	return c.Insert(t, t.ColumnNames(), values)
}

// Delete deletes the row with the given key, if it exists, from a table of the contract, and charges for it.
func Delete(c *builtin.Call, table string, key ...lang.Value) error {
	t, err := c.Open(table)
	if err != nil {
		return err
	}
	if err := c.Pay(StepsRow); err != nil {
		return err
	}

	row, err := c.Row(t, key)
	if err != nil || row == nil {
		return err
	}
	return c.Delete(t, row)
}

// DeleteAll deletes the rows whose keys have the prefix key from a table of the contract, and charges for
// each.
func DeleteAll(c *builtin.Call, table string, key ...lang.Value) error {
	t, err := c.Open(table)
	if err != nil {
		return err
	}

	var rows []lang.Row
	err = c.Rows(t, lang.Search{Key: key}, func(row lang.Row) (bool, error) {
		rows = append(rows, row)
		return true, c.Pay(StepsRow)
	})
	if err != nil {
		return err
	}
	for _, row := range rows {
		if err := c.Delete(t, row); err != nil {
			return err
		}
	}
	return nil
}
