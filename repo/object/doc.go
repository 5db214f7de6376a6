// Package object defines the records of a ledger and their canonical encoding.
//
// An object is an immutable byte string named by its SHA-256. Every object is a record: a canonical CBOR
// array that begins with a version and a kind. FORMAT.md specifies each record byte by byte.
//
// Every record has exactly one encoding: if a Decode function accepts some bytes, the matching Encode method
// reproduces them. Records are hashed as received, never re-encoded. Sizes in the input are checked against
// fixed limits and against the remaining input before anything is allocated. Decoding errors wrap
// [ErrMalformed].
//
// The byte strings of a decoded record point into the input, while its texts are copies. Encode methods do
// not validate: a value beyond the limits, or text that is not UTF-8, gives bytes that Decode rejects. A
// caller that builds a record from unchecked input should decode it once before signing it.
//
// Batches, orders, block headers and tags are sealed. A seal is a signature, by the identity that the record
// names, over a domain tag, the lineage and the object's hash (see package repo/key). It is stored beside the
// object, so the id of a block does not depend on its producer's signature.
//
// A transaction is named by the id of its batch and its index there, as in 3f2a9c1e.17.
//
// The package deals only with syntax. It does not interpret payloads, store objects, or verify signatures and
// references.
package object
