// Package edit implements the operations that change local branches.
//
// [Apply], [ChangeSchema] and [RunScript] check transactions against the current rows and make them pending.
// [Commit] signs the pending transactions and adds a block. [Merge] and [Revert] add blocks directly. The
// package also manages branches and tags, and calls contracts. Each operation is one atomic
// [plumbing.Change].
//
// Importing files is in package importer, resolving conflicts in package resolve, exchanging blocks with
// other repositories in package remote, and accepting submissions in package mempool.
package edit
