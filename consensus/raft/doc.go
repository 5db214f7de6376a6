// Package raft is a consensus engine for delegates that trust each other. A leader makes the blocks, and a
// block is final once a majority has executed it and has it on disk, so two of three delegates suffice.
// Elections and the log come from go.etcd.io/raft/v3, which comments here call the library. Timeouts are
// implemented in this package, so that the engine stays deterministic. PROTOCOL.md specifies it.
//
// The engine tolerates crashes, power loss and any behaviour of the network, and nodes without a seat cannot
// mislead it. It does not tolerate a delegate that lies or loses synced data: a single such delegate can make
// nodes finalize different blocks. It collects no evidence of misbehaviour.
package raft
