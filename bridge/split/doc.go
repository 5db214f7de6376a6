// Package split moves rows of a table into other repositories. It uses their APIs, and the contract
// aergo.links checks each step: see package handover.
//
// For each part it links the two ledgers, and makes the rows pending in the new one. Once they all match
// their originals, one block of the old ledger hands them over. Each new ledger commits them with a proof of
// that, and the old one gets a proof of those blocks.
//
// The ledgers themselves record the progress of a split, so repeating a request finishes an interrupted one.
// The caller supplies the repositories and the user's identity.
package split
