//go:build race

package daemon

// slotMillis is the length of a slot in the networks of these tests. A block that is not built within its
// slot is lost, and the race detector slows a node down tenfold, so with short slots a busy machine would
// finalize no blocks.
const slotMillis = 400
