// Package finality stores, in a repository's folder, the blocks that its network has made final, with the
// proof, and tells final blocks from others.
//
// It verifies no proof: consensus/lightclient does, before a proof comes here.
package finality
