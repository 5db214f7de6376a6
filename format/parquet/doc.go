// Package parquet reads and writes tables as Parquet files.
//
// Values keep their types: integers, decimals, texts, booleans, bytes, dates and times are the same,
// floating-point numbers the shortest decimals that stand for them. Fields of groups and entries of maps are
// named by path, a repeated field is a list. Written are optional columns of one type each, decimals with the
// scale of their column, timestamps with a zone in UTC, lists as JSON, exceptions as null.
//
// The package refuses lists and maps inside each other, columns with values of several types, and to hold
// more than a few thousand rows in memory.
package parquet
