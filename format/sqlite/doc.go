// Package sqlite reads and writes tables in SQLite databases.
//
// Values keep their types. A floating-point number is read as the shortest decimal that represents it;
// writing a number that SQLite would round is an error. Dates are texts, in ISO 8601 or in the layout of an
// existing column. Exceptions are texts too, or null where a strict table allows no text.
//
// An existing database may be in use by another program, so it is changed in one SQLite transaction. The new
// rows go into a temporary table first, and only the differences are written. Triggers and foreign key
// actions do not run, since they would change other tables.
//
// Views and virtual tables are not supported, and an update fails if it would leave new dangling references.
// Read sees only the main file; use Snapshot for a database with a write-ahead log.
package sqlite
