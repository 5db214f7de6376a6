// Package sqledit runs SQL statements that change a repository.
//
// A query finds the rows that a statement changes, with their new values (see packages sqlquery and dialect).
// Its result becomes table operations like those of aergo put and aergo incr. Only these operations are
// signed, so verifying a block needs no SQL. Each row is a transaction of its own, so that a merge decides
// row by row; between BEGIN and COMMIT all rows are one. A script is atomic.
package sqledit
