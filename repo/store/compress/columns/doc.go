// Package columns transposes similar records, such as the transactions of an import, so that the values of
// each field are adjacent. The result compresses to two thirds of the size.
//
// It needs no schema: the columns follow from the nesting of the records' CBOR. Any payload survives the
// round trip, and Join rejects malformed input. FORMAT.md of package store specifies the layout.
package columns
