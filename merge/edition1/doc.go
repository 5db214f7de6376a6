// Package edition1 computes the merges of edition 1, and is frozen. It compares both sides with their common
// state cell by cell, guided by the source's operations.
//
// A validator executes a block's merge again, and has to reach exactly the verdicts and roots that the
// producer signed. So any change in the results, even a bug fix, invalidates blocks in people's repositories,
// and makes two releases reject each other's merges. New behaviour belongs in a later edition. The blocks in
// testdata/editions and testdata/releases pin the results.
//
// Merger is the entry point. It finds the common state (common.go), the cells that need a base of their own
// (apart.go) and the rows that calls change (called.go). It then passes the rows to package table/reconcile,
// which decides the cells. Package merge chooses the transactions, and package branch runs them.
package edition1
