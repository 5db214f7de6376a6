// Package finalchain holds the code that the engines instant and raft share: the history of final blocks,
// their certificates, and catching up with peers. Both engines make a block as soon as work arrives
// (consensus.Genesis.Prompt) and have no forks, so a block becomes the head when it is final.
//
// The package does not decide which block is final or which delegate proposes. An engine embeds a Node, and
// adds those rules.
package finalchain
