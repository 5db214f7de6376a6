// Package people is the registry of a host's people: their names, their teams, and the keys and tokens that
// identify them. The registry is a journal of changes, each with its author, so the audit trail cannot
// disagree with the current state. The daemon and commands on its machine can use it concurrently.
//
// The package checks no passwords (server/people/oidc and server/people/ldap do), changes no repository
// (server/people/dirsync does), and leaves it to its callers to authorize changes.
package people
