package query

import "aergo/table/derived"

// LayoutTable holds the order of rows and the spelling of working files. The key of each row begins with the
// table that the file shows.
const LayoutTable = "aergo-layout"

// IsHidden reports whether the rows of a table mean nothing to people. The API's Diff and Tables leave such a
// table out unless it is named.
func IsHidden(tableName string) bool { return tableName == LayoutTable || tableName == derived.Table }
