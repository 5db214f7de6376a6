// Package normalize recognizes keys and values that are equal but written differently: the key 1 as a text or
// an integer, 101 and 101.0, an accented letter as one code point or two, the numbers 7 and 7.00.
//
// Code that authors a change uses it to find an existing row and reuse its exact key. Block execution never
// normalizes; it compares bytes. The package reads no state and no schema.
package normalize
