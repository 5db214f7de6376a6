package query

import (
	"aergo/table/derived"
	"aergo/table/saved"
)

// LayoutTable holds, for each working file, the order of its rows and the way in which its values are
// formatted. The key of each row begins with the table that the file shows.
const LayoutTable = "aergo-layout"

// IsHidden reports whether a table holds internal bookkeeping. The API's Diff and Tables omit such a table
// unless the caller names it.
func IsHidden(tableName string) bool {
	return tableName == LayoutTable || tableName == derived.Table || saved.IsTable(tableName)
}
