// Package cellwise computes the merges and replays of editions 2 and later, which merge rows cell by cell.
// docs/spec/merge-rules.md specifies the rules.
//
// Package table/cellmerge merges single rows and knows nothing of blocks. This package finds the transactions
// that a merge brings, answers cellmerge's questions about history, and converts the merged rows into the
// input of a branch.Executor: the transactions in order, a ruling for each that needs one, and the records of
// open conflicts. The type planner describes the steps, with an example.
//
// A block's producer and its validators both run this code, so its results may depend only on the blocks, and
// must never change for a released edition: a new behaviour needs a field of editions.Rules. The package
// signs and stores nothing.
package cellwise
