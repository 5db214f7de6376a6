// Package remote exchanges history with other repositories: it implements clone, fetch, pull and both sides
// of push. It also submits batches.
//
// No data from another repository is trusted. A [Receiver] checks the hash and signature of each object,
// [Admit] validates the new blocks, and only then do refs move, in one atomic change. The exception is a
// large clone, which may defer executing the blocks; see [CloneRequest].
//
// The package opens no connections itself. It gets an [exchange.Remote] from the Dial and OpenPath functions
// in [plumbing.Options].
package remote
