// Package txview prepares a transaction for display: its operations, and the cells in which it disagrees with
// a branch. It decides nothing.
package txview

import (
	"cmp"
	"context"
	"time"

	"aergo/ops/display"
	"aergo/repo"
	"aergo/repo/shape"
	rowkey "aergo/repo/state/key"
	"aergo/server/gateway/cells"
	"aergo/table"
	"aergo/table/keytext"
	"aergo/table/value"
)

// Limits on the number of cells and operations that a page shows for one conflict.
const (
	MaxCells      = 20
	MaxOperations = 50
)

// Conflict is a conflict prepared for display.
type Conflict struct {
	Rule      string
	Words     string // the resolver's explanation
	Cells     []Dispute
	MoreCells int
}

// Dispute is a field, or a row, in which a transaction and a branch disagree.
type Dispute struct {
	Table, Field string
	Row          cells.RowTitle
	Rule         string
	Sides        []Side // base, ours, theirs
}

// Side is one side's value in a disputed cell, and the author of that value.
type Side struct {
	Name, Means string
	Cell        cells.Cell
	Author      string
	Time        time.Time
}

// ConflictOf prepares a conflict for display.
func ConflictOf(ctx context.Context, rows cells.Source, c repo.Conflict) Conflict {
	item := Conflict{Rule: shape.Rule(c.Reason), Words: cells.Line(c.Words), MoreCells: max(len(c.Cells)-MaxCells, 0)}
	for _, x := range c.Cells[:min(len(c.Cells), MaxCells)] {
		format := rows.FormatsOf(ctx, x.Table).Column(x.Field).Format(rowkey.Append(nil, x.Key...))
		texts := format.Contrast(x.Base.Value, x.Ours.Value, x.Theirs.Value)
		item.Cells = append(item.Cells, Dispute{
			Table: x.Table, Row: rows.Title(ctx, x.Table, x.Key, x.Theirs.Fields), Field: x.Field, Rule: shape.Rule(x.Reason),
			Sides: []Side{
				sideOf("base", "what the author saw", x.Base, x.Field, texts[0]),
				sideOf("local", "what the branch held", x.Ours, x.Field, texts[1]),
				sideOf("other", "what the change wants", x.Theirs, x.Field, texts[2]),
			},
		})
	}
	return item
}

// KeyText formats a row key for display. It returns "" for an empty key.
func KeyText(comps []rowkey.Component) string {
	if len(comps) == 0 {
		return ""
	}
	return keytext.Format(comps)
}

// sideOf describes one side of a cell. shown is its value in the format of the table's file.
func sideOf(name, means string, side repo.Version, field, shown string) Side {
	item := Side{Name: name, Means: means}
	switch {
	case !side.Known:
		item.Cell = cells.Cell{Text: "a value that is not here", Kind: "unknown"}
	case !side.Exists && field == "":
		item.Cell = cells.Cell{Text: "no row", Kind: "absent"}
	case !side.Exists:
		item.Cell = cells.Cell{Text: "no value", Kind: "absent"}
	case side.Words != "":
		item.Cell = cells.Cell{Text: cells.Line(side.Words), Kind: "text"}
	case field == "":
		item.Cell = cells.Cell{Text: cells.Line(listFields(&display.Table{}, nil, side.Fields)), Kind: "text"}
	default:
		item.Cell = cells.Of(side.Value)
		item.Cell.Text = cmp.Or(cells.Line(shown), item.Cell.Text)
	}
	if side.Known && side.Exists && side.Delta != table.Put {
		item.Cell.Text = describeField(side.Delta, display.Format{}, value.Field{Name: field, Enc: side.Value})
	}
	if w := side.By; w != nil {
		item.Author, item.Time = w.Author.Name, w.Time
	}
	return item
}
