// Package branch executes, signs and validates blocks, and holds the pending transactions of a branch.
//
// A branch is a chain of blocks from a root block to a head. A block lists signed transactions, each with a
// verdict (applied, excluded or dropped), and its header has the roots of two Merkle trees. The state maps
// keys to rows. The verdict tree maps every batch that the branch has seen to the verdicts of its
// transactions, so that a transaction counts once and a merge can find the missing transactions by comparing
// two trees.
//
// The main types are:
//
//   - Ledger, which bundles a repository's store, runtime and Directory (its identities and permissions).
//     Ledger.Commit and Ledger.Seal make blocks, and Ledger.Validate checks a block by executing it again.
//   - Executor, which runs the transactions of one block on all cores. Executor.run describes how, and
//     plain.go describes its short path for plain rows.
//   - Overlay and Rehearsal, which run transactions one by one in memory, with the same results.
//   - PendingBatch, which holds transactions that are not signed yet.
//
// A Runtime defines the effects of a transaction, and a Merger compares the two sides of a merge. The package
// does not know branch names or remotes, moves no refs, and leaves agreement between delegates to package
// consensus.
package branch
