// Package plumbing opens a repository for the packages above it: its folder, configuration and lock, its refs
// and objects. It resolves revisions, and applies changes, which are atomic, recorded and can be undone.
//
// It refuses to know why a change is made: the verbs of edit, remote and the others decide that.
package plumbing
