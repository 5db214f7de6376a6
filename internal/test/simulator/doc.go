// Package simulator runs whole clusters of consensus engines in one process. Their network, clocks and disks
// are simulated, and a run is fully determined by its seed, event for event.
//
// A run starts with a storm, a period of network faults and crashes, and ends in calm, when the network has
// healed. The weather is the set of parameters for the network's faults.
//
// world.go, host.go and weather.go are independent of the engine. They deliver messages (late, twice, out of
// order, or not at all, and never across a partition), give each node a skewed clock, and crash nodes at any
// write and restart them from their disks. They check the invariants of every engine: final blocks never
// contradict each other, finality is never revoked, and no block is built on invalid content. plan.go draws a
// cluster, its faulty delegates and its weather from a seed.
//
// For consensus/dpos, fault.go implements the faulty delegates, and oracle.go independently recomputes the
// header of every block of the resulting chain. Prompt engines, which are notified of work, get their jobs
// from prompt.go and have their own checks: instant.go for consensus/instant, including its faulty delegates,
// promise.go for the state that its delegates must keep over a crash, rotation.go for an oracle of its
// leaders, convictions and records, and raft.go for consensus/raft.
//
// RunGoverned adds a governor contract to dpos or instant. governed.go drives consensus/term as a node does,
// economy.go runs the templates for stakes, fees and rewards, bill.go charges fees with package governance as
// a delegate does, flaws.go breaks the governor, and audit.go counts the tokens.
//
// For speed, a signature is only a hash that includes the public key. No simulated delegate exploits that to
// forge one.
package simulator
