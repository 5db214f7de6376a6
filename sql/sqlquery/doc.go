// Package sqlquery answers SELECT statements in aergo's dialect, in which earlier releases stored views.
//
// SQLite runs the statements in memory, over virtual tables: one for each table of the repository that a
// statement names, and several for its history. Package dialect rewrites the statements so that numbers stay
// exact. A query changes nothing, waits for no lock and gives SQLite no access to files. Its memory is
// bounded, and its context cancels it.
//
// A table is searched by key, or scanned, and a join hashes it. Indexes serve only Postgres' dialect.
//
// A query first runs on optimistic assumptions, such as that integers fit in 64 bits and that columns have no
// exceptions. If an assumption fails, that attempt ends and the query is retried without it, skipping the
// rows that were already returned.
//
// Nothing that is signed depends on this package, so it is free to change with SQLite.
package sqlquery
