// Package key generates signing keys, stores them in files, and makes and verifies signatures.
//
// Signatures are Ed25519 with the cofactored rules of ZIP-215, so single and batch verification accept the
// same signatures. One rule is stricter: public keys of small order are rejected, because a signature under
// such a key fits any message.
//
// Every signature covers a [Domain], a lineage and the hash of one record, so it is invalid for any other
// purpose or ledger. The only other messages that can be signed are handshakes and checkpoints, which are
// recognized by their prefixes.
//
// A private key is never printed or marshalled. A key file is never overwritten, and is not read if other
// users can read it. Key files are not encrypted. Which identity may do what is up to the Directory.
package key
