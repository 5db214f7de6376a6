// Package edition2 puts the law of merges (package table/cellmerge) to work on blocks. It finds what a merge
// brings, answers what the law asks about the past, and turns the rows that come out into what an executor
// takes: the transactions in their order, a ruling for each that needs one, and the records of what is open.
//
// Most rows need no law. Where each transaction finds in the target what its author saw, it runs as anywhere
// else, and nothing is read but the target's row, which running it reads anyway (plain.go). The others are
// contested: the law merges them (history.go), their changes are shared out among the transactions
// (rulings.go), and all is tried by the rules of tables and contracts before it counts (trial.go).
//
// A block's producer and its validators both use this package, so everything that it does follows from the
// blocks. It refuses to know names of branches, and to sign or store anything.
package edition2
