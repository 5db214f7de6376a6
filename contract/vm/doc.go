// Package vm executes the transactions of a block: table operations, which it passes to package table, and
// contract calls. It enforces the rules of tables for both.
//
// A contract is a row of the table ContractTable, so it is signed, merged and upgraded like any other data. A
// call is a transaction that names its function by digest: it either runs the code that its author saw, or is
// excluded. When a call is merged into another branch, it runs again on that branch's rows.
//
// A transaction declares the rows that it will access before it runs. The declaration is derived from the
// contracts, schemas and rules in the state before the block, and so depends on those rows. It is void if an
// earlier transaction of the block may have changed one of them. A call whose accesses depend on the data
// that it reads declares whole tables instead. The executor runs transactions of both kinds one at a time,
// unless it discovers the calls' rows by running them and publishes the result as access lists.
//
// The package executes one transaction at a time against a view; other packages build blocks and merge
// branches.
package vm
