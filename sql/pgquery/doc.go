// Package pgquery runs queries, INSERT, UPDATE and DELETE by the rules of Postgres.
//
// Compile walks a tree of package pgparse once. It resolves each name, gives each expression its type (see
// package pgtype), and turns it into a closure. Each table in FROM has a frame, which holds its current row,
// and the closures read the frames. So running a join means setting frames in nested loops, and a correlated
// subquery needs no parameters.
//
// Rows stream from the tables to the caller. Only sorting, grouping, windows and hash joins keep rows, and
// they charge them to the statement's memory budget.
//
// The package stores nothing: a Store supplies the tables and takes the changes. A feature of Postgres that
// it lacks is an error with SQLSTATE 0A000.
package pgquery
