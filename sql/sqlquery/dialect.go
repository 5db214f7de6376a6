package sqlquery

// The names of the dialects of SQL.
const (
	AergoDialect    = "aergo"
	PostgresDialect = "postgres"
)
