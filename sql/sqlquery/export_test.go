package sqlquery

import (
	"context"

	"github.com/ncruces/go-sqlite3"

	"aergo/sql/dialect"
)

// QueryWithin is like Query, but with the given limits on memory and on the size of a value.
func QueryWithin(ctx context.Context, memoryBytes int64, valueBytes int, source Source, sql string, fn func(Row) error) error {
	return queryWithLimits(ctx, limits{memoryBytes: memoryBytes, valueBytes: valueBytes}, source, Request{SQL: sql}, fn)
}

// QueryInSteps is like Query, but with the given step budget for contract functions.
func QueryInSteps(ctx context.Context, steps int64, source Source, sql string, fn func(Row) error) error {
	return queryWithLimits(ctx, limits{memoryBytes: memoryBytes, valueBytes: valueBytes, steps: steps}, source, Request{SQL: sql}, fn)
}

// QueryJoiningFrom is like Query, but runs a join in batches if its scan has at least the given number of
// rows.
func QueryJoiningFrom(ctx context.Context, rows uint64, source Source, sql string, fn func(Row) error) error {
	most := limitsOf(memoryBytes)
	most.minJoinRows = rows
	return queryWithLimits(ctx, most, source, Request{SQL: sql}, fn)
}

// IsBatchJoin reports whether the first attempt at a query would run as a batch join, provided that its scan
// has any rows.
func IsBatchJoin(ctx context.Context, source Source, sql string) (is bool, err error) {
	script, words, err := dialect.Parse(sql)
	if err != nil {
		return false, err
	}
	most := limitsOf(memoryBytes)
	most.minJoinRows = 1
	s := newSession(ctx, most, source, "", words)
	defer s.Close()

	st, err := script[0].Load()
	if err != nil {
		return false, err
	}
	err = s.tryStatement(st, func(_ *sqlite3.Stmt, q *dialect.Query) error {
		join, err := s.planBatchJoin(q)
		is = join != nil
		return err
	})
	return is, err
}
