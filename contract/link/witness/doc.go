// Package witness implements links to ledgers that cannot provide proofs. It is a part of the contract
// aergo.links, and FORMAT.md specifies it. A witness proposes a statement about the other ledger; each
// witness checks it and signs yes or no. The statement passes once the yes votes have more than two thirds of
// the weight, and their signatures are stored in a row as its certificate.
//
// The link's kind defines the content of a statement. This package provides the kind Database, whose
// statements are rows.
//
// The package only counts votes. The witnesses themselves read the other ledger, and sign.
package witness
