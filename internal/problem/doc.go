// Package problem is the one place that says what an error means to the caller: the exit code of the command
// line, the word that scripts and clients branch on, the status of an answer over HTTP, and a hint with what
// to try.
//
// An error is of the first Kind whose sentinel it wraps. The identifiers of kinds go over
// the wire, too: net/rpc sends those of all sentinels that an error wraps, and the other side
// makes an error that wraps the same.
//
// Each package declares its sentinels with New, under the ID of a kind. So this package imports none of
// them, and every layer can use it.
//
// The code where an error happens writes its text. Kind.Message puts a summary in the user's words before
// texts that are only technical, such as those of damaged data and of invalid commits.
package problem
