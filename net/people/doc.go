// Package people is the book of a host's people: who they are, in which teams, and by which keys and tokens they are
// known. The book is a journal of changes, each with who made it, so the record of who let whom in cannot differ
// from what holds. The daemon and commands on its machine use it at the same time.
//
// It checks no passwords (net/people/oidc and net/people/ldap do), changes no repository (net/people/follow does),
// and does not decide who may ask for a change: that is for its callers.
package people
