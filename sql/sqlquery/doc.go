// Package sqlquery answers SELECT statements about a repository at any revision.
//
// SQLite runs them in memory, over virtual tables: one for each table of the repository that a statement
// names, and some for its history. Package dialect rewrites the statements so that numbers stay exact. A
// query changes nothing, waits for no lock and gives SQLite no access to files. Its memory is bounded, and
// its context cancels it.
//
// Nothing that is signed depends on this package, so it is free to change with SQLite.
package sqlquery
