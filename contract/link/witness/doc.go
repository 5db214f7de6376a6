// Package witness is the part of the contract aergo.links for ledgers that prove nothing. A witness proposes a statement
// about such a ledger, and each one takes a look and signs yes or no. It counts once those who have said yes have
// more than two thirds of the weight. Their signatures stay in a row, its certificate.
//
// What a statement says is up to the kind of its link. The kind Database is here, whose statements are rows.
//
// The package refuses to look at the other ledger, and to sign. FORMAT.md specifies it.
package witness
