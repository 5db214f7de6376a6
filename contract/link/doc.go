// Package link lets one ledger rely on another: it is the built-in contract aergo.links. FORMAT.md specifies
// it.
//
// A link is a row that says whom to trust about the other ledger, and how far that is followed. A quote is a
// row of the other ledger in a table of this one; everybody who executes the block checks its proof. A Kind
// says how such proofs are checked, and other parts of the contract build on Kinds.Verify.
//
// The package refuses to reach another ledger or to read a clock: package links fetches the proofs.
package link
