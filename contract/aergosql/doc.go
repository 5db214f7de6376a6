// Package aergosql runs contracts: functions in AERGOSQL, a small SQL with variables, conditions and loops. It
// has both editions of the language, in one machine that asks for the edition where they differ. What a
// program answers, what it costs and which rows it looks at are fixed with its edition for ever, since
// everybody who verifies a block runs its calls again. testdata has a corpus of programs with all of that for
// each edition, and docs/aergosql.md the rules.
//
// What makes it the same everywhere:
//
//   - Numbers are exact (package decimal). Values of two kinds are never compared: the call is refused.
//   - Rows come by key, groups by their values, tables are joined in the order written.
//   - There is no clock, no randomness and no network: caller() is in the signed call, and block_time() in
//     the block.
//   - Letters beyond A to Z have neither capitals nor an order of their own.
//
// Foresee runs the same code with rows unknown, and so finds out what a call may touch before it runs.
// Package syntax reads sources, inspect looks for mistakes in them, and include puts them together from
// files.
//
// The package refuses to know transactions, blocks and where rows lie: a Ledger stands for them.
package aergosql
