// Package derived tracks the columns of a table that the formulas of a workbook calculate.
//
// aergo evaluates no formula. It stores results as ordinary cells, and records in [Table] from which inputs a
// spreadsheet has calculated each of them. A result is stale if its row no longer has those inputs, however
// they came to change: by a put, a statement of SQL, a revert or a merge.
//
// Say total is qty times price, and a row has 2, 10 and 20. Ann saves qty 3 with total 30, and Ben saves
// price 12 with total 24. The record then has three facts about the cell: (2, 10) gave 20, (3, 10) gave 30,
// and (2, 12) gave 24. After their merge the row has 3 and 12, for which there is no fact, so its total is
// stale whichever value it shows. The next save in a spreadsheet adds that (3, 12) gave 36.
//
// A fact stays true for ever, so rows of [Table] are written once under random keys, and at most deleted
// later. Branches merge to their union without a conflict. From edition 3 on a merge reads them, to
// let a result give way to the other side's value. So the hashes in facts are part of the format:
// docs/spec/edition3.md specifies them.
package derived
