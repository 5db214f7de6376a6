// Package merge brings what one branch decided to another, and accounts for all of it.
//
// An automatic merge dissolves the source's blocks into transactions and replays those on
// the target, in the order of the source's chain, that the target has not decided. Each
// keeps its author's signature. The block names what it leaves out, with the reason: applied +
// excluded is always what the source had. Cherry-picks, and the replay or dropping of what was
// excluded before, name their transactions.
//
// The branch.Merger of the block's edition (see Mergers) says what each transaction does there, and
// validators ask the same one: package edition2 follows the law of package table/cellmerge, and package edition1
// is frozen. A target is fast-forwarded to a source that descends from it only if a merge would show nothing
// else.
//
// Editions are closed, so a result that their rules get wrong is refused before it is sealed: see
// SchemaConflict.
//
// Blocks of edition 0 merge by what the author of each transaction saw. There the transactions
// that touch one row more than once are settled against each other first (execution.Settlement),
// so that a change which its own branch took back neither conflicts with nor undoes what the
// target did.
//
// The package refuses to know names of branches, remotes or permissions of commands
// (package repo); what a transaction means (package execution); and to move a ref: it
// returns blocks.
package merge
