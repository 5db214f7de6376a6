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

// Transactions and blocks refer to a column or table by its original name. Users know it by its current name.

// fieldNamer gives fields the names that their columns have at a revision.
type fieldNamer struct{ schemas *query.Schemas }

// fieldNamerAt returns a fieldNamer for a revision. The empty revision includes pending transactions. If the
// state is unavailable, as in a shallow clone, the namer leaves the stored names unchanged.
func fieldNamerAt(ctx context.Context, r *plumbing.Repository, rev string) fieldNamer {
	schemas, err := query.SchemasAt(ctx, r, rev)
	if err != nil {
		return fieldNamer{}
	}
	return fieldNamer{schemas}
}

func (n fieldNamer) fieldName(tableName, field string) string {
	if n.schemas == nil {
		return field
	}
	return n.schemas.NameOf(tableName, field)
}

func (n fieldNamer) tableName(id string) string {
	if n.schemas == nil {
		return id
	}
	return n.schemas.TableName(id)
}

func (n fieldNamer) renameFields(tableName string, fields []value.Field) []value.Field {
	out := slices.Clone(fields)
	for i := range out {
		out[i].Name = n.fieldName(tableName, out[i].Name)
	}
	slices.SortFunc(out, func(a, b value.Field) int { return strings.Compare(a.Name, b.Name) })
	return out
}

func (n fieldNamer) renameExclusion(x *exchange.Exclusion) {
	if x == nil {
		return
	}
	x.Table = n.tableName(x.Table)
	if len(x.Key) > 0 {
		x.Field = n.fieldName(x.Table, x.Field)
	}
}

func (n fieldNamer) renameConflict(c *Conflict) {
	if c == nil {
		return
	}
	n.renameExclusion(&c.Exclusion)
	n.renameOperations(c.Operations)
	for i := range c.Cells {
		x := &c.Cells[i]
		x.Table = n.tableName(x.Table)
		if len(x.Key) == 0 {
			continue // the cell belongs to a schema, not to a row
		}
		x.Field = n.fieldName(x.Table, x.Field)
		for _, v := range []*Version{&x.Base, &x.Ours, &x.Theirs} {
			v.Fields = n.renameFields(x.Table, v.Fields)
		}
	}
}

func (n fieldNamer) renameOperations(ops []exchange.Operation) {
	for i := range ops {
		o := &ops[i]
		o.Table = n.tableName(o.Table)
		if o.Code != table.Define {
			o.Fields = n.renameFields(o.Table, o.Fields)
		}
	}
}

// NameFields gives the fields of operations the names that their columns have in a view.
func NameFields(schemas *query.Schemas, ops []exchange.Operation) {
	fieldNamer{schemas}.renameOperations(ops)
}
