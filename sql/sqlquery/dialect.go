package sqlquery

import "aergo/internal/problem"

// The names of the dialects of SQL.
const (
	AergoDialect    = "aergo"
	PostgresDialect = "postgres"
)

// CheckDialect fails unless name is that of a dialect, or is empty, which means AergoDialect.
func CheckDialect(name string) error {
	if name == "" || name == AergoDialect || name == PostgresDialect {
		return nil
	}
	return problem.Usagef("use postgres or aergo", "there is no SQL dialect %.40q", name)
}
