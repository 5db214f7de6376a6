// Package xlsx reads and writes tables in Excel workbooks.
//
// One sheet is one table. Cells are read row by row with their own types: numbers to the 15 digits that
// spreadsheets keep, dates as ISO 8601 texts, and texts as they are.
//
// An existing workbook is edited as a spreadsheet would edit it: rows are inserted and deleted, new rows get
// the formulas and styles of their columns, and references are adjusted. Unaffected parts of the archive are
// copied. A text is never written as a formula, and no formula is overwritten.
//
// It does not evaluate formulas, but reads their stored results. The older .xls format is not supported.
package xlsx
