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

// ErrChanged is wrapped when a field no longer holds what its form has shown.
var ErrChanged = hint.With(errors.New("has been changed since the page was opened"),
	"reload the page to see the new value, and make your change again")

// PostedText returns the text of a form's field, with the browser's CRLF turned into LF.
func PostedText(text string) string { return strings.ReplaceAll(text, "\r\n", "\n") }

// Edits returns the fields that were changed in the form of a row, and what the page showed in the counters
// among them. Those may have changed since; for others the error wraps ErrChanged. The form has a "was" and a
// "value" for each "field".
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
		shown, _ := ParseInput(schema, field, current, was) // nil for an exception, which does not count
		if _, counts := table.Difference(column, shown, current, next); counts {
			saw = append(saw, value.Field{Name: field, Enc: shown})
		} else if Text(current) != was {
			return nil, nil, fmt.Errorf("field %.100q %w", field, ErrChanged)
		}
		fields = append(fields, value.Field{Name: field, Enc: next})
	}
	return fields, saw, nil
}
