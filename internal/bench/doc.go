// Package bench measures the built program beside git, Dolt and CometBFT, and writes the pages in
// docs/benchmarks; make bench runs it. The benchmarks are in its test files. The rest is shared with the
// tests of internal/e2e/processes, which report figures too.
package bench
