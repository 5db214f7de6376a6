// Package statemachine adapts a repository to serve as the replicated state machine of its network. The
// methods are named after CometBFT's ABCI 2.0:
//
//	Sandbox.PrepareProposal   a delegate makes the change that its block proposes
//	Sandbox.ProcessProposal   a node checks the change that another delegate proposes
//	Machine.FinalizeBlock     a node moves its branches, tags and Directory to what is final
//
// The replicated state is a directorytree.Tree: the heads of all branches, the tags and the newest block of
// the Directory. The package knows nothing of votes, slots and peers: net/replica drives it.
package statemachine
