package pgcheck

import (
	"cmp"
	"context"
	"time"

	"aergo/branch"
	"aergo/ops/plumbing"
	"aergo/repo/ref"
	"aergo/repo/state"
	"aergo/sql/builtin"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
	"aergo/table/migration"
)

// NewConverter implements [plumbing.Constraints].
func (c Constraints) NewConverter(
	ctx context.Context, r *plumbing.Repository, l *branch.Ledger, tree state.Tree, name ref.Name,
) plumbing.Converter {
	in := open(ctx, builtin.Source{Repo: r}, l, tree)
	in.definitions.SetBranch(string(name))
	return converter{in, map[*migration.Conversion]*conversion{}}
}

// converter implements [plumbing.Converter].
type converter struct {
	in       *snapshot
	compiled map[*migration.Conversion]*conversion
}

type conversion struct {
	*expression
	to    pgschema.Column
	zone  *time.Location
	split func(tuple, stored []byte) *row
}

func (x converter) Close() { x.in.close() }

func (x converter) Convert(c *migration.Conversion, tuple, stored []byte) (enc []byte, fits bool, err error) {
	enc, err = x.convert(c, tuple, stored)
	if isRowsFault(err) {
		return nil, false, nil
	}
	return enc, err == nil, err
}

func (x converter) convert(record *migration.Conversion, tuple, stored []byte) ([]byte, error) {
	c, err := x.compile(record)
	if err != nil {
		return nil, err
	}
	x.in.env.Zone = c.zone
	v, err := c.evaluate(c.split(tuple, stored))
	if err != nil {
		return nil, err
	}
	return pgtype.EncodeFor(nil, c.to.Storage, c.to.Type, v)
}

func (x converter) compile(record *migration.Conversion) (*conversion, error) {
	if c := x.compiled[record]; c != nil {
		return c, nil
	}
	from, to := pgschema.OfRecords(record.Inputs), pgschema.OfRecords([]migration.Column{record.To})
	if err := cmp.Or(from.LinkEnums(x.in.definitions.Enum), to.LinkEnums(x.in.definitions.Enum)); err != nil {
		return nil, err
	}
	zone, err := pgtype.LoadZone(cmp.Or(record.Zone, "UTC"))
	if err != nil {
		return nil, err
	}
	t := newRelation(x.in, from)
	e := t.newExpression(record.Using, newRelation(x.in, to).columns[0])
	x.compiled[record] = &conversion{e, to.Columns[0], zone, t.newSplitter()}
	return x.compiled[record], nil
}
