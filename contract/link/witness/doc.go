// Package witness is the part of the contract aergo.links for ledgers that cannot give proofs. A witness
// proposes a statement about such a ledger, and each witness checks it and signs yes or no. It counts once
// the yes votes have more than two thirds of the weight. Their signatures stay in a row, its certificate.
//
// What a statement says is up to the kind of its link. The kind Database is here, whose statements are rows.
//
// The package refuses to look at the other ledger, and to sign. FORMAT.md specifies it.
package witness
