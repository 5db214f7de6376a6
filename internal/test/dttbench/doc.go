// Package dttbench benchmarks ways to execute a block: serially, with a tree from package dtt, and with the
// engine of package optimistic. In one process, all engines take turns running the same toy transactions on
// the same array of values. A run that does not end in the same state as the serial run is an error.
//
//	go test -run '^$' -bench Compare ./internal/test/dttbench
package dttbench
