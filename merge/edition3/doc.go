// Package edition3 has what a repository of edition 3 needs to merge reverts rightly. Later editions hold
// transactions instead, and use only the finder, as a check. Validators use none of it.
//
// The revert of an increment is the opposite increment. It is stray if a merge applies it, but not the
// transaction that it undoes:
//
//	base:   stock: 100
//	ours:   sale of 90, and t1 has been discarded
//	theirs: t1: sale of 60
//	        t2: revert of t1, which would leave a stock of 70
//
// Edition 3 accepts such a block. But it gives up a revert if the target has another of the same transaction.
// So the producer first commits a blank revert on the target: one that is marked like t2, and changes
// nothing. Subtracting the 60 again would be no cure, since the source may have overwritten the number after
// t2.
package edition3
