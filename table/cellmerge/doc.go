// Package cellmerge defines the result of a merge, for any number of people. It is the heart of edition 2.
//
// A cell is a field of a row, or whether the row is there. A branch has seen what was committed to it or
// merged into it.
//
//  1. What one side alone has changed since both last had the same is what the merge shows.
//  2. If both have changed it, a value goes only if the other side has seen it and replaced it.
//  3. If several values are left, the cell is open. The target goes on showing its own, and lists the others.
//  4. What is open travels with the value. Merging decides nothing.
//  5. Writing an open cell decides it. A choice gives way to a new value whose author knew the chosen one.
//  6. An addition counts once, until somebody who has seen it writes the number.
//  7. A deletion hides the row. If it stays, it has all that anybody gave it.
//  8. What belongs together arrives as a whole, or waits as a whole.
//  9. Lists are merged by element.
//
// A cell is merged in one of two ways. Mostly the two sides' values are compared (compare.go). Where a
// transaction waits, or a side has deleted the row, a side's value says nothing, and the cell is made of the
// acts themselves (replay.go). waiting.go has rule 8.
//
// The package refuses to know blocks, signatures, schemas and where anything is stored: it asks a History.
package cellmerge
