// Package prover makes proofs of rows and transactions, for readers who have no repository.
package prover
