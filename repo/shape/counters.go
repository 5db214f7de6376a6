package shape

import (
	"encoding/json"

	"aergo/table"
	"aergo/table/value"
)

// Counter says what edits have done to the cells of a column that counts.
type Counter struct {
	Table  string          `json:"table"`
	Column string          `json:"column"`
	Added  uint64          `json:"added"`        // cells to which a difference was added
	By     json.RawMessage `json:"by,omitempty"` // the sum of those differences
	Set    uint64          `json:"set"`          // cells whose number was written itself
}

// OfCounters is the shape of what edits have done to counters.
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
