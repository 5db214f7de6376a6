package table

import (
	"bytes"
	"slices"
	"strings"

	"aergo/repo/editions"
	"aergo/table/value"
)

// A field "index." + NAME of a schema row declares an index; its value lists the IDs of its columns. So
// indexes come with a clone, and merge one by one. Blocks store no entries: readers build them.
const schemaIndexMark = "index."

// IndexEdition is the first edition whose schemas declare indexes.
const IndexEdition = editions.Edition2

// MaxIndexColumns bounds the columns of an index.
const MaxIndexColumns = 32

// Index is the declaration of an index.
type Index struct {
	Name    string
	Columns []string // by their IDs
}

// Field returns the field of the schema row that declares the index.
func (x Index) Field() value.Field {
	var columns [][]byte
	for _, id := range x.Columns {
		columns = append(columns, value.AppendText(nil, id))
	}
	return value.Field{Name: schemaIndexMark + x.Name, Enc: value.AppendList(nil, columns...)}
}

// IsSound says whether a schema can declare the index: it has a name that a field can have, and from one to
// MaxIndexColumns columns, none twice.
func (x Index) IsSound() bool {
	for i, id := range x.Columns {
		if value.CheckName(id) != nil || slices.Contains(x.Columns[:i], id) {
			return false
		}
	}
	return x.Name != "" && value.CheckName(schemaIndexMark+x.Name) == nil && len(x.Columns) > 0 && len(x.Columns) <= MaxIndexColumns
}

// parseIndex reads a field of a schema row, and says whether it declares an index.
func parseIndex(field string, v []byte) (Index, bool) {
	name, ok := strings.CutPrefix(field, schemaIndexMark)
	if !ok {
		return Index{}, false
	}

	x := Index{Name: name}
	for e := range value.Elements(v) {
		id, _ := value.AsText(e)
		if x.Columns = append(x.Columns, string(id)); len(x.Columns) > MaxIndexColumns {
			return Index{}, false
		}
	}
	return x, x.IsSound() && bytes.Equal(x.Field().Enc, v)
}

// IsIndexField says whether a field of a schema row is one that declares an index.
func IsIndexField(field string) bool { return strings.HasPrefix(field, schemaIndexMark) }
