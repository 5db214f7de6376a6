// Package e2e holds the tests that need a whole repository or host, grouped by entry point:
//
//	api        operations, through the Go API
//	bridge     ledgers that are linked to other ledgers, chains and databases
//	filetables tables that come from files, through the commands, against the judge of totals
//	host       the services of a running daemon
//	merges     merges of whole repositories, against a model of the rules
//	processes  the built program, under load and on networks and disks that fail; all behind build tags
//
// A test program that contains a repository takes seconds to link, so these tests share a few programs. A
// file's name starts with the package that it tests. A test that needs only its own package stays there.
package e2e
