// Package walk traverses the objects that are reachable from blocks, either fully or back to the boundary of
// a shallow clone. A repository uses it to find missing objects, to receive new objects, to validate blocks
// from other repositories, and to collect garbage.
//
// Only Collect and CollectConcurrently remove objects.
package walk
