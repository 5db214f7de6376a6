// Package ods reads and writes tables in OpenDocument spreadsheets, the format of LibreOffice.
//
// One sheet is one table. Reading and in-place editing work as in package xlsx, except that only whole rows
// move.
//
// It does not evaluate formulas, but reads their stored results. Encrypted files are not supported.
package ods
