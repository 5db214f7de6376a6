package query

import (
	"aergo/ops/fulltext"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/keytext"
	"aergo/table/value"
)

// GrepCells returns a function that calls found for each cell of a row in which the finder finds its text. A
// match in the key is reported as a field without a name.
func GrepCells(finder *fulltext.Finder, found func(tableName, key string, field value.Field) error) func(Row) error {
	var plain []byte
	return func(row Row) error {
		components, err := rowkey.Decode(row.Tuple)
		if err != nil {
			return err
		}
		key := keytext.Format(components)
		plain = append(plain[:0], key...)
		if finder.In(plain) {
			if err := found(row.Table, key, value.Field{}); err != nil {
				return err
			}
		}

		for _, field := range table.FieldList(row.Data) {
			if value.KindOf(field.Enc) == value.KindNull { // an empty cell must not match the word "null"
				continue
			}
			plain = value.AppendPlain(plain[:0], field.Enc)
			if finder.In(plain) {
				if err := found(row.Table, key, field); err != nil {
					return err
				}
			}
		}
		return nil
	}
}
