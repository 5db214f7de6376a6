// Package sqledit runs SQL statements that change a repository.
//
// A query finds the rows that a statement changes, with their new values (see packages sqlquery and dialect).
// Its result is converted to the table operations that aergo put and aergo incr use. Only these operations
// are signed, so verifying a block needs no SQL. Each row is a separate transaction, so that a merge decides
// row by row, except that all rows between BEGIN and COMMIT form one transaction. A script is atomic.
package sqledit
