// Package accesslist discovers the rows that transactions touch by running them, and builds the access lists
// that a block publishes (object.Access).
//
// Run executes transactions optimistically on all workers, with the result of a serial run. Only the last
// execution of each transaction is recorded, so the lists do not depend on scheduling. Lists collects them
// for a block, and Lists.Declare converts a published list into the accesses to which a validator confines
// the call.
//
// The caller interprets the transactions, chooses which get a list, and builds the transaction tree.
package accesslist
