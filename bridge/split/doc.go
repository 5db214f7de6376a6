// Package split moves rows of a table into other repositories. It goes through their Doors, and the contract
// aergo.links checks each step: see package handover.
//
// For each part it links the two ledgers, and makes the rows pending in the new one. Once they all match
// their originals, one block of the old ledger hands them over. Each new ledger commits them with a proof of
// that, and the old one gets a proof of those blocks.
//
// It keeps no notes of its own: the ledgers record how far a split has come, so the same request finishes an
// interrupted one. It refuses to know where repositories lie, and who the user is.
package split
