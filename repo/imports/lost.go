package imports

import (
	"bytes"

	"aergo/contract/value"
)

// IsLostIn says whether a value of a column differs from the file's only by what a format cannot hold:
// Parquet has null for an exception, and timestamps in UTC. That is no edit, with a base or without.
func IsLostIn(formatName string, t value.Type, inTable, inFile []byte) bool {
	if formatName != "parquet" || value.Absent(inTable) {
		return false
	}
	if value.Absent(inFile) || value.KindOf(inFile) == value.KindNull {
		return t.IsException(inTable)
	}
	was, _ := value.AsText(inTable)
	is, _ := value.AsText(inFile)
	if t != value.TypeTimestampZ || !bytes.HasSuffix(is, []byte("Z")) {
		return false
	}
	a, _, ok := value.ParseDate(was)
	b, _, also := value.ParseDate(is)
	return ok && also && a.Equal(b)
}
