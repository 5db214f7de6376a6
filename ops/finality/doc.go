// Package finality stores the IDs of the blocks that a repository's network has finalized, together with the
// latest proof, and reports whether a block is final.
//
// It does not verify proofs. Callers do so first, with package consensus/lightclient.
package finality
