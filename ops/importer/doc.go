// Package importer turns files into transactions, for imports and for working files alike.
//
// A file is parsed for its table (settings.go, file.go) and compared with its base, the version that it
// descends from: a working file's copy, or the table at a revision. The resulting edits (edits.go) are merged
// with the table's own changes since that base (compare.go, package change). A file without a base is
// compared with the table directly, so nothing needs merging and the comparison streams (import.go). In both
// cases transactions.go makes the transactions.
//
// The package does not open files or parse their bytes, and returns an error when a file does not fit the
// declared columns.
package importer
