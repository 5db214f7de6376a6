// Package local opens repositories in folders of this machine, as the command line does.
//
// Open goes through the daemon that serves a repository, if there is one, and otherwise opens its folder,
// with the locks that make commands and programs wait for each other. In both cases changes are signed with
// the user's keys, and remotes are reached over the network.
//
// The package refuses to read the environment and arguments: they are the program's.
package local
