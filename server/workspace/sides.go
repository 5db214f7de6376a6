package workspace

import (
	"cmp"
	"reflect"
	"slices"
	"strings"

	"aergo/ops/display"
	"aergo/ops/sheet"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/shape"
	rowkey "aergo/repo/state/key"
	"aergo/server/gateway"
	"aergo/server/gateway/cells"
	"aergo/server/gateway/txview"
	"aergo/table"
	"aergo/table/value"
)

// conflict is an unresolved conflict ([repo.OpenCell]), prepared for display.
type conflict struct {
	ID                   conflictID
	Table, Key, Field    string
	Row                  cells.RowTitle
	Summary              string
	Rest                 string // the row's other cells
	Sides                []side // the branch's own side comes first
	Tx                   string // ID of the waiting transaction, if Table is empty
	IsSchema             bool
	MayKeepBoth, MayType bool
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
	Cause, Refusal string             // see repo.Claim
	Later          []txview.Operation // those of the first transactions that wait with this one
}

// sideField is one field of a row that is offered, as a whole, as one way to resolve a conflict (a [side]).
type sideField struct{ Name, Text string }

// Limits on the sides and fields that the page shows for one conflict.
const (
	maxSides      = 12
	maxSideFields = 30
)

func describeConflict(v gateway.Visit, formats *display.Revision, at object.Hash, c *repo.OpenCell) (conflict, error) {
	item := conflict{
		ID: idOf(c), Table: c.Table, Key: txview.KeyText(c.Key), Field: c.Field, Summary: c.Summary,
		IsSchema: c.Table != "" && len(c.Key) == 0, MayKeepBoth: c.IsBetweenRows() && !c.RefusesBoth,
	}
	if len(c.Key) > 0 && c.Field != "" && !sheet.IsReserved(c.Table) {
		item.MayType = c.TakesValue()
		item.Rest = describeRest(v, at, c.Table, c.Key, c.Field)
	}
	rows := v.Rows(at.String())
	item.Row = rows.Title(v.Context(), c.Table, c.Key, c.Ours.Fields)
	item.Row.Name = cmp.Or(cells.Line(c.Name), item.Row.Name)
	d := sideDescriber{cell: c, formats: &display.Table{}}
	d.describeOperations = func(ops []repo.Operation) []txview.Operation { return txview.Operations(v.Context(), rows, ops) }
	if c.Table != "" {
		var err error
		if d.formats, err = formats.Table(v.Context(), c.Table); err != nil {
			return item, err
		}
		d.schema, _ = v.Repository().Schema(v.Context(), c.Table, at.String()) // the table may have been dropped
	}

	others := distinctClaims(c.Others)
	d.claims = append([]repo.Claim{{Version: c.Ours}}, others[:min(len(others), maxSides)]...)
	item.Sides = []side{d.describe(d.claims[0], chooseOurs)}
	for _, x := range d.claims[1:] {
		choice := chooseTheirs
		if x.By != nil && (len(others) > 1 || c.Table == "") {
			choice = shape.TxID(x.By.Transaction)
		}
		item.Sides = append(item.Sides, d.describe(x, choice))
	}

	switch {
	case c.Table == "":
		item.Sides[0] = side{Choice: chooseOurs, Words: "Discard the change"}
		item.Tx = item.Sides[1].Tx
	case item.MayKeepBoth:
		item.Summary = "Different rows were added with the same key."
	case len(others) > 0 && others[0].Cause != "":
	case len(others) > 0 && others[0].Waits:
		item.Summary = cmp.Or(item.Summary, "The other change was not applied: it conflicts with this side, or breaks a rule.")
	case c.Field == "" && !item.IsSchema:
		item.Summary = "One side deleted the row, and the other edited it."
	}
	nameSides(item.Sides, slices.ContainsFunc(c.Others, func(x repo.Claim) bool { return x.IsOwn }))
	return item, nil
}

// nameSides sets the titles and buttons. It calls no side local if the user's own value is only listed.
func nameSides(sides []side, listsOwn bool) {
	for i := range sides {
		s := &sides[i]
		s.Title, s.Button = "Other", "Take other"
		if i == 0 {
			s.Title, s.Button = "Local", "Keep local"
		}
		if listsOwn && i == 0 {
			s.Title, s.Button = "From the origin", "Keep this"
		} else if listsOwn {
			s.Title, s.Button = "Not shown", "Take this"
		}
		if s.By != nil {
			s.Button += ", by " + s.By.Author.Name
		}
	}
}

// distinctClaims removes each of a conflict's competing alternatives that differs from an earlier alternative
// only in its author.
func distinctClaims(all []repo.Claim) (out []repo.Claim) {
	for _, x := range all {
		isSame := func(other repo.Claim) bool {
			other.By, other.IsOwn = x.By, x.IsOwn
			return reflect.DeepEqual(other, x)
		}
		if !slices.ContainsFunc(out, isSame) {
			out = append(out, x)
		}
	}
	return out
}

// sideDescriber describes the sides of one conflict in words.
type sideDescriber struct {
	cell    *repo.OpenCell
	claims  []repo.Claim // the claims of all sides on the page
	formats *display.Table
	schema  *table.Schema

	describeOperations func([]repo.Operation) []txview.Operation
}

func (w sideDescriber) describe(x repo.Claim, choice string) side {
	out, field := side{Choice: choice, By: x.By, Cause: x.Cause, Refusal: display.DescribeRefusal(x.Refusal)}, w.cell.Field
	switch {
	case x.Waits:
		out.Words, out.Operations = "Apply the whole change", w.describeOperations(x.Operations)
		for _, later := range x.Dependents[:min(len(x.Dependents), maxSides)] {
			out.Later = append(out.Later, w.describeOperations(later.Operations)...)
		}
		if x.By != nil {
			out.Tx = shape.TxID(x.By.Transaction)
		}
	case !x.Known:
		out.Words = "A value that this clone does not have"
	case x.Words != "":
		out.Words = x.Words
	case len(w.cell.Key) == 0:
		out.Words = w.describeSchema(x.Version)
	case field == "" && !x.Exists:
		out.Words = "Row deleted"
	case field == "" && len(x.Edited) > 0:
		out.Words, out.Fields = "Row edited", w.fields(x.Edited)
	case field == "":
		out.Fields = w.fields(x.Fields)
	default:
		out.Text = w.text(field, x.Value)
		if len(w.claims) == 2 {
			other := w.claims[0]
			if choice == chooseOurs {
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
