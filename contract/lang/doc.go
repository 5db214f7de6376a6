// Package lang defines the interfaces between a ledger and the languages that contracts are written in. A
// Language compiles a source to a Program. A Program describes its functions and tables in an Interface, and
// runs its functions against a Ledger, through which it reads and writes rows, calls contracts of any
// language, and rolls back its changes.
//
// To add a language, implement Language and register it in package languages. A contract keeps its state in
// ordinary tables, so SQL, diffs, proofs and merges work for a new language without changes.
//
// Values and their ordering are frozen, because blocks depend on them.
//
// The package depends on no particular language, and knows nothing of transactions, blocks or storage.
package lang
