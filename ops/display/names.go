package display

import (
	"strings"

	"aergo/ops/query"
	"aergo/table/keytext"
	"aergo/table/value"
)

// DifferenceName returns the display name of a row that differs between two revisions. get reads a row of the
// later revision.
func DifferenceName(d query.Difference, get func(key string) (query.Row, error)) string {
	return query.RowName(FieldsOf(d, get), keytext.Format(d.Key))
}

// FieldsOf returns all fields of the row that d describes: its current values, or its last values if it was
// removed.
func FieldsOf(d query.Difference, get func(key string) (query.Row, error)) (fields []value.Field) {
	if d.Kind == query.Changed {
		row, _ := get(keytext.Format(d.Key)) // on error, use only the difference's fields
		fields = row.Fields
	}
	for _, f := range d.Fields {
		switch {
		case d.Kind == query.Added:
			fields = append(fields, value.Field{Name: f.Name, Enc: f.New})
		case isBlank(f.New):
			fields = append(fields, value.Field{Name: f.Name, Enc: f.Old})
		}
	}
	return fields
}

// IsInternal reports whether aergo maintains a table for its own use, such as aergo-files or aergo.contracts.
func IsInternal(table string) bool {
	for _, prefix := range [...]string{"aergo.", "aergo-", "aergo_"} {
		if strings.HasPrefix(table, prefix) {
			return true
		}
	}
	return false
}
