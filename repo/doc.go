// Package repo is the Go API of a repository, with one method for each operation.
//
// Commands, Go programs and remote requests all use it. If a call returns no error, its change is durable; if
// it returns an error, it has changed nothing. Package local opens a repository as the command line does. The
// packages below aergo/ops implement the methods:
//
//	maintenance  verify, fsck, gc
//	remote       clone, fetch, pull, push, proofs
//	admin        the Directory, and founding a network
//	mempool      submissions, receipts and their blocks
//	resolve      deciding the conflicts that merges leave open
//	rewrite      amend, reset, restore, stash
//	edit         making transactions and blocks
//	explain      why a transaction is excluded
//	query        rows, history, differences
//	finality     the blocks that a network has finalized
//	walk         reachability and validation of blocks
//	plumbing     folder, lock, settings, atomic changes, revisions
//	exchange     the interface between repositories
//
// The package does not use the terminal, arguments or environment variables, and reaches other machines only
// through a Remote.
package repo
