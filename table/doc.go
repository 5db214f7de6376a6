// Package table executes row operations (put, insert, replace, del, incr, append, remove and define) on
// tables whose rows have named fields. It also defines schemas, which are stored as rows themselves.
//
// An operation carries preconditions: hashes of the values that its author saw. That lets the same
// transaction run later on another branch, where it either still applies or is excluded as a conflict. A
// transaction passes through the package in three steps:
//
//  1. An Author turns each Spec into an Op with preconditions, and encodes them (author.go).
//  2. Declare lists the state that the operations access, so that they can be scheduled (declare.go).
//  3. A Runner checks the preconditions and computes the effects (run.go, step.go).
//
// Runtime offers steps 2 and 3 to the block executor. Package operation defines the encoding, and package
// cellmerge merges concurrent edits.
//
// Some rules may surprise:
//
//   - An append or remove takes one element per field, and treats the list as a set. It has no precondition,
//     so it applies even if the element is already there. Removing from a missing field leaves it missing.
//   - Null is a value, and adding a number to it yields the number. Edition 0 excludes that as a type error.
//   - A schema without columns allows any fields, and so does a schema whose columns have all been removed.
//     Unsetting a field needs no column. A row may not have a field named like a key column.
//   - Changing a schema never checks or converts existing values. Schema.Show converts them for display.
//   - From edition 2 on, a column of numbers, bools or dates whose type was inferred accepts any text. A text
//     that does not fit the type is called an exception. The schema does not list the exceptions.
//   - From edition 3 on, dropping a column or a table only marks it (parts.go). A forced operation, and a
//     merge, may write values that fit no column.
//   - A schema constrains only types; declare.go explains why.
//   - An encoded row has at most MaxRowBytes. Operations declare by how much they may grow a row (see
//     execution.Access), so that the limit is enforced without reading the row.
//
// The package knows nothing of signatures, branches or storage. Execution reads only the view that it is
// given, and never the clock or the environment.
package table
