// Package people is the book of a host's people: who they are, in which teams, and by which keys and tokens
// they are known. The book is a journal of changes, each with its author, so the audit trail cannot disagree
// with the present state. The daemon and commands on its machine use it at the same time.
//
// It checks no passwords (server/people/oidc and server/people/ldap do), changes no repository (server/people/dirsync
// does), and does not decide who may ask for a change: that is for its callers.
package people
