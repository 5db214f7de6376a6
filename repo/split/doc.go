// Package split moves rows of a table into other repositories. It goes through their Doors, and the contract aergo.links
// checks each step: see package handover.
//
// For each part it links the two ledgers, and makes the rows pending in the new one. When all are seen to be the same
// there, one block of the old ledger hands them over. Each new ledger commits them with a proof of that, and the old one
// gets a proof of those blocks.
//
// It keeps no notes of its own: how far a split has come stands in the ledgers, so the same request ends one that was
// stopped. It refuses to know where repositories lie, and who the user is.
package split
