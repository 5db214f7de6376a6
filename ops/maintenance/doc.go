// Package maintenance checks and cleans up a repository. Verify executes its blocks again, Fsck reads every
// file, GC removes unreachable objects, and Repair fixes damage.
package maintenance
