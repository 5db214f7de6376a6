package shape

import (
	"encoding/json"

	"aergo/table"
	"aergo/table/value"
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
	var out []Counter
	for _, t := range all {
		c := Counter{Table: t.Table, Column: t.Column, Added: t.Added, Set: t.Set}
		if len(t.By) > 0 {
			c.By = value.AppendJSON(nil, t.By)
		}
		out = append(out, c)
	}
	return out
}
