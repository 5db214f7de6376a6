package pgtable

import (
	"slices"
	"strings"

	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgtype"
	"aergo/table"
	"aergo/table/keytext"
	"aergo/table/value"
)

// EXPLAIN answers with the tables that a query reads, or with the operations that a change would make.

// TextColumns returns columns of the type text.
func TextColumns(names ...string) (columns []pgquery.Column) {
	for _, name := range names {
		columns = append(columns, pgquery.Column{Name: name, Type: pgtype.Text, Mod: pgtype.NoMod})
	}
	return columns
}

// ExplainColumns returns the columns of the answer to an EXPLAIN.
func ExplainColumns(tree *pgparse.Statement) []pgquery.Column {
	if !tree.Writes {
		return TextColumns("table", "read", "conditions", "columns", "sums")
	}
	columns := TextColumns("transaction", "operation", "table", "key", "fields")
	columns[0].Type = pgtype.Int8
	return columns
}

// RunExplain answers an EXPLAIN. The rows of a change go to Options.Explain instead of fn.
func (p *Plan) RunExplain(values []pgtype.Value, fn func(row []pgtype.Value) error) error {
	if p.writes {
		_, err := p.Run(values, func([]pgtype.Value) error { return nil })
		return err
	}
	reads, err := p.Explain(values)
	for _, r := range reads {
		if err := fn([]pgtype.Value{r.Table, r.Method, strings.Join(r.Conditions, ", "), strings.Join(r.Columns, ", "), ""}); err != nil {
			return err
		}
	}
	return err
}

// ExplainOperations returns the function for Options.Explain. asOne says that all rows share a transaction.
func ExplainOperations(asOne bool, fn func(row []pgtype.Value) error) func(specs []table.Spec) error {
	transaction := int64(0)
	return func(specs []table.Spec) error {
		if transaction == 0 || !asOne {
			transaction++
		}
		for _, spec := range specs {
			var fields pgtype.Value
			if len(spec.Fields) > 0 {
				sorted := slices.SortedFunc(slices.Values(spec.Fields), func(a, b value.Field) int { return strings.Compare(a.Name, b.Name) })
				fields = string(value.AppendPlain(nil, value.AppendRecord(nil, sorted)))
			}
			if err := fn([]pgtype.Value{transaction, spec.Code.String(), spec.Table, keytext.Format(spec.Key), fields}); err != nil {
				return err
			}
		}
		return nil
	}
}
