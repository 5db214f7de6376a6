// Package statemachine is a repository as the state machine that the delegates of its network agree on. Its
// methods have the names of CometBFT's ABCI 2.0:
//
//	Sandbox.PrepareProposal   a delegate makes the change that its block proposes
//	Sandbox.ProcessProposal   a node checks the change that another delegate proposes
//	Machine.FinalizeBlock     a node moves its branches, tags and Directory to what is final
//
// What delegates agree on is a directorytree.Tree: the heads of all branches, the tags and the newest block
// of the Directory. The package knows nothing of votes, slots and peers: net/replica drives it.
package statemachine
