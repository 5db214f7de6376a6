// Package merge brings what one branch decided to another, and accounts for all of it.
//
// An automatic merge dissolves the source's blocks into transactions and replays those on
// the target, in the order of the source's chain, that the target has not decided. Each
// keeps its author's signature. Before they run, both sides are compared cell by cell with
// what they have in common (branch.Merger, see Mergers): that says which cells are in dispute,
// and the transactions say what is done about it. What is left out the block names, with the
// reason: applied + excluded is always what the source had. Cherry-picks, and the replay or
// dropping of what was excluded before, name their transactions, and each stands on its own.
//
//   - A cell is a field of a row, or whether the row is there.
//   - The common state of a cell is what it was in the newest block that both sides take into
//     account. A merge that left the cell in dispute does not count until somebody decides.
//   - A dispute is open until a person has edited the cell, or has said which side is right.
//     Decisions travel with the branch, and so do open disputes.
//   - A ruling says which cells of a transaction arrive, and which the target keeps.
//
// A target moves forward to a source that goes on from it only if the source decides nothing
// otherwise, and has no dispute open that the target has not. What the source applied and the
// target excludes is named in the account.
//
// Blocks of edition 0 merge by what the author of each transaction saw. There the transactions
// that touch one row more than once are settled against each other first (contract.Settlement),
// so that a change which its own branch took back neither conflicts with nor undoes what the
// target did.
//
// The package refuses to know names of branches, remotes or permissions of commands
// (package repo); what a transaction means (package contract); and to move a ref: it
// returns blocks.
package merge
