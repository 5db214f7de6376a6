// Package index finds the rows of a table by their values in other columns than those of the key.
//
// A schema declares indexes, and has one for each rule that is unique or refers to another table; those of words
// (words.go) need no declaration. Their entries are derived: no block has them, and nothing that writes rows knows of them.
// They lie in the folder for derived data,
//
//	indexes/ERASURES-DEFINITION/STATE        all entries that the index has in a state
//	indexes/ERASURES-DEFINITION/STATE-BASE   those that have come and gone since the state BASE
//
// where ERASURES is a hash of the repository's erasures, DEFINITION one of the table and the columns with their types, and
// the others are roots of states. A query takes the files of a state that is near to its own, and the difference of the
// two trees. It writes a file for its own if that pays. So an index is right for every revision, and costs what has changed.
//
// Files are written once, under another name, and renamed: processes need no lock. They are not synced, and all that is
// read is compared with a checksum. A file that is lost, torn or damaged is made anew. file.go has their format.
//
// What package rule keeps in the state does not serve. Its entries are hashes, which find neither a range nor the first of
// several columns, those of references only count rows, and a clone of some tables lacks them.
//
// The package refuses to be the judge of a condition. It finds all rows that may fulfil one, and some that do not.
package index
