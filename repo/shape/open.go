package shape

import (
	"encoding/json"

	"aergo/repo"
)

// OpenCell is a cell with the value that a branch shows, and the values that compete with it or once did.
type OpenCell struct {
	Table  string          `json:"table"`
	Key    json.RawMessage `json:"key"` // null if it is the table's schema
	Field  string          `json:"field"`
	Ours   Side            `json:"ours"`
	Others []Claim         `json:"others"`
	Name   string          `json:"name,omitempty"` // of the row, from a field called name or title
	// Summary puts a conflict of schemas into words.
	Summary string `json:"summary,omitempty"`
}

// Claim is a value that is not shown. If it is "transaction", it has the operations of one in its place.
type Claim struct {
	Side
	Operations []Operation `json:"operations,omitempty"`
}

// OfOpenCells are the shapes of open cells.
func OfOpenCells(cells []repo.OpenCell) []OpenCell { return mapSlice(cells, OfOpenCell) }

// OfOpenCell is the shape of an open cell.
func OfOpenCell(c repo.OpenCell) OpenCell {
	return OpenCell{
		Table: c.Table, Key: Key(c.Key), Name: c.Name, Field: c.Field, Ours: ofSide(c.Ours, c.Field), Others: OfClaims(c.Others, c.Field),
		Summary: c.Summary,
	}
}

// OfClaims are the shapes of the values that compete with the one shown in a field.
func OfClaims(list []repo.Claim, field string) []Claim {
	out := make([]Claim, len(list))
	for i, c := range list {
		if out[i].Side = ofSide(c.Version, field); c.Waits {
			out[i].Is, out[i].Operations = "transaction", OfOperations(c.Operations)
		}
	}
	return out
}
