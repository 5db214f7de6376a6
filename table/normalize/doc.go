// Package normalize knows which keys and which values are equal though they are written differently:
// the key 1 as a text and as an integer, 101 and 101.0, a letter with its accent as one code point or
// as two; the numbers 7 and 7.00.
//
// Authors of a change use it to find the existing row and write its key. Blocks know nothing of it, and
// compare bytes. The package reads no state and no schema.
package normalize
