// Package columnar reads tables column by column: only the fields that a query names, on all processors, in
// batches of a few hundred rows. It filters rows, aggregates groups, and finds rows by their values. An
// open repository caches the most recently read columns.
//
// Values compare as they do in SQL: see [Field.AppendKey]. A value that does not fit its column, such as an
// exception, is irregular. The package does not judge those: their rows pass every condition, and are not
// aggregated. It knows no SQL.
package columnar
