package builtin

import "aergo/internal/problem"

// The names of the dialects of SQL. aergo's only reads: it answers the views that were stored in it.
const (
	AergoDialect    = "aergo"
	PostgresDialect = "postgres"
)

// CheckDialect fails unless name is that of a dialect, or is empty, which means PostgresDialect.
func CheckDialect(name string) error {
	if name == "" || name == AergoDialect || name == PostgresDialect {
		return nil
	}
	return problem.Usagef("use postgres or aergo", "there is no SQL dialect %.40q", name)
}
