// Package txview prepares a transaction for display: its operations, and the cells in which it disagrees with
// a branch. It reads no repository and decides nothing.
package txview

import (
	"context"
	"strings"
	"time"

	"aergo/ops/display"
	"aergo/repo"
	"aergo/repo/object"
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
	Transaction string // full transaction ID
	Short       string
	Author      string
	Written     time.Time
	Message     string
	Block       object.Hash
	Height      uint64
	Decided     time.Time
	Reason      string
	Rule        string
	Words       string // the resolver's explanation
	Operations  []Operation
	Cells       []Dispute
	MoreCells   int
}

// Dispute is a field, or a row, in which a transaction and a branch disagree.
type Dispute struct {
	Table, Key, Field string
	Rule              string
	Sides             []Side // base, ours, theirs
}

// Side is one side's value in a disputed cell, and the author of that value.
type Side struct {
	Name, Means string
	Cell        cells.Cell
	Author      string
	Time        time.Time
	Transaction string
	Block       object.Hash
}

// Operation is an operation of a transaction, or its call.
type Operation struct {
	Code, Table, Key string
	Fields           []Field
	Flags            string
}

// Field is a field that an operation sets.
type Field struct {
	Name string
	Cell cells.Cell
}

// ConflictOf prepares a conflict for display.
func ConflictOf(c repo.Conflict) Conflict {
	item := Conflict{
		Transaction: shape.TxID(c.Transaction), Short: c.Transaction.String(), Author: c.Author.Name, Written: c.Written, Message: c.Message,
		Block: c.Block, Height: c.Height, Decided: c.Decided, Reason: c.Reason.String(), Rule: shape.Rule(c.Reason), Words: cells.Line(c.Words),
		Operations: Operations(c.Operations), MoreCells: max(len(c.Cells)-MaxCells, 0),
	}
	for _, x := range c.Cells[:min(len(c.Cells), MaxCells)] {
		item.Cells = append(item.Cells, Dispute{
			Table: x.Table, Key: KeyText(x.Key), Field: x.Field, Rule: shape.Rule(x.Reason), Sides: []Side{
				sideOf("base", "what the author saw", x.Base, x.Field),
				sideOf("local", "what the branch held", x.Ours, x.Field),
				sideOf("other", "what the change wants", x.Theirs, x.Field),
			},
		})
	}
	return item
}

// FormatValues formats the values of item as their working files do. item must be the result of
// ConflictOf(c).
func (item Conflict) FormatValues(ctx context.Context, c repo.Conflict, formats *display.Revision) error {
	for i, dispute := range item.Cells {
		x := c.Cells[i]
		t, err := formats.Table(ctx, x.Table)
		if err != nil {
			return err
		}
		format := t.Column(x.Field).Format(rowkey.Append(nil, x.Key...))
		texts := format.Contrast(x.Base.Value, x.Ours.Value, x.Theirs.Value)
		for j, side := range []repo.Version{x.Base, x.Ours, x.Theirs} {
			isValue := x.Field != "" && side.Known && side.Exists && side.Words == "" && side.Delta == table.Put
			if isValue && texts[j] != "" {
				dispute.Sides[j].Cell.Text = cells.Line(texts[j])
			}
		}
	}
	return nil
}

// KeyText formats a row key for display. It returns "" for an empty key.
func KeyText(comps []rowkey.Component) string {
	if len(comps) == 0 {
		return ""
	}
	return keytext.Format(comps)
}

func sideOf(name, means string, side repo.Version, field string) Side {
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
		item.Cell = cells.Cell{Text: cells.Line(string(value.AppendJSONObject(nil, side.Fields))), Kind: "record"}
	default:
		item.Cell = cells.Of(side.Value)
	}
	if side.Known && side.Exists && side.Delta != table.Put {
		item.Cell.Text = side.Delta.String() + " " + item.Cell.Text
	}
	if w := side.By; w != nil {
		item.Author, item.Time, item.Block = w.Author.Name, w.Time, w.Block
		if w.Transaction != (repo.TxID{}) {
			item.Transaction = shape.TxID(w.Transaction)
		}
	}
	return item
}

// Operations prepares the first MaxOperations operations of a transaction for display.
func Operations(ops []repo.Operation) []Operation {
	var out []Operation
	for _, o := range ops[:min(len(ops), MaxOperations)] {
		if o.Call != nil {
			out = append(out, Operation{Code: o.CallText()})
			continue
		}
		item := Operation{Code: o.Code.String(), Table: o.Table, Key: KeyText(o.Key)}
		for _, f := range o.Fields {
			c := cells.Of(f.Enc)
			if c.Kind == "none" {
				c = cells.Cell{Text: "taken away", Kind: "absent"}
			}
			item.Fields = append(item.Fields, Field{f.Name, c})
		}
		var flags []string
		for _, flag := range []struct {
			is   table.Flags
			word string
		}{{table.Create, "create"}, {table.Exact, "exact"}, {table.Force, "force"}} {
			if o.Flags&flag.is != 0 {
				flags = append(flags, flag.word)
			}
		}
		item.Flags = strings.Join(flags, ", ")
		out = append(out, item)
	}
	return out
}
