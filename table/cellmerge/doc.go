// Package cellmerge computes the result of a merge cell by cell, for any number of branches. It implements
// the merge rules of edition 2, which docs/spec/merge-rules.md specifies. Validators repeat every merge, so a
// change of any result needs a new edition.
//
// A cell is one field of a row, or the row's existence. The target of a merge is "ours" and the source is
// "theirs". A branch has seen the transactions that were committed to it or merged into it.
//
// # Rules
//
// Comments in this package refer to these rules by number.
//
//  1. If only one side has changed a cell since both last agreed on it, the merge takes that change.
//  2. If both sides have changed it, a value is dropped only if the other side has seen and overwritten it.
//  3. If several values remain, the cell is open: the target still shows its own value and lists the others.
//  4. Later merges carry an open cell along with all its values. Merging never resolves it.
//  5. Writing an open cell resolves it. A write of one of the open values is a choice, and yields to a new
//     value whose author knew the chosen value.
//  6. An addition (incr, append, remove) counts once, until an author who has seen it overwrites the cell.
//  7. A deletion that conflicts with an edit only hides the row. If the row is kept, it has all its edits.
//  8. An atomic transaction (several operations, a call, or an exact one) arrives whole or waits whole.
//  9. Lists are merged by element.
//  10. From edition 3 on, rows that were created independently under one key are rivals, unless they are
//     identical. Each is merged by itself, the target shows its own, and the others are listed whole.
//
// # Invariant
//
// A merge loses no write silently. Each value of a merged cell comes from a write that no later author has
// seen and overwritten, plus the additions that the writer had not seen. Every such write is represented,
// unless rule 1 or 5 drops it, it is joined with another, or its transaction waits.
//
// This holds because a value is dropped on evidence that a later author had seen it (History.Saw,
// History.Has), never because of a timestamp or the order of merges. An open cell stores the writer of each
// value, so the next merge has the same evidence. Where the history leaves a doubt, the cell stays open.
// Apart from contract calls and custom merge logic, which depend on the direction, branches that have merged
// each other therefore have the same values in a cell, though each may show a different value.
//
// # Example
//
// Ann and Bob branch from a row with price=10 and stock=20. Each commits two transactions:
//
//	ann: price=15   stock+=5
//	bob: price=24   stock-=3
//
// Ann merges Bob. Each side's stock gets the other's addition: 25-3 and 17+5 are both 22, so stock is 22.
// Neither author saw the other's price, so price is open. Ann's branch shows 15 and lists 24:
//
//	price: Cell{{15, ann's Tx}, {24, bob's Tx}}
//
// Meanwhile Bob writes price=30, and Ann merges him again. He has seen and overwritten 24, so it is dropped,
// but he has never seen 15: the cell shows 15 and lists 30. Ann now writes price=30, a choice that resolves
// the cell. When Bob merges her, both have price=30 and stock=22.
//
// # Structure
//
// Merge.Row (merge.go) merges a row's existence and then each field. A cell is usually merged by comparing
// the two sides' values (compare.go). That is impossible if a side has deleted the row or a value contains a
// waiting transaction; the cell is then rebuilt from its operations (replay.go). Merge.FindBlocked
// (waiting.go) applies rule 8, and edit.go applies rule 5 to edits outside merges. For rule 10, origins.go
// finds the row that each operation belongs to, and mergerivals.go merges the rows one by one.
//
// The package knows nothing of signatures, schemas or storage. It reads the past through a History, which
// package merge/cellwise implements for real blocks.
package cellmerge
