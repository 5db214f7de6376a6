// Package index finds the rows of a table by columns other than the key.
//
// A schema declares indexes, and has one for each unique or referencing rule. Indexes of words (words.go)
// need no declaration. Entries are derived data: no block holds them, and nothing that writes rows knows
// about them. They are kept in the folder for derived data,
//
//	indexes/ERASURES-DEFINITION/STATE        all entries that the index has in a state
//	indexes/ERASURES-DEFINITION/STATE-BASE   those that have come and gone since the state BASE
//
// where ERASURES is a hash of the repository's erasures, DEFINITION a hash of the table and its typed
// columns, and the others are roots of states. A query uses the files of a state close to its own, plus the
// difference of the two trees, and writes a file for its own state if that pays. So an index is correct at
// every revision, and costs in proportion to what has changed.
//
// Files are written once under a temporary name and then renamed, so processes need no lock. They are not
// synced; all reads are verified by checksums, and a lost, torn or damaged file is rebuilt. file.go
// describes the format.
//
// The entries that package rule keeps in the state cannot be used instead. They are hashes, which support
// neither ranges nor prefixes of several columns; those of references only count rows; and a filtered clone
// lacks them.
//
// The searches of contracts use the same files (contracts.go).
//
// The package does not decide conditions. It finds all rows that may satisfy one, and some that do not.
package index
