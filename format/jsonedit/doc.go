// Package jsonedit changes rows of a JSON file and leaves the rest of it as it is, byte by byte: the order of
// rows and members, indentation, what stands around the rows. New rows and members look like their
// neighbours.
//
// It refuses files that are not in UTF-8.
package jsonedit
