// Package derived tracks the columns of a table that the formulas of a workbook calculate.
//
// aergo evaluates no formula. It stores results as ordinary cells, and records in [Table] the inputs from
// which a spreadsheet calculated each result. A result is stale once its row has different inputs, whether
// they were changed by a put, an SQL statement, a revert or a merge.
//
// Say total is qty times price, and a row has 2, 10 and 20. Ann saves qty 3 with total 30, and Ben saves
// price 12 with total 24. The record then has three facts about the cell: (2, 10) gave 20, (3, 10) gave 30,
// and (2, 12) gave 24. After their merge the row has 3 and 12, for which there is no fact, so its total is
// stale whichever value it shows. The next save in a spreadsheet adds that (3, 12) gave 36.
//
// A fact never becomes false, so rows of [Table] are written once under random keys, and may only be deleted
// later. Branches merge to their union without a conflict. From edition 3 on a merge reads the facts, so that
// a calculated result yields to the other side's value. The hashes in facts are therefore part of the format:
// docs/spec/merge-rules.md specifies them.
package derived
