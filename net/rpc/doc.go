// Package rpc carries the door of a repository over a local socket: Client implements repo.Door, and Server
// answers it with a door of its own, in another process.
//
// While a daemon serves a repository, commands go through its socket and behave as they would without it. A
// caller keeps its own identity, keys, working folder and timeout, and errors that cross the socket still
// match with errors.Is and errors.As. Large arguments and results are streamed, so neither side holds more
// than a bounded part. PROTOCOL.md specifies the bytes.
//
// The socket belongs to one user of the machine, and any process that can connect to it counts as that user.
// The package adds no authentication to that of the operating system, and never listens on a network.
package rpc
