// Package finalchain is the part that the engines instant and raft share. Both make a block as soon as work waits
// (consensus.Genesis.Prompt), and have no forks: a block becomes the head when it is final. So both keep the
// same history, certify its blocks in the same way, and catch up in the same way.
//
// The package does not decide which block is final, or whose turn it is. An engine embeds a Node, and does.
package finalchain
