// Package bench measures the built program beside git, Dolt, SQLite, PostgreSQL and CometBFT, and writes
// docs/benchmarks.md; make bench runs it. The benchmarks are in its test files. The rest is shared with the
// tests of internal/e2e/processes.
package bench
