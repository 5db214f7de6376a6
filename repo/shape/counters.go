package shape

import (
	"encoding/json"

	"aergo/table"
)

// Counter summarizes the edits of a counter column.
type Counter struct {
	Table  string          `json:"table"`
	Column string          `json:"column"`
	Added  uint64          `json:"added"`        // cells to which a difference was added
	By     json.RawMessage `json:"by,omitempty"` // the sum of the added differences
	Set    uint64          `json:"set"`          // cells that were set to a literal number
}

// OfCounters returns the JSON form of the edits of counter columns.
func OfCounters(all table.Tallies) []Counter {
	return mapOrNil(all, func(t table.Tally) Counter {
		c := Counter{Table: t.Table, Column: t.Column, Added: t.Added, Set: t.Set}
		if len(t.By) > 0 {
			c.By = Value(t.By)
		}
		return c
	})
}
