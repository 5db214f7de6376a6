// Package daemon serves the repositories below one folder to peers, from one process.
//
// A repository's name is the path of its folder below the root, with slashes. Repositories are opened on
// demand, and the least recently used ones are closed again. They remain ordinary folders, which commands may
// use at the same time.
//
// The daemon serves nothing outside its root, however a name is spelled and wherever a symbolic link leads.
// Other machines can reach it only if its settings say so. It leaves rights to an Access, moving objects to
// net/transfer, and connections to net/peer.
package daemon
