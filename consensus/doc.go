// Package consensus defines what a consensus engine is: a pure state machine that orders blocks.
//
// An engine takes one Input after another and returns Outputs: records to write, messages to send,
// decisions. It has no clock, socket, disk, goroutine or randomness of its own, so the same inputs
// give the same outputs on every machine, and a whole cluster can run in one process from a seed
// (internal/test/simulator). The driver, package net/replica, gives the engine the time, the
// messages of other nodes and the results of its requests, and carries out the outputs in their
// order.
//
// An engine sends a promise only once the record of it is synced: the Send comes after the Synced
// of the Write that it depends on.
//
// A Protocol makes the engines of one repository. Drivers know no more of an engine than the
// interfaces of this package, and the formats that all engines share: headers, messages,
// certificates, evidence, and the common part of records. FORMAT.md specifies them.
//
// The package does not know the contents of blocks, executes no transactions, and does not decide
// who may be a delegate. The packages dpos, instant, raft and solo below it are engines; prompt has
// what instant and raft share. Every engine passes internal/test/conformance.
package consensus
