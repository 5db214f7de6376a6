package pgschema

import "aergo/sql/pgtype"

// parseType returns the type that a column's notes declare.
func parseType(declared, _ string) (pgtype.Type, pgtype.Mod, error) {
	return pgtype.ParseType(declared)
}
