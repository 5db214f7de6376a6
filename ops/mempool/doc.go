// Package mempool holds signed batches until they are included in a block. It answers each submission with a
// receipt that predicts its verdicts, builds blocks from accepted batches, and reports the outcome of a
// submission. In a network it also holds the batches that other nodes have accepted.
//
// It never signs on behalf of an author, and verifies all batches that other nodes send.
package mempool
