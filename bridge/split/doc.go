// Package split moves rows of a table into other repositories. It uses their APIs, and the contract
// aergo.links checks each step: see package handover.
//
// For each part, a split links the two ledgers and writes the rows to the new ledger as uncommitted changes.
// Once all copies match their originals, one block of the old ledger hands the rows over. Each new ledger
// commits its rows with a proof of the handover, and the old ledger gets a proof of these commits.
//
// The ledgers themselves record the progress of a split, so repeating a request finishes an interrupted
// split. The caller supplies the repositories and the user's identity.
package split
