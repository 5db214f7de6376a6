// Package goapi checks that the Go packages that docs/reference/go.md promises still have the API of each
// release.
//
// Describe lists the API of some packages as text, one fact a line. The description of each release is stored
// in testdata, so the check needs neither old commits nor a compiler. Compare reports the facts of an old
// description that a new one lacks.
//
// A type is identified by where the API uses it, not by its name. So a type may move to another package or
// get another name, as long as every promised name and signature still leads to the same fields and methods.
// golang.org/x/exp/apidiff does not fit: it compares types of other packages by name alone, and most types of
// package repo are aliases of such types.
//
// The values of constants, the order of fields, and behaviour are not compared.
package goapi
