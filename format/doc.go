// Package format reads and writes tables as CSV, JSON and JSON lines, and parses and formats row keys. It
// also defines the Format interface, which its sub-packages implement for other file types.
//
// It works on readers and writers: it opens no named files, reads no repository, and does not guess code
// pages.
//
// # CSV
//
// The syntax is that of RFC 4180, with double quotes and a header line. Blank lines are skipped. A quote is
// special only at the start of a cell, and is doubled inside a quoted cell. ="007" is the text 007. The
// content of a quoted cell is preserved byte for byte, including line ends. A column's name is the field's
// name, so nested fields are columns like name.first. An unnamed first column is called IndexName. For
// other unnamed columns, and rows of other lengths than the header, see Options.Lenient.
//
// The separator, the line ending and the header line are detected, by searching for the names of the key
// columns. Lines above the header and rows of empty cells are skipped. Table.Notes and Table.Dialect report
// the results. The encoding is that of a byte order mark, or the one that the caller names, or UTF-8.
//
// A column's type is either declared or inferred from all its cells, starting from its previous type (see
// value.ColumnGuess). Cells are values in plain form (see value.ParsePlain), and 7.00 also counts as an
// integer. A column with other cells, such as 1.234,50, WAHR, 13.01.2024 or n/a, gets a second pass, in which
// package infer decides how to read it.
//
// An empty cell is null, except in a key. With a null word, which may be empty, an unquoted cell equal to it
// is null too, and a quoted empty cell is an empty text. Every row read from CSV has all fields.
//
// The writer keeps the order of columns, quotes only where necessary, and ends lines with \n. A file in that
// form, sorted by key, round-trips byte for byte. Unlike JSON, CSV cannot distinguish a missing field from
// null or, without a null word, from an empty text.
//
// # JSON
//
// A file is either one array of objects, possibly nested in other objects, or a sequence of objects on one or
// more lines each. A trailing comma is allowed. An object is either a plain row, whose key fields the caller
// names, or {"key":K,"fields":{...}}, which the JSON lines writer produces. The first object decides for the
// whole file: it has the second form if it has exactly these two members and fields is an object.
//
// As in CSV, a text may be a date, or an exception in a column of numbers. Numbers are exact up to
// value.MaxScale decimals (see jsonscan.RoundTiny). A missing member is a missing field, an array is a single
// value, and nested objects become fields named by path (see value.ParseJSONObject). Duplicate members are an
// error. The writers restore the nesting, with members sorted by path.
//
// # Keys
//
// A key component is a text or an integer, or bytes if declared so. With a declared type, it may be written
// as a number or as a text in any format. Otherwise, in a plain row, a JSON number is an integer and a string
// is a text; a column with both holds integers if all its texts are integers, and texts otherwise.
//
// K is a string, or an array of strings for a composite key. It carries no types, since integers are written
// as strings too, so its components are typed like CSV cells. A number in K is accepted as an integer. Bytes
// are written {"$bytes":"base64"}.
//
// Operations and command lines have no column to infer from. There a component has the type that the schema
// declares; without one, a JSON number is an integer and everything else is a text.
//
// # Errors and limits
//
// Invalid input is reported as an *Error with a line and a column, both counted from 1. In CSV the column is
// the cell's number, with its name; in JSON it counts characters. The limits are constants of this package
// and of packages table, value and key. They are checked before memory is allocated for oversized input.
package format
