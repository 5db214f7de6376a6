package sqlquery

import "context"

// QueryWithin is like Query, but with the given limits on memory and on the size of a value.
func QueryWithin(ctx context.Context, memoryBytes int64, valueBytes int, source Source, sql string, fn func(Row) error) error {
	return queryWithLimits(ctx, limits{memoryBytes: memoryBytes, valueBytes: valueBytes}, source, Request{SQL: sql}, fn)
}

// QueryInSteps is like Query, but with the given step budget for contract functions.
func QueryInSteps(ctx context.Context, steps int64, source Source, sql string, fn func(Row) error) error {
	return queryWithLimits(ctx, limits{memoryBytes: memoryBytes, valueBytes: valueBytes, steps: steps}, source, Request{SQL: sql}, fn)
}
