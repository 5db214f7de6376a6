package txview

import (
	"cmp"
	"context"
	"strings"

	"aergo/ops/display"
	"aergo/repo"
	rowkey "aergo/repo/state/key"
	"aergo/server/gateway/cells"
	"aergo/table"
	"aergo/table/migration"
	"aergo/table/value"
)

// Operation is an operation of a transaction, or its call, in words.
type Operation struct {
	Table string // empty if Words says everything
	Row   cells.RowTitle
	Words string // such as "subtract 5 from Stock"
}

// Operations puts the first MaxOperations operations of a transaction into words.
func Operations(ctx context.Context, rows cells.Source, ops []repo.Operation) []Operation {
	var out []Operation
	for _, o := range ops[:min(len(ops), MaxOperations)] {
		switch bookkeeping := cells.DescribeBookkeeping(o.Table); {
		case o.Call != nil:
			out = append(out, Operation{Words: cells.Lines(o.CallText())})
		case bookkeeping != "":
			out = append(out, Operation{Words: bookkeeping})
		case o.Table == repo.TrackedFilesTable:
			out = append(out, Operation{Words: cells.Line("Changed the file " + KeyText(o.Key))})
		default:
			words := describeOperation(rows.FormatsOf(ctx, o.Table), o)
			out = append(out, Operation{o.Table, rows.Title(ctx, o.Table, o.Key, o.Fields), cells.Lines(words)})
		}
	}
	return out
}

func describeOperation(formats *display.Table, o repo.Operation) string {
	tuple := rowkey.Append(nil, o.Key...)
	switch {
	case o.Code == table.Del:
		return "delete the row"
	case o.Code == table.Replace:
		return "replace the row by " + listFields(formats, tuple, o.Fields)
	case len(o.Fields) == 0:
		return "add the row"
	case o.Code == table.Insert:
		return "add the row with " + listFields(formats, tuple, o.Fields)
	}

	var clauses []string
	for _, f := range o.Fields {
		if o.Code == table.Define {
			clauses = append(clauses, describeDefinition(f))
		} else {
			clauses = append(clauses, describeField(o.Code, formats.Column(f.Name).Format(tuple), f))
		}
	}
	return strings.Join(clauses, ", ")
}

// describeDefinition says what an operation does to one field of a schema.
func describeDefinition(f value.Field) string {
	if words := migration.Describe(f.Name, f.Enc); words != "" && !value.Absent(f.Enc) {
		return cells.Line(words)
	}
	return "set " + table.DescribeSchemaField(f.Name) + " to " + cells.Of(f.Enc).Text
}

// describeField says what an operation does to one field.
func describeField(code table.Code, format display.Format, f value.Field) string {
	cell, name := cells.InFormat(format, f.Enc), cells.Line(f.Name)
	cell.Text = cmp.Or(cell.Exact, cell.Text)
	plain := cells.Of(f.Enc).Text
	switch {
	case code == table.Incr && strings.HasPrefix(plain, "-"):
		amount, _ := value.ParsePlain(nil, value.TypeAny, []byte(plain[1:])) // a number without its sign is a number
		return "subtract " + cells.Line(format.Exact(amount)) + " from " + name
	case code == table.Incr || code == table.Append:
		return "add " + cell.Text + " to " + name
	case code == table.Remove:
		return "remove " + cell.Text + " from " + name
	case cell.Kind == "none" || cell.Kind == "null":
		return "empty " + name
	}
	return "set " + name + " to " + cell.Text
}

// listFields lists the values of a row, as in "name Tea, price 4.50".
func listFields(formats *display.Table, tuple []byte, fields []value.Field) string {
	var all []string
	for _, f := range fields {
		if cell := cells.InFormat(formats.Column(f.Name).Format(tuple), f.Enc); cell.Kind != "none" && cell.Kind != "null" {
			all = append(all, cells.Line(f.Name)+" "+cell.Text)
		}
	}
	if len(all) == 0 {
		return "no values"
	}
	return strings.Join(all, ", ")
}
