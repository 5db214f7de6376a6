// Package xlsx reads and writes sheets of Excel workbooks as tables.
//
// One sheet is one table. Cells are read one row after the other, with their own types: numbers to
// the 15 digits that spreadsheets count with, dates as ISO texts, texts as they are.
//
// A workbook that is there is changed as a spreadsheet would change it: rows come and go, new ones get the
// formulas and looks of their columns, and what refers to rows follows them. Files of the workbook that this
// does not concern are copied. A text is written as a text, never as a formula, and no formula is
// overwritten.
//
// The package refuses to calculate formulas, for whose cells it reads the results that the file has, and
// to read the older .xls.
package xlsx
