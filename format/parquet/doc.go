// Package parquet reads and writes tables as Parquet files.
//
// Integers, decimals, texts, booleans, bytes, dates and times keep their types. A floating-point number is
// read as the shortest decimal that represents it. Fields of groups and entries of maps are named by path,
// and a repeated field is a list.
//
// The writer produces optional columns of one type each. Decimals have the scale of their column, timestamps
// with a zone are in UTC, lists are JSON, and exceptions are null.
//
// Nested lists and maps are not supported, nor are columns of mixed types. The package buffers at most a few
// thousand rows at a time.
package parquet
