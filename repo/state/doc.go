// Package state implements an ordered map from keys to values as a Merkle tree of small nodes in a
// content-addressed store. It holds the rows and the verdicts of a branch.
//
// The tree is history-independent: the same content has the same root hash, whichever edits produced it. Node
// boundaries are derived from the content (see boundary.go), so two versions share the nodes of their common
// key ranges. Updates and diffs therefore cost in proportion to the change, not to the size of the tree.
// FORMAT.md specifies the encoding and the boundaries well enough for a second implementation.
//
// A [Tree] is an immutable snapshot: a root hash and a [NodeReader]. [Tree.Update] returns the next snapshot,
// [Diff] compares two, and [Tree.Prove] extracts a [Proof]. Keys and values are opaque byte strings, bounded
// by [MaxKeyBytes] and [MaxValueBytes]; package key encodes typed keys. Returned values point into immutable
// nodes: they stay valid and must not be modified.
//
// Nodes that are not canonical, or that contradict their parents, are rejected with [ErrCorrupt]. Verifying
// hashes is left to the NodeReader. The package neither tracks versions nor deletes nodes.
package state
