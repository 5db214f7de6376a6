package postgres

import (
	"slices"
	"strings"

	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgtable"
	"aergo/sql/pgtype"
	"aergo/table"
	"aergo/table/keytext"
	"aergo/table/value"
)

// EXPLAIN answers as it does in aergo sql: with the tables that a query reads, or with the operations that a
// change would make.

func textColumns(names ...string) (columns []pgquery.Column) {
	for _, name := range names {
		columns = append(columns, pgquery.Column{Name: name, Type: pgtype.Text, Mod: pgtype.NoMod})
	}
	return columns
}

func explainColumns(tree *pgparse.Statement) []pgquery.Column {
	if !tree.Writes {
		return textColumns("table", "read", "conditions", "columns", "sums")
	}
	columns := textColumns("transaction", "operation", "table", "key", "fields")
	columns[0].Type = pgtype.Int8
	return columns
}

func isExplainedChange(st *statement) bool {
	return st.verb == verbExplain && st.columns[0].Type == pgtype.Int8
}

func explainReads(plan *pgtable.Plan, values []pgtype.Value, fn rowFunc) error {
	reads, err := plan.Explain(values)
	for _, r := range reads {
		if err := fn([]pgtype.Value{r.Table, r.Method, strings.Join(r.Conditions, ", "), strings.Join(r.Columns, ", "), ""}); err != nil {
			return err
		}
	}
	return err
}

// explainOperations returns the function for pgtable.Options.Explain.
func explainOperations(fn rowFunc) func(specs []table.Spec) error {
	transaction := int64(0)
	return func(specs []table.Spec) error {
		transaction++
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
