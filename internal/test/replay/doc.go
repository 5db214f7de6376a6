// Package replay rebuilds the histories of real data sets in a repository, and measures how the product
// handles them. The original commits become signed batches on branches, and the original merges become
// automatic merges.
//
// Everything goes through the API of package repo, as a client's commands would. A commit becomes one batch
// by its author, with one transaction for each row that differs from the first parent, containing only the
// fields that differ. A commit with several children forks branches. A merge brings the second parent's
// branch into the first parent's; any manual changes in the original merge become a separate commit. After
// every commit, each table's row count and digest are computed from the repository's answers and compared
// with the history. Every merge is compared with a three-way merge by cell.
//
// A history is a folder with case.json, commits.jsonl, deltas.jsonl.zst, merges.jsonl and
// final/TABLE.canon.jsonl. A series of transfers is a folder with opening.jsonl.zst, transfers.jsonl.zst,
// blocks.jsonl and final.jsonl.zst. testdata/multicodec/README.md describes the format.
//
// The package keeps no model of the data: it compares only the repository's own answers. It never forces an
// operation, and it stops at the first state that differs from the history.
package replay
