// Package sqlite reads and writes tables of SQLite databases.
//
// Values keep their types. A floating-point number is read as the shortest decimal that stands for it; a
// number that SQLite would round is refused. Dates are texts: in ISO 8601, or as a column that is there
// writes them. Exceptions are texts too, and null where a strict table takes none.
//
// A database that is there belongs to another program, and is changed in one transaction of SQLite's. The new
// rows go into a temporary table first, and only those that differ from what is there are written. Triggers
// and the actions of foreign keys do not run, since they would change other tables.
//
// The package refuses to read or write views and virtual tables, and to leave rows that refer to none.
// Read sees the bytes of one file: Snapshot is for a database with a log beside it.
package sqlite
