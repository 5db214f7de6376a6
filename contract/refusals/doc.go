// Package refusals recognizes the reasons for which rules and contracts refuse a transaction.
//
// A block stores such a reason only as text, which its edition fixes for ever. This package is the one place
// that reads those texts. Every other error gets its kind where it is made.
package refusals
