// Package aergo is version control for shared ledgers. This package has no code; it is the map of the module.
// Programs start with aergo/repo/local, which opens a repository as the command line does.
//
// Each top-level folder is a layer, and imports only the layers below it:
//
//	cmd         reads arguments and prints to a terminal
//	server      serves people and other programs: HTTP, pages, Postgres, Ethereum's RPC, sign-in, mail
//	bridge      fetches from, and carries to, other ledgers and databases
//	worktree    reads and writes the user's files beside the repository, and imports from git
//	repo/local  opens a repository, through a daemon if one serves it
//	net         speaks aergo's own protocols with other instances
//	repo        the Go API; repo/shape, repo/diagram and repo/gather present it
//	sql         parses and answers SQL
//	ops         operations on one open repository: commit, merge, push, verify
//	format      converts files to rows and back
//	merge       chooses the transactions that a merge brings, and their outcome
//	contract    runs contracts and checks rules
//	branch      executes, signs and validates blocks
//	consensus   decides who may do what, and which block is final
//	table       values, rows, schemas, and how two edits of a cell combine
//	dtt         schedules transactions by the rows that they touch
//	repo/...    storage: objects, packs, the Merkle tree, refs, keys, the operation log
//	internal    helpers that know nothing of ledgers
//
// docs/architecture.md explains the design, and internal/lint enforces the layers.
package aergo
