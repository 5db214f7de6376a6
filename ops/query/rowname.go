package query

import (
	"strings"

	"aergo/table/value"
)

// RowName returns the name by which people know a row: the text in its field "name", or else in "title". It
// returns "" if the row has neither, or if that text is its key.
func RowName(fields []value.Field, key string) string {
	for _, wanted := range [...]string{"name", "title"} {
		for _, f := range fields {
			text, ok := value.AsText(f.Enc)
			switch {
			case !ok || len(text) == 0 || !strings.EqualFold(f.Name, wanted):
			case string(text) == key:
				return ""
			default:
				return string(text)
			}
		}
	}
	return ""
}
