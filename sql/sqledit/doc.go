// Package sqledit keeps the changes of a SQL transaction until its commit.
//
// Its caller runs each statement as a [Step], which writes the table operations that aergo put and aergo incr
// use. Only these operations are signed, so verifying a block needs no SQL. If other writers have changed the
// same rows by the time of the commit, the steps run again.
package sqledit
