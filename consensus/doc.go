// Package consensus defines the interface of a consensus engine, a pure state machine that orders blocks, and
// the formats that all engines share: headers, messages, certificates, evidence and records. FORMAT.md
// specifies the formats.
//
// An engine consumes one Input at a time and returns Outputs: records to write, messages to send, and
// decisions. It has no clock, socket, disk, goroutine or randomness of its own. The same inputs therefore
// give the same outputs on every machine, and a whole cluster can run in one process from a seed
// (internal/test/simulator). A driver, package net/replica, feeds the engine the time, the messages of peers
// and the results of its requests, and carries out the outputs in order.
//
// A delegate must not contradict its own votes, even after a crash. So an engine first writes a record of a
// vote (RecordVoteState), and emits the Send only after the driver has answered the Write with SyncResult.
//
// A Protocol creates the engines of one repository. The sub-packages dpos, instant, raft and solo are
// engines, and finalchain holds the code that instant and raft share. Every engine passes the suite in
// internal/test/conformance.
//
// This package does not read the contents of blocks, execute transactions, or decide who may be a delegate.
package consensus
