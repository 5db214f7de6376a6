// Package syntax reads AERGOSQL: it turns sources, conditions on rows and formulas into trees. What it takes
// and what it refuses is fixed with each edition. Edition 2 takes every source of edition 1, so its new words
// have their meaning only where no name can stand.
//
// The package refuses to run anything, and to know which tables there are.
package syntax
