// Package aergosql compiles contracts written in AERGOSQL, a small SQL with variables, conditions and loops,
// to bytecode, and runs them. docs/reference/aergosql.md defines the language, and docs/spec/bytecode.md the
// machine.
//
// The behaviour is frozen for each edition of the language: everyone who verifies a block runs its calls
// again, so a program's result, its cost and the rows that it reads must never change. testdata records all
// three for a corpus of programs, and internal/test/interpreter is the oracle for random ones. The bytecode
// is in no block, and may change.
//
// Execution is deterministic for these reasons:
//
//   - Numbers are exact (package decimal). Comparing values of different kinds refuses the call.
//   - Rows are read in key order, groups are sorted by their values, and tables are joined in the order
//     written.
//   - There is no clock, randomness or network. caller() comes from the signed call, and block_time() from
//     the block.
//   - Only the letters A to Z have a case, and text is not sorted by the rules of any locale.
//
// Program.Predict runs the same code with unknown rows, to find the rows that a call may touch before
// it runs. Package syntax parses sources, inspect finds likely mistakes in them, and include assembles them
// from files.
//
// The package reaches rows only through lang.Ledger, and knows nothing of transactions, blocks or storage.
package aergosql
