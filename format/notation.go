package format

import (
	"bytes"
	"cmp"
	"math"

	"aergo/format/locale"
	"aergo/format/spelling"
	"aergo/table/value"
)

// Notation describes how a column writes numbers, booleans or dates, regardless of how many decimals the
// stored values have.
type Notation struct {
	// Kind is the kind of column in which the notation was found (see KindOf). The notation does not apply if
	// the column's kind has changed since.
	Kind string `json:"kind"`
	locale.Style
	Decimals int `json:"decimals,omitempty"` // minimum number of decimals to write

	keepsDecimals bool // write as many as each number has
}

// maxDecimals bounds the decimals to which numbers are padded.
const maxDecimals = 16

// KindOf returns the value of Notation.Kind for a column of type t: "number", "text", or the name of a date
// or bool type.
func KindOf(t value.Type) string {
	switch {
	case t.IsNumber():
		return "number"
	case t.IsDate(), t == value.TypeBool:
		return t.String()
	}
	return "text"
}

// Append appends a value of a column of type t.
func (n *Notation) Append(dst []byte, t value.Type, enc []byte) []byte {
	if !value.IsNumber(enc) || n.keepsDecimals {
		return appendFormatted(dst, &n.Style, t, enc)
	}
	from := len(dst)
	dst = value.AppendPlain(dst, enc)
	point := bytes.IndexByte(dst[from:], '.')
	if point < 0 {
		point, dst = len(dst)-from, append(dst, '.')
	}
	dst = bytes.TrimRight(dst, "0")
	for len(dst)-from-point-1 < min(n.Decimals, maxDecimals) {
		dst = append(dst, '0')
	}
	dst = bytes.TrimSuffix(dst, []byte("."))
	if n.Style == (locale.Style{}) {
		return dst
	}
	return n.Style.Append(dst[:from], bytes.Clone(dst[from:]))
}

// Notations returns the ways in which the file may write the values of column c, the likeliest first.
func (t *Table) Notations(c Column) []Notation {
	first := Notation{Kind: KindOf(c.Type), Style: t.dialect.Notations[c.Name], Decimals: c.Digits}
	all := []Notation{first}
	for n := 0; n <= maxDecimals && c.Type.IsNumber(); n++ {
		first.Decimals = n
		all = append(all, first)
	}
	return all
}

// DefaultNotation returns the notation of a column for which none is stored.
func (t *Table) DefaultNotation(c Column, names spelling.Names, to spelling.Target) Notation {
	n := t.Notations(c)[0]
	n.Decimals, n.keepsDecimals = cmp.Or(names.Decimals[names.Fields[c.Name]], n.Decimals), to.KeepsDecimals
	return n
}

// NeverFits exceeds any real number of cells. When the cells that do not match a style of writing values are
// counted, NeverFits is the count for a style that was inferred for another kind of column.
const NeverFits = math.MaxInt

// EachRow calls fn for each selected row with its values, in the order of Columns. The values are valid until
// fn returns.
func (t *Table) EachRow(rows spelling.RowSet, fn func(row int, values [][]byte) error) error {
	r, err := t.newRowReader()
	if err != nil {
		return err
	}
	for row := range t.Len() {
		if !rows.Has(row) {
			continue
		}
		values, err := r.read(row)
		if err != nil {
			return err
		}
		if err := fn(row, values); err != nil {
			return err
		}
	}
	return nil
}

// rowReader reads the values of a table's rows in any order.
type rowReader struct {
	rowEncoder
	values *Values
	count  int
}

func (t *Table) newRowReader() (*rowReader, error) {
	values, err := NewValues(t.Columns())
	return &rowReader{rowEncoder: rowEncoder{t: t}, values: values}, err
}

// read returns a row's values, which are valid until the next call.
func (r *rowReader) read(row int) ([][]byte, error) {
	r.t.rows.ReleaseBehind(r.count)
	r.count++
	tuple, fields, err := r.encode(r.t.rows.Starts[row])
	if err != nil {
		return nil, err
	}
	return r.values.Of(tuple, fields)
}

// Sample returns the values of the first spelling.SampleRows rows, from which a file's style is inferred.
func (t *Table) Sample() (rows [][][]byte, err error) {
	first := make(spelling.RowSet, t.Len())
	for i := range min(spelling.SampleRows, len(first)) {
		first[i] = true
	}
	err = t.EachRow(first, func(_ int, values [][]byte) error {
		row := make([][]byte, len(values))
		for i := range values {
			row[i] = bytes.Clone(values[i])
		}
		rows = append(rows, row)
		return nil
	})
	return rows, err
}

// IsEmpty reports whether an encoded value is written as an empty cell: it is absent, null or an empty text.
func IsEmpty(enc []byte) bool {
	text, isText := value.AsText(enc)
	return isText && len(text) == 0 || value.Absent(enc) || value.KindOf(enc) == value.KindNull
}
