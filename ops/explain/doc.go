// Package explain tells why a transaction is excluded: the cells in conflict, their content on each side and
// in the common state, the authors of that content, and the verdicts on other branches.
//
// It only reads. Package resolve has the verbs that decide a conflict.
package explain
