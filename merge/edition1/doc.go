// Package edition1 compares the two sides of a merge as blocks of edition 1 do: cell by cell with what the
// sides have in common, and by what the source's operations on rows mean.
//
// The package is frozen. A validator executes a block's merge again, and has to reach exactly the verdicts
// and roots that its producer signed. So any change in the results, even a bug fix, invalidates blocks in
// people's repositories, and makes two releases refuse each other's merges. New behaviour belongs in a later
// edition. The blocks in testdata/editions and testdata/releases hold the package to what it has done.
//
// Merger is the way in. It finds the common state (common.go), the cells that have a history of their own
// (apart.go) and the rows that calls change (called.go), and gives the rows to package
// table/reconcile, which knows no blocks and decides the cells.
//
// The package refuses to choose which transactions a merge takes (package merge), to run them (package
// branch), and to know how schemas are written (package table).
package edition1
