// Package people is the registry of a host's people: who they are, which teams they are in, and which keys
// and tokens identify them. The registry is a journal of changes, each with its author, so the audit trail
// cannot disagree with the present state. The daemon and commands on its machine can use it at the same time.
//
// The package checks no passwords (server/people/oidc and server/people/ldap do), changes no repository
// (server/people/dirsync does), and leaves it to its callers to decide who may ask for a change.
package people
