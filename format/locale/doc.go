// Package locale parses and formats numbers, booleans and dates as people and spreadsheets write them:
// 1.234,50, $2,450.50 and 2.4E+03; WAHR and FALSE; 13.01.2024 and 1/13/24 8:30 PM. It converts to and from
// the plain form that package value defines.
//
// It does not parse cells that may be texts, such as phone numbers, codes with a leading zero, quantities
// with units, or version numbers.
package locale
