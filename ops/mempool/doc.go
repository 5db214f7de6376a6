// Package mempool accepts signed batches before a block holds them. It answers each with a receipt that says
// how the batch will run, makes blocks of accepted batches, and tells authors what became of theirs. In a
// network it also holds the batches that other nodes have accepted.
//
// It signs nothing in the name of authors, and verifies whatever other nodes send.
package mempool
