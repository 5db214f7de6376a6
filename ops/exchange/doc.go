// Package exchange defines the interface between two repositories: a Remote and its objects, the request to
// merge a head, and the result of the merge with the status of each transaction.
//
// It holds data and interfaces only. net/transfer carries them over a network, and the packages above it
// implement them.
package exchange
