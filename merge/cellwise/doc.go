// Package cellwise computes the merges and replays of editions 2 and later, which merge rows cell by cell.
// docs/spec/merge-rules.md specifies the rules.
//
// Package table/cellmerge merges single rows and knows nothing of blocks. This package finds the transactions
// that a merge brings, answers cellmerge's questions about history, and converts the merged rows into the
// input of a branch.Executor. That input consists of the transactions in order, the records of unresolved
// (open) conflicts, and a ruling for each transaction that cannot simply run as written. A ruling prescribes
// the transaction's effects, or excludes it. The type planner describes the steps, with an example.
//
// A block's producer and its validators both run this code, so its results may depend only on the blocks, and
// must never change for a released edition: a new behaviour needs a field of editions.Rules. The package
// signs and stores nothing.
package cellwise
