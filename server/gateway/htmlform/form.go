// Package htmlform converts values to the text of HTML form fields, and back. Input that would change the
// type of a column is an error.
package htmlform

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"aergo/internal/hint"
	"aergo/table"
	"aergo/table/value"
)

// Field is a field in a form.
type Field struct {
	Name, Text string
	Lines      bool // it has several
	Counts     bool // an edit adds its difference
}

// maxInputBytes bounds a value that is edited in a form.
const maxInputBytes = 64 << 10

// Input returns a field as a form has it, and false for what cannot be typed.
func Input(name string, enc []byte) (Field, bool) {
	text := Text(enc)
	if isEmpty(enc) {
		return Field{Name: name}, true
	}
	again, err := parseLike(enc, text)
	if err != nil || !bytes.Equal(again, enc) || len(text) > maxInputBytes || strings.ContainsAny(text, "\r\x00") {
		return Field{}, false
	}
	return Field{Name: name, Text: text, Lines: strings.Contains(text, "\n")}, true
}

func isEmpty(enc []byte) bool {
	kind := value.KindOf(enc)
	return len(enc) == 0 || kind == value.KindNull || kind == value.KindAbsent
}

// Text is what a form shows of a value: nothing for null, and for a field that the row does not have.
func Text(enc []byte) string {
	if isEmpty(enc) {
		return ""
	}
	return string(value.AppendPlain(nil, enc))
}

// ParseInput returns the value of a text that was typed into a column of a table. A value that does not fit
// is refused, since it would change the column's type for all rows. An empty text is null, unless the column
// holds texts.
func ParseInput(schema *table.Schema, column string, before []byte, text string) ([]byte, error) {
	t := value.TypeAny
	if schema != nil {
		for i := range schema.Columns {
			if schema.Columns[i].Name == column {
				t = schema.Columns[i].Type
			}
		}
	}
	switch {
	case text == "" && (t != value.TypeAny && t != value.TypeText || t == value.TypeAny && value.KindOf(before) != value.KindText):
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

// parseLike returns the value of a text that was typed in place of another: a text stays one, whatever it
// looks like.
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

// ColumnOrder returns the order of a table's columns by their names. The numbers are negative, so that
// unknown fields sort last.
func ColumnOrder(schema *table.Schema) map[string]int {
	place := map[string]int{}
	for i := range schema.Columns {
		place[schema.Columns[i].Name] = i - len(schema.Columns)
	}
	return place
}

// RowFields returns the fields of a row's form in the order of the columns, with those that the row does not
// have yet.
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
	place := ColumnOrder(schema)
	slices.SortStableFunc(inputs, func(a, b Field) int { return place[a.Name] - place[b.Name] })
	return inputs
}
