// Package saved defines the rows that hold working files as their authors saved them.
//
// Each row is one version of a file, under the key (first path, clock, random text). Whoever writes a
// version then deletes those that their file had, and the clock is one more than theirs. No row is ever
// changed, so branches merge without a conflict, and then have one version of each side.
//
// A version repeats the values of its tables, but decides none of them: a reader patches it where it differs.
// Package worktree writes and reads versions, and ops/erase empties those that hold an erased value.
package saved

import (
	"fmt"
	"strings"

	"aergo/repo/object"
)

// Table holds the versions of workbooks with several tables. Its name begins the results of TableOf.
const Table = "aergo-saved"

// TableOf returns the table that holds the versions of a file with the given tables. Each table has one of
// its own, so that a filtered clone gets no other table's values.
func TableOf(tables ...string) string {
	if len(tables) != 1 {
		return Table
	}
	return Table + "-" + object.Sum([]byte(tables[0])).String()[:hashDigits]
}

const hashDigits = 16

// IsTable reports whether a table holds versions.
func IsTable(name string) bool {
	return name == Table || len(name) == len(Table)+1+hashDigits && strings.HasPrefix(name, Table+"-")
}

// The fields of a version.
const (
	PathField   = "path"   // the file's name at the time
	TablesField = "tables" // the list of its tables
	BaseField   = "base"   // the head of the branch at the time, in hexadecimal
	ViewField   = "view"   // how to read the file, as JSON
)

// PartBytes is the length of each part of a file but the last. It is below the limit of a value.
const PartBytes = 48 << 20

// PartField returns the field that holds part i of the file.
func PartField(i int) string { return fmt.Sprint("part", i) }

// IsContent reports whether a field may hold values of the file's tables.
func IsContent(field string) bool {
	return field != PathField && field != TablesField && field != BaseField
}
