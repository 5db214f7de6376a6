package sqlquery

import (
	"context"

	"aergo/sql/builtin"
)

// QueryWithin runs a query that reads no table, with the given limits on memory and on the size of a value.
func QueryWithin(ctx context.Context, memoryBytes int64, valueBytes int, sql string, fn func(Row) error) error {
	return Engine{MemoryBytes: memoryBytes, valueBytes: valueBytes}.Query(ctx, Request{SQL: sql}, fn)
}

// QueryInSteps runs a query with the given step budget for contract functions, or the default for 0.
func QueryInSteps(ctx context.Context, steps int64, source builtin.Source, sql string, fn func(Row) error) error {
	return Engine{Source: source, MemoryBytes: 512 << 20, steps: steps}.Query(ctx, Request{SQL: sql}, fn)
}
