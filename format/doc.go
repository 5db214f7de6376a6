// Package format reads and writes tables as CSV, JSON and JSON lines, and keys as people write them.
//
// # CSV
//
// As in RFC 4180: double quotes, a header line with the columns' names. Blank lines are skipped. A quote
// opens a cell only at its beginning, and is doubled inside a quoted one; elsewhere it is a character. ="007"
// is the text 007. What a quoted cell holds is kept byte by byte, line ends and all. A column is named by the
// field's name as it is, so nested fields are columns like name.first. A first column without a name is
// called IndexName.
//
// What stands between cells, the line ends and the line of the header are found out: they are those with
// which the names of the key's columns are found. What is above the header is left out, and so are rows of
// empty cells. UTF-16 is recognised; other encodings are named by the caller. Table.Notes and Table.Dialect
// say what was found.
//
// A column's type is stated, or inferred over the whole column (see table.ColumnGuess), from the type on that
// it had so far. Cells are values in plain form (see value.ParsePlain), and 7.00 is an integer as well.
// Columns that have other cells, such as 1.234,50, WAHR, 13.01.2024 or n/a, are looked at a second time, and
// package infer decides how they are read. Without a null word an empty cell is an empty text, and null in a
// column of numbers, bools, dates or lists. With one, a cell that is exactly the word and not quoted is null;
// the empty word is allowed, and then only a quoted empty cell is an empty text. Every row read from CSV has
// all fields.
//
// The writer puts the key's columns first, quotes only what must be quoted, and ends lines
// in \n: what such a file held, sorted by key, comes back byte by byte. CSV does not tell a
// missing field from an empty text or, without a null word, from null; JSON does.
//
// # JSON
//
// A file is one array of objects, which may be a member of others, or objects one after the
// other: each on a line, or over several. A comma may stand behind the last. An object is a plain row, whose
// key fields are named by the caller, or {"key":K,"fields":{...}} as the JSON lines writer makes it. The
// first object decides for the file: it is of the second form if its members are exactly these two and fields
// holds an object.
//
// Texts may be dates, or exceptions among numbers, as cells of CSV are. A number has value.MaxScale decimals
// at most: see jsonscan.RoundTiny. Else numbers are exact, null is null, a missing member is a missing field,
// arrays are one value, and nested objects are fields named by path (see value.ParseJSONObject). Members
// stand once. The writers give the nesting back, members ascending by path.
//
// # Keys
//
// A key's component is text or an integer; bytes where the type is stated. Of a stated type it may be written
// as a number or as a text, in all formats. Else, in a plain row, a JSON number is an integer and a string is
// text; a column with both has integers if all its texts are ones, and texts otherwise. K is a string, or an
// array of strings for a composite key, and says nothing of types: integers are written as strings too. So
// components in K are typed like CSV cells: by the stated type, or inferred over the whole column. A number
// is accepted in K and is an integer. Bytes are {"$bytes":"base64"}.
//
// In operations and on the command line, where there is no column to infer from, a component is of the type
// that the schema states; without one a JSON number is an integer and everything else is text.
//
// # Errors and limits
//
// What is wrong in the input is reported as an *Error with line and column, both from 1. In CSV the column is
// the cell's number and bears its name; in JSON it counts characters. The limits are constants of this
// package, of table, value and key, and are checked before memory is spent on what exceeds them.
//
// The package knows values, keys and rows. It refuses to open files, to read state, and to guess at code
// pages.
package format
