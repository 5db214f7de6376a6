// Package edit adds transactions and blocks to local branches.
//
// [Apply], [ChangeSchema] and [RunScript] check transactions against the current rows and make them pending.
// [Commit] signs the pending transactions and adds a block. The package also calls contracts. Each
// operation is one atomic [plumbing.Change].
//
// Importing files is in package importer, merging in package merging, resolving conflicts in package
// resolve, reverting in package rewrite, and accepting submissions in package mempool.
package edit
