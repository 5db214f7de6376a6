// Package dialect translates aergo's SQL into statements for SQLite. The two dialects differ in six ways:
//
//   - Numbers are exact. SQLite has only 64-bit integers and floats, and silently reads a decimal as a float.
//     Here a decimal is the text of its digits, with a collation that compares numerically, and arithmetic on
//     it is a function call.
//   - Dates are compared as points in time.
//   - Truth values and bytes equal the texts that show them.
//   - An exception, which is a text in a column of numbers or dates, is shown but left out of computations.
//   - A table can be read at an earlier revision: orders AS OF 'v1'.
//   - A nested field is a column: address.city.
//
// The package parses SELECT as SQLite does, infers the kind of each expression, and writes the statement out
// again. It reads no repository, but looks tables up in a Catalogue.
package dialect
