// Package value defines the typed, exact values of table fields: null, bool, integer, decimal, text, bytes,
// list and record. There are no floats, and nothing is rounded.
//
// A value is handled as its encoding, a byte slice: each value has one encoding, so values are equal if and
// only if the bytes are. The encoding is made of package object's items:
//
//	text            a text string
//	bytes           a byte string
//	0 .. 2^64-1     an unsigned integer
//	absent          []                            only in operations, where it unsets a field
//	null            [0]
//	bool            [1, 0 or 1]
//	-2^64 .. -1     [2, n]                        the integer -1-n
//	other integers  [3, sign, magnitude]          sign 1 is negative
//	decimal         [4, scale, sign, magnitude]   magnitude / 10^scale, scale 1 to MaxScale
//	list            [5, element, ...]
//	record          [6, name, value, ...]         names ascending, as bytes
//	long value      [7, kind, level, size, hash]  a reference; see AppendLong, and HasChanges for lists
//	file            [8, size, hash]               a reference; see AppendFile
//
// A magnitude is a big-endian byte string without leading zero bytes; zero is empty and has sign 0. A decimal
// keeps its scale, so 1.50 stays 1.50 and differs from 1.5; a number of scale 0 is always an integer. A
// record is a JSON object inside a list. Only the empty record can be the value of a field, since the members
// of an object become fields of their own, named by path (see JoinPath).
//
// An operand, which is a value that an author writes, has integers and coefficients below 2^256 in magnitude.
// A stored value may reach 2^512, so that sums do not overflow: the sum of 2^43 operands fits even with the
// largest difference in scale, and no field receives that many.
//
// Validation rejects a value that is not in this form, is nested deeper than MaxDepth, or is larger than
// MaxBytes; a longer text, list or byte string is stored separately, as a long value. Functions that take an
// encoded value and return no error require a value that Check or a Read function has accepted. Given other
// bytes they return a meaningless result, but do not panic.
package value
