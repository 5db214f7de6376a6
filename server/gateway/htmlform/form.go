// Package htmlform converts values to the text of HTML form fields, and back. Input that would change the
// type of a column is an error.
package htmlform

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"aergo/internal/hint"
	"aergo/ops/display"
	"aergo/table"
	"aergo/table/value"
)

// Field is a field in a form.
type Field struct {
	Name, Text string
	Lines      bool // Text has several lines
	Counts     bool // the field is a counter, so an edit is applied as a difference
}

// maxInputBytes bounds a value that is edited in a form.
const maxInputBytes = 64 << 10

// Input returns the form field for an encoded value. It returns false if the value is too long for a form, or
// would not survive the round trip through text.
func Input(name string, enc []byte) (Field, bool) {
	text := Text(enc)
	if display.IsBlank(enc) {
		return Field{Name: name}, true
	}
	again, err := parseLike(enc, text)
	if err != nil || !bytes.Equal(again, enc) || len(text) > maxInputBytes || strings.ContainsAny(text, "\r\x00") {
		return Field{}, false
	}
	return Field{Name: name, Text: text, Lines: strings.Contains(text, "\n")}, true
}

// Text returns the text that a form shows for a value. It is empty for a null or absent value.
func Text(enc []byte) string {
	if display.IsBlank(enc) {
		return ""
	}
	return string(value.AppendPlain(nil, enc))
}

// ParseInput parses the text that was entered for a column; before is the field's previous value. A value
// that does not fit the column's type is refused, since it would change the type for all rows. An empty text
// is null.
func ParseInput(schema *table.Schema, column string, before []byte, text string) ([]byte, error) {
	declared, _ := schema.Column(column) // a missing one has the type any
	t := declared.Type
	switch {
	case text == "":
		return value.AppendNull(nil), nil
	case t == value.TypeAny:
		return parseLike(before, text)
	}
	enc, err := value.ParsePlain(nil, t, []byte(text))
	if err != nil {
		return nil, hint.With(fmt.Errorf("%.100q does not fit the column, which is of type %s", text, t), "enter a value of that type")
	}
	return enc, value.CheckGiven(enc)
}

// parseLike parses text that replaces the value before. If before is a string, so is the result, even if it
// looks like a number.
func parseLike(before []byte, text string) ([]byte, error) {
	t := value.TypeAny
	if value.KindOf(before) == value.KindText {
		t = value.TypeText
	}
	enc, err := value.ParsePlain(nil, t, []byte(text))
	if err == nil {
		err = value.CheckGiven(enc)
	}
	return enc, err
}

// ColumnOrder maps each column name to its sort position. The positions are negative, so that unknown fields
// sort last.
func ColumnOrder(schema *table.Schema) map[string]int {
	positions := map[string]int{}
	for i := range schema.Columns {
		positions[schema.Columns[i].Name] = i - len(schema.Columns)
	}
	return positions
}

// RowFields completes the fields of a row's form: it adds an empty field for each non-key column that the row
// lacks, marks the counters, and sorts the fields in column order.
func RowFields(inputs []Field, schema *table.Schema, row []value.Field) []Field {
	for i := range schema.Columns {
		name := schema.Columns[i].Name
		if !slices.Contains(schema.Key, name) && !slices.ContainsFunc(row, func(f value.Field) bool { return f.Name == name }) {
			inputs = append(inputs, Field{Name: name})
		}
	}
	for i := range inputs {
		column, _ := schema.Column(inputs[i].Name)
		at := slices.IndexFunc(row, func(f value.Field) bool { return f.Name == column.Name })
		inputs[i].Counts = column.Counter && at >= 0 && value.IsNumber(row[at].Enc)
	}
	positions := ColumnOrder(schema)
	slices.SortStableFunc(inputs, func(a, b Field) int { return positions[a.Name] - positions[b.Name] })
	return inputs
}
