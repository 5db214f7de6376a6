// Package dialect turns aergo's SQL into statements that SQLite runs. They differ in six things:
//
//   - Numbers are exact. SQLite has 64-bit integers and floats, and takes decimals for floats without a word.
//     Here a decimal is the text of its digits with a collation that compares by amount, and arithmetic on it
//     is a call of a function.
//   - Dates are compared by the moments that they mean.
//   - An exception, a text among numbers or dates, is shown and not computed with.
//   - A table can be read as it was: orders AS OF 'v1'.
//   - A field that is nested is a column, address.city.
//   - A count of all rows, or of a range of keys, is known without reading them.
//
// The package parses SELECT as SQLite does, infers the kind of each expression, and writes the statement
// again. A statement that changes rows becomes a query that finds those rows and their new values. The
// package knows no repository: a Catalogue tells it which tables exist.
package dialect
