// Package problem classifies errors for their callers. It maps each error to an exit code, a code word on
// which scripts and clients can branch, an HTTP status, and a hint on what to try next.
//
// An error has the first Kind whose sentinel it wraps. Kind IDs are also sent over the wire: net/rpc sends
// the IDs of all sentinels that an error wraps, and the receiver builds an error that wraps the same
// sentinels.
//
// Each package declares its own sentinels with New, under the ID of a kind. This package therefore imports
// none of those packages, and every layer can use it.
//
// An error's text is written where the error occurs. Kind.Message puts a plain-language summary before texts
// that are purely technical, such as those about damaged data and invalid commits.
package problem
