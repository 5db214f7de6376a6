// Package columns lays out records that resemble each other, such as the transactions of an import, so that
// what is alike in them lies next to each other: of all rows first this field, then the next one. Compressed,
// that takes two thirds of the room. It knows no schema: the columns follow from how the CBOR of the records
// is nested. FORMAT.md of package store specifies the result.
//
// It takes any payload, and gives back the same bytes. It refuses a result of its own in which anything does
// not fit.
package columns
