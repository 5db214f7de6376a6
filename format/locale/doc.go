// Package locale reads and writes numbers, booleans and dates as people and spreadsheets have them in
// cells: 1.234,50 and $2,450.50 and 2.4E+03, WAHR and FALSE, 13.01.2024 and 1/13/24 8:30 PM. The plain form
// of a value is package value's.
//
// It refuses what may be a text: telephone numbers, codes that begin with a zero, units, versions.
package locale
