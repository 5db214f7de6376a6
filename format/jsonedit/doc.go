// Package jsonedit changes rows in a JSON file and preserves the rest byte for byte: the order of rows and
// members, the indentation, and the text around the rows. New rows and members are formatted like their
// neighbors.
//
// It supports only UTF-8.
package jsonedit
