// Package columnar reads tables column by column: only the fields that a query needs, on all processors, in
// batches of a few hundred rows. It filters rows, aggregates groups, looks up rows by value, and joins tables
// by their keys. An open repository caches the most recently read columns.
//
// Values compare as they do in SQL: see [Field.AppendKey]. A value that does not fit the type of its column
// is called irregular. Rows with irregular values pass every condition and are not aggregated, so the caller
// must evaluate them. The package does not parse SQL.
package columnar
