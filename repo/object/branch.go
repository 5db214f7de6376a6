package object

// branchDomain is the second element of the array that is hashed to a branch id. It keeps that array distinct
// from all records, whose second element is a number.
const branchDomain = "aergo/branch/v1"

// BranchID returns the id of a branch: the hash of the canonical array
//
//	[1, "aergo/branch/v1", genesis, root, name, nonce]
//
// Here genesis is the hash of the Directory's first block, and root is the block that the branch starts from,
// or zero if it begins with a block of its own. The name is the branch's original name, so renaming a branch
// keeps its id. The nonce distinguishes branches that are otherwise created alike.
func BranchID(genesis, root Hash, name string, nonce uint64) Hash {
	b := AppendArray(make([]byte, 0, 128+len(name)), 6)
	b = AppendUint(b, Version)
	b = AppendText(b, branchDomain)
	b = AppendHash(b, genesis)
	b = AppendHash(b, root)
	b = AppendText(b, name)
	return Sum(AppendUint(b, nonce))
}
