package resolve

import (
	"fmt"
	"slices"

	"aergo/ops/amounts"
	"aergo/ops/query"
	"aergo/table"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// splitTotals finds the amounts that a split changes in some rows and leaves in others, like half a transfer.
type splitTotals struct {
	added  map[storedColumn][]byte
	isLeft map[storedColumn]bool
}

type storedColumn struct{ table, field string }

// add notes an operation, and what the split has made of its row.
func (t splitTotals) add(op *table.Op, before, after []byte, isKept bool) {
	for _, f := range op.Fields {
		at := storedColumn{op.Table, f.Name}
		was, _ := rowcodec.Lookup(before, f.Name)
		is, _ := rowcodec.Lookup(after, f.Name)
		t.isLeft[at] = t.isLeft[at] || !isKept
		for _, part := range [][]byte{is, value.Negated(was)} {
			if t.added[at] != nil && value.IsNumber(part) {
				t.added[at] = value.Plus(t.added[at], part)
			} else if value.IsNumber(part) {
				t.added[at] = part
			}
		}
	}
}

// describe returns exchange.Split.Totals.
func (t splitTotals) describe(names *query.Schemas) (totals []string, _ error) {
	for at, sum := range t.added {
		schema, err := names.Of(at.table)
		if err != nil {
			return nil, err
		}
		if t.isLeft[at] && sum != nil && !value.Equal(sum, value.AppendInt(nil, 0)) && amounts.Is(at.table, schema, at.field) {
			name := names.TableName(at.table) + "." + names.NameOf(at.table, at.field)
			totals = append(totals, fmt.Sprintf("%s by %s", name, value.AppendPlain(nil, sum)))
		}
	}
	slices.Sort(totals)
	return totals, nil
}
