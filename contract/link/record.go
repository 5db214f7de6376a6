package link

import (
	"math"
	"strings"

	"aergo/contract/builtin"
	"aergo/contract/lang"
	"aergo/repo/object"
)

// What the functions of the contract pay, in steps.
const (
	StepsRow       = 60   // to write a row
	StepsSignature = 1000 // to check a signature
	bytesPerStep   = 16   // of a proof
)

// Record is the values of a row, key included, by the names of their columns. What it lacks is NULL.
type Record map[string]lang.Value

// Number returns a column that holds a count, 0 if it holds none.
func (r Record) Number(column string) uint64 { return asCount(r[column]) }

// Hash returns a column that holds a hash in hexadecimal digits, zero if it holds none.
func (r Record) Hash(column string) object.Hash { return hashOf(r[column]) }

// Values returns some columns, in their order.
func (r Record) Values(columns []string) []lang.Value {
	values := make([]lang.Value, len(columns))
	for i, c := range columns {
		values[i] = r[c]
	}
	return values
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

// Text returns a text as a column holds it: NULL if it is empty.
func Text(s string) lang.Value {
	if s == "" {
		return lang.Value{}
	}
	return lang.OfText(s)
}

// Number returns a count as a column holds it.
func Number(n uint64) lang.Value { return lang.OfInt(int64(min(n, math.MaxInt64))) }

// Hex returns a hash as a column holds it: NULL if it is zero.
func Hex(h object.Hash) lang.Value {
	if h.IsZero() {
		return lang.Value{}
	}
	return lang.OfText(h.String())
}

// Columns returns columns or parameters, each written as its name, a space and its type.
func Columns(all ...string) (columns []lang.Column) {
	for _, c := range all {
		name, typ, _ := strings.Cut(c, " ")
		columns = append(columns, lang.Column{Name: name, Type: typ})
	}
	return columns
}

// Read returns the row of a key, nil if there is none, or no such table.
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

// ReadAll returns the rows whose keys begin with some values, in the order of their keys.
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

// Write puts a row into a table of the contract, in place of the one of its key, and pays for it. It has a
// value for each column, in their order.
func Write(c *builtin.Call, table string, values ...lang.Value) error {
	t, err := c.Open(table)
	if err != nil {
		return err
	}

	key := make([]lang.Value, len(t.Key))
	for i, column := range t.Key {
		key[i] = values[t.ColumnIndex(column)]
	}
	if err := Delete(c, table, key...); err != nil {
		return err
	}
	return c.Insert(t, columnNames(t), values)
}

func columnNames(t *lang.Table) (all []string) {
	for _, c := range t.Columns {
		all = append(all, c.Name)
	}
	return all
}

// Delete deletes the row of a key from a table of the contract, if it is there, and pays for it.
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

// DeleteAll deletes the rows whose keys begin with some values from a table of the contract, and pays for
// that.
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
