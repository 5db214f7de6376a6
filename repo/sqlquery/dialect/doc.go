// Package dialect turns aergo's SQL into statements that SQLite runs. They differ in six things:
//
//   - Numbers are exact. SQLite has 64-bit integers and floats, and takes decimals for floats without a word. Here a
//     decimal is the text of its digits with a collation that compares by amount, and arithmetic on it is a call of a
//     function.
//   - Dates are compared by the moments that they mean.
//   - An exception, a text among numbers or dates, is shown and not computed with.
//   - A table can be read as it was: orders AS OF 'v1'.
//   - A field that is nested is a column, address.city.
//   - A count of all rows, or of a range of keys, is known without reading them.
//
// The package reads SELECT as SQLite does, finds out what kind of value each expression has, and writes it anew. Of a
// statement that changes rows it makes the query which finds them, with the values that they get. It knows no
// repository: a Catalogue tells it which tables there are.
package dialect
