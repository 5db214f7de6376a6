// Package local opens repositories in folders of this machine, as the command line does.
//
// Open connects to the daemon that serves a repository, if there is one. Otherwise it opens the folder
// directly, using the locks that keep concurrent processes apart. In both cases changes are signed with the
// user's keys, and remotes are reached over the network.
//
// The package reads neither environment variables nor arguments; the caller passes them in.
package local
