// Package accesslist finds out what transactions touch by running them, and keeps that as the access lists
// which a block publishes (object.Access).
//
// Run executes transactions on all workers with package optimistic, at the grain of rows, with the same
// result as running them one after another. What each has touched is noted by its View, in its last
// execution, so that it does not depend on what the workers did. Lists gathers these notes for a block, and
// Declare turns a published list into the accesses to which a validator confines the call.
//
// The package refuses to know what a transaction does, which transactions are worth a list, and how a tree is
// made of the lists.
package accesslist
