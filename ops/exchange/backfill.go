package exchange

import "fmt"

// Backfill is a column that a migration has filled by statements of its own, which a merge cannot repeat.
type Backfill struct {
	Table  string `json:"table"`
	Column string `json:"column"`
	Rows   uint64 `json:"rows"` // added by the other side
}

func (b Backfill) String() string {
	rows, them := "rows", "them"
	if b.Rows == 1 {
		rows, them = "row", "it"
	}
	return fmt.Sprintf("%d %s of %s came after the backfill of %s; repeat its UPDATE for %s", b.Rows, rows, b.Table, b.Column, them)
}
