// Package daemon serves the repositories below one folder to peers, from one process.
//
// A repository's name is the slash-separated path of its folder below the root. Repositories are opened on
// demand, and the least recently used are closed again. They remain ordinary folders, which commands may use
// at the same time.
//
// The daemon serves nothing outside its root, however a name is spelled and wherever a symbolic link leads.
// Other machines can reach it only if its settings allow it. Rights decides on access, net/transfer moves
// objects, and net/peer makes the connections.
package daemon
