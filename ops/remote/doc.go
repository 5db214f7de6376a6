// Package remote works with other repositories: clone, fetch, pull, push, and proofs for readers who have no
// repository. It checks all objects that it receives before a ref leads to them.
//
// It opens no connections: Options.Dial returns an exchange.Remote.
package remote
