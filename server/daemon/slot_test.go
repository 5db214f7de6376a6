//go:build !race

package daemon

// slotMillis is the length of a slot in the networks of these tests.
const slotMillis = 50
