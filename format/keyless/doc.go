// Package keyless keeps the identity of rows in files that have no column for a key, as a bank statement with
// two equal lines has none.
//
// Such a table has the key Column, which its files do not show. Whenever a file is read, its rows are matched
// with those that are Known, by what they hold and where they stand, and get their keys. The others get new
// keys, which nobody else makes and which sort as the rows stand in the file.
//
// The package refuses to take a row for another one with which it has less than half of its cells in common:
// that is one row deleted and one added. It knows no repository.
package keyless

// Column is the key of a table whose files have none.
const Column = "aergo_row"

// Is says whether a table with this key is one whose files do not show it.
func Is(key []string) bool { return len(key) == 1 && key[0] == Column }
