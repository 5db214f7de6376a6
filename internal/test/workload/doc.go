// Package workload generates blocks for benchmarking execution engines: standard workloads from the
// literature on parallel execution, the access sets of real Ethereum blocks, and a toy machine that runs
// either.
//
// A toy transaction is defined by its access list, which names the units of state ([dtt.Unit]) that it reads
// or writes. The transaction loads all of these units, computes on their values for a given number of rounds,
// and writes the results. So reordering two conflicting transactions, or omitting one, changes the final
// state.
//
// The package itself runs nothing in parallel, and uses only fixed seeds, so a workload of a given size is
// the same everywhere.
package workload
