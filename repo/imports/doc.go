// Package imports is the one way from a file to transactions, for an import and for a working file alike.
//
// A file is read for its table (reading.go, file.go). Its differences from its base are a list of changes (package
// change). The base is the version that the file descends from: a working file's copy, or the table at a revision.
// These edits (edits.go) are merged with what the table has changed since that base (compare.go). Without a base
// the table itself is the base: then there is nothing to merge, and the comparison streams (import.go). Either way
// transactions.go makes the transactions, of columns and of rows.
//
// The package refuses to parse files, which package formats does, to open them, and to guess where a file
// does not fit the columns that somebody has stated.
package imports
