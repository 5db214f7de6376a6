// Package oracle is a simple reference model of the ledger, against which the product is tested. Rows are
// maps from names to values, a branch is a list of entries, and every rule is implemented as the
// documentation states it, in the most obviously correct way, however slow.
//
// The state is copied for every block, and verdicts are found by scanning the whole chain. A precondition is
// the value that the author saw, not its hash. Changes that the source of a merge has undone are found one
// row at a time. Nothing is shared between steps, run in parallel, cached or encoded.
//
// Values are JSON texts: null, integers, strings without escapes, and lists of strings of equal length. So
// two values are equal if their texts are, and a set is a list sorted by its texts. There is only one table,
// so a key alone identifies a row. Schemas, decimals, blobs and size limits are not modeled.
//
// A row or field is "settled" if a merge skips the changes to it, because they cancel out or end at the
// target's value. Where the documentation is silent, the model follows the comments of the product's
// packages:
//
//   - Only a row that nothing but puts has touched is settled field by field. A recreated row is settled as a
//     whole or not at all.
//   - A transaction that was decided twice on a source takes the position of its last verdict.
//   - Excluded transactions are retried oldest block first.
//   - Picks and replays settle nothing.
//   - A fast-forward never replaces a verdict of the target with that of the source.
//
// The package imports only the standard library, which a test enforces, so it shares nothing with the product
// but the documentation. It has no hashes or signatures, and makes no attempt to be fast.
package oracle
