// Package link implements the built-in contract aergo.links, through which one ledger relies on facts from
// another. FORMAT.md specifies it.
//
// A link is a row that records whom to trust about the other ledger, and the latest block of that ledger that
// has been verified. A quote is a copy of one of the other ledger's rows; everyone who executes the block
// checks its proof. A Kind defines how such proofs are checked, and the other parts of the contract build on
// Kinds.Verify.
//
// The package uses neither the network nor a clock. Package bridge/links fetches the proofs.
package link
