package explain

import (
	"context"
	"slices"
	"strings"

	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/table"
	"aergo/table/value"
)

// Transactions and blocks use the name that a column had at first. People use its present name.

// naming gives fields the names that their columns have at a revision.
type naming struct{ schemas *query.Schemas }

// namingAt returns the names at a revision. The empty revision includes pending transactions. Where the state
// is not here, as in a shallow clone, the names are those of the rows.
func namingAt(ctx context.Context, r *plumbing.Repository, rev string) naming {
	schemas, err := query.SchemasAt(ctx, r, rev)
	if err != nil {
		return naming{}
	}
	return naming{schemas}
}

func (n naming) field(tableName, field string) string {
	if n.schemas == nil {
		return field
	}
	return n.schemas.NameOf(tableName, field)
}

func (n naming) fields(tableName string, fields []value.Field) []value.Field {
	out := slices.Clone(fields)
	for i := range out {
		out[i].Name = n.field(tableName, out[i].Name)
	}
	slices.SortFunc(out, func(a, b value.Field) int { return strings.Compare(a.Name, b.Name) })
	return out
}

func (n naming) exclusion(x *exchange.Exclusion) {
	if x != nil && len(x.Key) > 0 {
		x.Field = n.field(x.Table, x.Field)
	}
}

func (n naming) conflict(c *Conflict) {
	if c == nil {
		return
	}
	n.exclusion(&c.Exclusion)
	n.operations(c.Operations)
	for i := range c.Cells {
		x := &c.Cells[i]
		if len(x.Key) == 0 {
			continue // it is a column
		}
		x.Field = n.field(x.Table, x.Field)
		for _, v := range []*Version{&x.Base, &x.Ours, &x.Theirs} {
			v.Fields = n.fields(x.Table, v.Fields)
		}
	}
}

func (n naming) operations(ops []exchange.Operation) {
	for i := range ops {
		if o := &ops[i]; o.Code != table.Define {
			o.Fields = n.fields(o.Table, o.Fields)
		}
	}
}

// NameFields gives the fields of operations the names that their columns have in a view.
func NameFields(schemas *query.Schemas, ops []exchange.Operation) { naming{schemas}.operations(ops) }
