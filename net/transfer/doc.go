// Package transfer copies the objects that one repository lacks from another one, over a stream of bytes. Its
// Client is a repo.Remote, and its Server serves a set of repositories. PROTOCOL.md specifies their messages.
//
// The side that lacks objects decides what to ask for. It follows the links of blocks, pipelines its
// requests, checks the hash of each object, and puts it in a spool, which survives a lost connection and a
// crash. The repository reads the objects from there, checks signatures and blocks, and stores them.
//
// The package knows nothing of networks, addresses and keys: the caller passes a stream and the name of the
// peer. It validates no blocks, and trusts nothing that it receives. It bounds every message before it
// allocates, and every wait has a timeout.
package transfer
