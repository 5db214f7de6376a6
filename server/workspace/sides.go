package workspace

import (
	"cmp"
	"strings"

	"aergo/ops/choices"
	"aergo/ops/display"
	"aergo/ops/sheet"
	"aergo/repo"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/server/gateway"
	"aergo/server/gateway/cells"
	"aergo/server/gateway/txview"
	"aergo/table"
	"aergo/table/value"
)

// conflict is an unresolved conflict ([repo.OpenCell]), prepared for display.
type conflict struct {
	ID                conflictID
	Table, Key, Field string
	Row               cells.RowTitle
	Summary           string
	Rest              string // the row's other cells
	Sides             []side // the branch's own side comes first
	Tx                string // ID of the waiting transaction, if Table is empty
	Kind              choices.Kind
	// Further has the choices that apply a waiting transaction in another way, or answer a question. Both and
	// Typed are nil unless they are offered.
	Further     []choices.Choice
	Both, Typed *choices.Choice
}

// side is one way to resolve a conflict.
type side struct {
	Choice     string
	Text       string            // a value
	Passages   []display.Passage // a long value, with the words marked that the other side lacks
	Words      string            // a description, in place of a value
	Fields     []sideField
	Operations []txview.Operation // the operations of a waiting transaction
	Tx         string             // the waiting transaction's ID
	By         *repo.Writer

	Title, Button  string
	Size           string
	Cause, Refusal string             // see repo.Claim
	Later          []txview.Operation // those of the first transactions that wait with this one
}

// sideField is one field of a row that is offered, as a whole, as one way to resolve a conflict (a [side]).
type sideField struct{ Name, Text string }

// Limits on the later changes and the fields that the page shows for one conflict.
const (
	maxLater      = 12
	maxSideFields = 30
)

func describeConflict(v *gateway.Visit, at object.Hash, c *choices.Conflict) (conflict, error) {
	item := conflict{ID: idOf(&c.OpenCell), Table: c.Table, Key: txview.KeyText(c.Key), Field: c.Field, Summary: c.Explanation(), Kind: c.Kind}
	isEditable := c.Kind == choices.InCell && !sheet.IsReserved(c.Table)
	if isEditable {
		item.Rest = describeRest(v, at, c.Table, c.Key, c.Field)
	}
	rows := v.Rows(at.String())
	item.Row = rows.Title(v.Context(), c.Table, c.Key, c.Ours.Fields)
	if c.Row.Title != "" && (c.Name != "" || !c.Ours.Exists) { // the branch lacks the row, or its name may be in conflict
		item.Row.Name = cells.Line(c.Row.Title)
	}
	d := sideDescriber{cell: c, formats: &display.Table{}}
	d.describeOperations = func(ops []repo.Operation) []txview.Operation { return txview.Operations(v.Context(), rows, ops) }
	if c.Table != "" {
		var err error
		if d.formats, err = rows.Formats.Table(v.Context(), c.Table); err != nil {
			return item, err
		}
		d.schema, _ = v.Repository().Schema(v.Context(), c.Table, at.String()) // the table may have been dropped
	}

	for _, choice := range c.Choices {
		if choice.Action == choices.Keep || choice.Action == choices.Take {
			d.claims = append(d.claims, choice.Side.Claim)
		}
	}
	for _, choice := range c.Choices {
		switch choice.Action {
		case choices.Keep, choices.Take:
			item.Sides = append(item.Sides, d.describe(choice))
		case choices.ApplyRest, choices.Answer, choices.RunAgain:
			item.Further = append(item.Further, choice)
		case choices.KeepBoth:
			item.Both = &choice
		case choices.SetValue:
			if isEditable {
				item.Typed = &choice
			}
		}
	}
	for i := 0; !c.Offers(choices.Keep) && i < min(len(c.Sides), 1+choices.MaxOthers); i++ { // sides without a button
		item.Sides = append(item.Sides, d.describe(choices.Choice{Side: &c.Sides[i]}))
	}
	if c.Kind == choices.InChange {
		item.Sides[0].Words, item.Tx = "Discard the change", c.Sides[1].TransactionID()
	}
	return item, nil
}

// titleOf returns the heading of a side.
func (w sideDescriber) titleOf(side *choices.Side) string {
	switch {
	case side.Role == choices.Local:
		return "Local"
	case side.Role == choices.Origin:
		return "From the origin"
	case w.cell.Sides[0].Role == choices.Origin:
		return "Not shown"
	}
	return "Other"
}

