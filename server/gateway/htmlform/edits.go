package htmlform

import (
	"errors"
	"fmt"
	"net/url"
	"strings"

	"aergo/internal/hint"
	"aergo/table"
	"aergo/table/value"
)

// ErrChanged is wrapped if a field's value has changed since its form was rendered.
var ErrChanged = hint.With(errors.New("has been changed since the page was opened"),
	"reload the page to see the new value, and make your change again")

// PostedText returns the text of a form's field, with the browser's CRLF turned into LF.
func PostedText(text string) string { return strings.ReplaceAll(text, "\r\n", "\n") }

// Edits returns the fields that the user changed in a row's form. For each "field", the form has the text
// that the page showed ("was") and the text that the user submitted ("value").
//
// For the counters among the changed fields, saw holds the values that the page showed. A counter is allowed
// to have changed in the table since the page was rendered. If any other edited field has changed in the
// table, the error wraps ErrChanged.
func Edits(f url.Values, schema *table.Schema, row []byte) (fields, saw []value.Field, err error) {
	for i, field := range f["field"] {
		was, text := PostedText(f["was"][i]), PostedText(f["value"][i])
		if text == was {
			continue
		}
		current, _ := table.Lookup(row, field)
		next, err := ParseInput(schema, field, current, text)
		if err != nil {
			return nil, nil, fmt.Errorf("field %.100q: %w", field, err)
		}
		column, _ := schema.Column(field)
		shown, _ := ParseInput(schema, field, current, was) // nil if the text does not fit the column
		if _, counts := table.Difference(column, shown, current, next); counts {
			saw = append(saw, value.Field{Name: field, Enc: shown})
		} else if Text(current) != was {
			return nil, nil, fmt.Errorf("field %.100q %w", field, ErrChanged)
		}
		fields = append(fields, value.Field{Name: field, Enc: next})
	}
	return fields, saw, nil
}
