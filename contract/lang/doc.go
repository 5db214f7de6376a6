// Package lang is the interface between a ledger and the languages that contracts are written in. A
// Language compiles a source to a Program. A Program says what it offers in an Interface, and runs its
// functions on a Ledger, through which it reads and changes rows, calls other contracts of any language, and
// undoes what it has done.
//
// Another language is a package that implements Language, and a line in package languages. Its state is rows
// of ordinary tables, so SQL, diffs, proofs and merges work on it without changes.
//
// Values and their order are part of what blocks mean: they are fixed for ever.
//
// The package refuses to know any language, and to know transactions, blocks and where rows lie.
package lang
