// Package directorytree defines the state on which the delegates of a repository agree: the branches and tags
// with their heads, and the current block of the Directory. FORMAT.md specifies its records, and calls it the
// Tree of Life.
//
// A Tree is that state after one block of the delegates' chain. A Content is the payload of such a block: the
// change to the tree, plus hashes of the whole tree and of all earlier blocks, so that one final block proves
// them all. A History is the Merkle tree of the earlier blocks, as in a transparency log. An InclusionProof
// proves that one branch or tag is in a Tree.
//
// The package does not read the blocks of branches, and does not check permissions.
package directorytree
