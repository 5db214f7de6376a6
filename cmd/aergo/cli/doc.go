// Package cli holds the code that all commands share: access to the process environment, finding and opening
// the repository, common flags, text and JSON formatting, and the mapping of errors to exit codes and hints.
//
// It does not depend on any command, and reaches the streams, the clock and the environment only through an
// Environment.
package cli
