// Package optimistic runs a block of transactions in parallel without declared access lists. The result is
// that of serial execution. A proposer notes what the last execution of each transaction has accessed, and
// builds a transaction tree from these lists; see package dtt.
//
// The algorithm is Block-STM (Gelashvili, Spiegelman, Xiang, Danezis, Li, Malkhi, Xia and Zhou, 2022).
// Transactions run speculatively against a multi-version memory, in which each reads the latest version below
// its own position. Its reads are validated later, and if a lower transaction has changed one of them, it
// runs again as a new incarnation. Meanwhile its old versions are marked as estimates: it will probably write
// the same units again, so a reader of an estimate waits.
//
// For example, transaction 0 sets x to 5 and transaction 1 copies x to y. If 1 runs first, it reads the old
// x. When 0 has written, 1 fails validation, its version of y becomes an estimate, and it runs again with x =
// 5. Transaction 0 never needs to run again, so by induction every transaction ends with the reads of a
// serial run.
//
// There are two extensions to the paper, and both preserve that argument. A version can be a delta, which
// does not read the unit, so deltas never abort one another. And a read stays valid as long as it would
// return an equal value, even from a different writer.
//
// Keys, values and transactions are opaque to an [Engine]. Use strings for byte keys, since keys must not
// change while a block runs. It never modifies the underlying state, and a failed block leaves no result.
package optimistic
