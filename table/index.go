package table

import (
	"bytes"
	"slices"
	"strings"

	"aergo/table/value"
)

// The field "index." + NAME of a schema row declares an index, and lists the IDs of its columns. Declarations
// are thus cloned with the table and merged individually. Blocks store no index entries; readers build them.
const indexPrefix = "index."

// MaxIndexColumns bounds the columns of an index.
const MaxIndexColumns = 32

// Index is the declaration of an index.
type Index struct {
	Name    string
	Columns []string // the IDs of the indexed columns
}

// Field returns the field of the schema row that declares the index.
func (x Index) Field() value.Field {
	return value.Field{Name: indexPrefix + x.Name, Enc: value.AppendTexts(nil, x.Columns)}
}

// IsSound reports whether a schema can declare the index: its name is valid, and it has from one to
// MaxIndexColumns distinct columns.
func (x Index) IsSound() bool {
	for i, id := range x.Columns {
		if value.CheckName(id) != nil || slices.Contains(x.Columns[:i], id) {
			return false
		}
	}
	return x.Name != "" && value.CheckName(indexPrefix+x.Name) == nil && len(x.Columns) > 0 && len(x.Columns) <= MaxIndexColumns
}

// parseIndex decodes a field of a schema row, and reports whether it is a valid index declaration.
func parseIndex(field string, v []byte) (Index, bool) {
	name, ok := strings.CutPrefix(field, indexPrefix)
	if !ok {
		return Index{}, false
	}

	x := Index{Name: name}
	for e := range value.Elements(v) {
		id, _ := value.AsText(e)
		x.Columns = append(x.Columns, string(id))
		if len(x.Columns) > MaxIndexColumns {
			return Index{}, false
		}
	}
	return x, x.IsSound() && bytes.Equal(x.Field().Enc, v)
}

// IsIndexField reports whether a field of a schema row is named like an index declaration.
func IsIndexField(field string) bool { return strings.HasPrefix(field, indexPrefix) }
