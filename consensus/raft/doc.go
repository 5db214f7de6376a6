// Package raft is a consensus engine for delegates who trust each other. A leader makes the blocks, and a
// block is final when a majority has executed it and has it on disk: two of three go on. Elections and the
// log are those of go.etcd.io/raft/v3; the timeouts are this package's, so that the engine is a pure machine.
// PROTOCOL.md specifies it.
//
// It tolerates crashes, lost power and any behaviour of the network. It does not tolerate a delegate that
// lies or has lost what it had synced: a single one can make nodes take different blocks for final. It has no
// evidence and convicts nobody. Nodes without a seat cannot mislead it.
package raft
