package sqlquery

import "context"

// QueryWithin is Query with other limits.
func QueryWithin(ctx context.Context, memoryBytes int64, valueBytes int, source Source, sql string, fn func(Row) error) error {
	return queryWithLimits(ctx, limits{memoryBytes: memoryBytes, valueBytes: valueBytes}, source, Request{SQL: sql}, fn)
}

// QueryInSteps is Query with another budget for the functions of contracts.
func QueryInSteps(ctx context.Context, steps int64, source Source, sql string, fn func(Row) error) error {
	return queryWithLimits(ctx, limits{memoryBytes, valueBytes, steps}, source, Request{SQL: sql}, fn)
}
