// Package columnar reads tables column by column: only the fields that a question names, on all processors, and in
// batches of some hundred rows. It leaves out rows that cannot fulfil a condition, adds up rows that agree in some
// columns, and finds rows by their values. An open repository keeps the columns that were read last.
//
// Values compare as they do in SQL: see [Field.AppendKey]. A value that does not fit its column, such as an exception, is
// irregular. The package refuses to judge those: their rows pass every condition, and are not added up. It knows no SQL.
package columnar
