// Package ods reads and writes sheets of OpenDocument spreadsheets, which LibreOffice saves, as tables.
//
// One sheet is one table. Cells are read, and a file that is there is changed, as package xlsx does it; only
// whole rows move.
//
// The package refuses to calculate formulas, for whose cells it reads the results that the file has, and to
// open encrypted files.
package ods
