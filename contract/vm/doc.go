// Package vm is the runtime for all transactions of a block: table operations, which package table runs,
// and calls of contracts. It enforces the rules of tables for both.
//
// A contract is a row of the table ContractTable, so that it is signed, merged and upgraded like all data. A
// call is a transaction of its own, which names the function by its digest: it runs the code that its author
// has seen, or is excluded. It runs again wherever it is merged to, on the rows that are there.
//
// A transaction declares what it touches before it runs, from the contracts, schemas and rules in the state
// before its block. Those rows are its premises. A call whose rows depend on what it reads declares whole
// tables instead, and a declaration is void if an earlier transaction of the block may have changed one of
// its premises. The executor runs both kinds one at a time, unless it finds the rows of the calls by running
// them and publishes those as access lists.
//
// The package refuses to know blocks, branches and merges.
package vm
