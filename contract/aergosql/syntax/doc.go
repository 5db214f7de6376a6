// Package syntax parses AERGOSQL: contracts, conditions on rows, and formulas. The grammar is frozen for each
// edition of the language. The second edition accepts every source of the first, so its new keywords are
// recognized only where a name cannot appear.
//
// The package only builds syntax trees. It runs nothing, and does not know which tables exist.
package syntax
