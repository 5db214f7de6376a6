// Package cli is what the commands of the program share: the process around them, the repository that they
// are about, their options, words and JSON, and what an error means for the terminal.
//
// It refuses to know any command, and reads streams, the clock and the environment only through what it is
// given.
package cli