// sideDescriber describes the sides of one conflict in words.
type sideDescriber struct {
	cell    *choices.Conflict
	claims  []repo.Claim // the claims of all sides on the page
	formats *display.Table
	schema  *table.Schema

	describeOperations func([]repo.Operation) []txview.Operation
}

func (w sideDescriber) describe(choice choices.Choice) side {
	x, field := choice.Side, w.cell.Field
	out := side{
		Choice: choice.ID, Title: w.titleOf(x), Button: choice.Words, Size: choice.Size, By: x.By,
		Cause: x.Cause, Refusal: display.DescribeRefusal(choice.Refusal),
	}
	switch x.Content {
	case choices.Change:
		out.Words, out.Operations, out.Tx = "Apply the whole change", w.describeOperations(x.Operations), x.TransactionID()
		if choice.ID == "" {
			out.Words = "The same change"
		}
		for _, later := range x.Dependents[:min(len(x.Dependents), maxLater)] {
			out.Later = append(out.Later, w.describeOperations(later.Operations)...)
		}
	case choices.Unknown:
		out.Words = "A value that this clone does not have"
	case choices.Described:
		out.Words = x.Words
	case choices.Definition:
		out.Words = w.describeSchema(x.Version)
	case choices.Deletion:
		out.Words = "Row deleted"
	case choices.EditedRow:
		out.Words, out.Fields = "Row edited", w.fields(x.Edited)
	case choices.WholeRow:
		out.Fields = w.fields(x.Fields)
	case choices.Value:
		out.Text = w.text(field, x.Value)
		if len(w.claims) == 2 {
			other := w.claims[0]
			if choice.Action == choices.Keep {
				other = w.claims[1]
			}
			out.Passages = cells.Words(other.Value, x.Value)
		}
	}
	if out.Text+out.Words == "" && len(out.Fields) == 0 {
		out.Words = "Empty"
	}
	return out
}

// text formats a value as the table's working file displays it, but without rounding if rounding would make
// two sides of the conflict look alike.
func (w sideDescriber) text(column string, enc []byte) string {
	if cellText(enc) == "" {
		return ""
	}
	values := [][]byte{enc}
	for _, x := range w.claims {
		if column == w.cell.Field {
			values = append(values, x.Value)
		}
		for _, f := range x.Fields {
			if f.Name == column {
				values = append(values, f.Enc)
			}
		}
	}
	format := w.formats.Column(column).Format(rowkey.Append(nil, w.cell.Key...))
	return cells.Lines(format.Contrast(values...)[0])
}

func (w sideDescriber) fields(all []value.Field) (out []sideField) {
	for _, f := range all[:min(len(all), maxSideFields)] {
		out = append(out, sideField{f.Name, cells.Line(w.text(f.Name, f.Enc))})
	}
	if len(all) > maxSideFields {
		out = append(out, sideField{"…", "more columns"})
	}
	return out
}

// describeSchema describes the effect on the table of choosing x in a schema conflict.
func (w sideDescriber) describeSchema(x repo.Version) string {
	field, text := w.cell.Field, cellText(x.Value)
	part, id, _ := table.SplitPartField(field)
	name := id
	if c, ok := w.schema.For(id); ok {
		name = c.Name
	}

	switch {
	case part == table.DroppedPart && text == "true":
		return "Drop the column " + name
	case part == table.DroppedPart:
		return "Keep the column " + name
	case part == table.NamePart:
		return "Name the column " + cmp.Or(text, id)
	case part == table.TypePart && text == "":
		return "Give " + name + " its first type"
	case part == table.TypePart:
		typeName, _, _ := strings.Cut(text, " ")
		return "Give " + name + " the type " + typeName
	case part == table.CounterPart && text == "true":
		return "Make " + name + " a counter"
	case part == table.CounterPart:
		return "Make " + name + " a plain number"
	case field == table.DroppedField && text == "true":
		return "Drop the table"
	case field == table.DroppedField:
		return "Keep the table"
	case field == table.NameField:
		return "Name the table " + cmp.Or(text, "as before")
	case field == "":
		return "This side's columns and rules"
	case text == "":
		return "Do without " + table.DescribeSchemaField(field)
	}
	if c, ok := table.ParseColumn(field, x.Value); ok {
		return "Have the column " + c.Name + ", of type " + c.Type.String()
	}
	return "Set " + table.DescribeSchemaField(field) + " to " + text
}
