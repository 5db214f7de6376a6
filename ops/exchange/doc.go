// Package exchange defines the interface between two repositories: a Remote and its objects, the request to
// merge a head, and the result of a merge with the status of each transaction.
//
// It holds only data types and interfaces. Higher packages implement them, and net/transfer carries them over
// a network.
package exchange
