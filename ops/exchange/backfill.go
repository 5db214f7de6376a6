package exchange

import "fmt"

// Backfill is a column or a table that a migration has filled by statements of its own, which a merge cannot
// repeat.
type Backfill struct {
	Table  string `json:"table"`
	Column string `json:"column"` // empty if Into is set
	Rows   uint64 `json:"rows"`   // added by the other side
	// Into is a table to which the migration has added rows with values from the rows of Table.
	Into string `json:"into,omitempty"`
}

func (b Backfill) String() string {
	rows, them := "rows", "them"
	if b.Rows == 1 {
		rows, them = "row", "it"
	}
	filled, statement := b.Column, "UPDATE"
	if b.Into != "" {
		filled, statement = "table "+b.Into, "INSERT ... SELECT"
	}
	return fmt.Sprintf("%d %s of %s came after the backfill of %s; repeat its %s for %s", b.Rows, rows, b.Table, filled, statement, them)
}
