package display

import (
	"slices"
	"strings"

	"aergo/ops/query"
	"aergo/table"
	"aergo/table/keytext"
	"aergo/table/value"
)

// DifferenceName returns the display name of a row that differs between two revisions. get reads a row of the
// later revision.
func DifferenceName(d query.Difference, get func(key string) (query.Row, error)) string {
	return query.RowName(FieldsOf(d, get), keytext.Format(d.Key))
}

// TitleColumn returns the column whose texts name the table's rows for people: the column "name" or "title",
// or else the first column of texts. It returns "" if there is none.
func (t *Table) TitleColumn() (title string) {
	if t.Schema == nil {
		return ""
	}
	for _, wanted := range [...]string{"name", "title"} {
		if i := slices.IndexFunc(t.Schema.Columns, func(c table.Column) bool { return strings.EqualFold(c.Name, wanted) }); i >= 0 {
			return t.Schema.Columns[i].Name
		}
	}
	for _, c := range t.Schema.Columns {
		if c.Type == value.TypeText && !slices.Contains(t.Schema.Key, c.Name) && (title == "" || t.CompareColumns(c.Name, title) < 0) {
			title = c.Name
		}
	}
	return title
}

// maxNameBytes is the length of the longest text in an arbitrary column that can name a row.
const maxNameBytes = 80

// RowName is like query.RowName. A row whose key is a number or a code is also named by its TitleColumn.
func (t *Table) RowName(fields []value.Field, key string) string {
	name, title := query.RowName(fields, key), t.TitleColumn()
	i := slices.IndexFunc(fields, func(f value.Field) bool { return f.Name == title })
	if name != "" || i < 0 || !strings.ContainsAny(key, "0123456789") {
		return name
	}
	text, _ := value.AsText(fields[i].Enc)
	if len(text) > maxNameBytes || string(text) == key {
		return ""
	}
	return string(text)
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
