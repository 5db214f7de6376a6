package shape

import (
	"encoding/json"
	"fmt"
	"strings"

	rowkey "aergo/repo/state/key"
	"aergo/repo/words"
	"aergo/table/derived"
	"aergo/table/keytext"
)

// Stale lists the cells of one column that hold outdated results of spreadsheet formulas.
type Stale struct {
	Table  string            `json:"table"`
	Column string            `json:"column"`
	Count  uint64            `json:"count"`
	Keys   []json.RawMessage `json:"keys"` // keys of the first derived.MaxNamed rows
}

// OfStale returns the JSON form of a list of columns with outdated formula results, or nil if the list is
// empty.
func OfStale(list []derived.Stale) []Stale {
	return mapOrNil(list, func(s derived.Stale) Stale {
		return Stale{Table: s.Table, Column: s.Column, Count: s.Count, Keys: mapOrNil(s.First, storedKey)}
	})
}

// storedKey returns the JSON of a stored row's encoded key.
func storedKey(tuple []byte) json.RawMessage {
	comps, _ := rowkey.Decode(tuple) // cannot fail on the key of a stored row
	return Key(comps)
}

// StaleWords returns a warning that a column holds outdated results of a workbook's formulas.
func StaleWords(s derived.Stale) string {
	const namedRows = 3
	var keys []string
	for _, tuple := range s.First[:min(len(s.First), namedRows)] {
		comps, _ := rowkey.Decode(tuple) // cannot fail on the key of a stored row
		keys = append(keys, keytext.Format(comps))
	}
	rows := "row " + keys[0]
	if s.Count > 1 {
		rows = "rows " + strings.Join(keys, ", ")
	}
	if s.Count > namedRows {
		rows += fmt.Sprintf(" and %d more", s.Count-namedRows)
	}
	return words.Clean(fmt.Sprintf("column %s of %s has outdated formula results in %s; "+
		"to recalculate them, save the workbook in a spreadsheet and run aergo sync", s.Column, s.Table, rows))
}
