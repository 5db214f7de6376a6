// Package bench measures the built program beside git, Dolt, SQLite, PostgreSQL and CometBFT, and writes
// docs/benchmarks.md; make bench runs it. The benchmarks are in its test files.
package bench
