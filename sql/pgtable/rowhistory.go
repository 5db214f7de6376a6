package pgtable

import (
	"errors"
	"slices"

	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/sql/dialect"
	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
	"aergo/sql/sqlquery"
)

// History implements pgquery.Store.
func (s store) History(name string, arguments []string, revision string) (*pgquery.History, error) {
	found, err := s.builtins().RowHistory(sqlquery.RowHistoryRequest{
		Name: name, Arguments: arguments, At: revision, Warnings: &s.inViews, KeepsExceptions: s.opts.ShowsExceptions,
	})
	if found == nil {
		return nil, asPostgresError(err)
	}
	columns, err := s.historyColumns(found)
	if err != nil {
		return nil, err
	}

	h := &pgquery.History{TakesAsOf: len(found.Arguments) == 1}
	for _, c := range columns {
		h.Columns = append(h.Columns, c.ForQuery())
	}
	h.Rows = func(given []string, yield func([]pgtype.Value) bool) error {
		row := make([]pgtype.Value, len(columns))
		return asPostgresError(plumbing.Ignore(found.Rows(append(slices.Clone(given), "", ""), func(cells ...any) (err error) {
			for i, cell := range cells {
				if row[i], err = s.historyValue(found, found.Origins[i], &columns[i], cell); err != nil {
					return err
				}
			}
			if !yield(row) {
				return errStop
			}
			return nil
		}), errStop))
	}
	return h, nil
}

func asPostgresError(err error) error {
	if e, ok := errors.AsType[*dialect.Error](err); ok {
		return pgparse.Errorf(pgparse.CodeInvalidArgument, "%s", e.Detail).WithHint(e.Help)
	}
	return err
}

// historyColumns gives the columns of a diff or a history the types that they have in their table.
func (db *Database) historyColumns(h *sqlquery.RowHistory) ([]pgschema.Column, error) {
	definitions := map[*query.TableReader]*pgschema.Table{}
	columns := make([]pgschema.Column, len(h.Columns))
	for i, c := range h.Columns {
		columns[i] = pgschema.Column{Storage: c.Type, Type: pgtype.Of(c.Type), Mod: pgtype.NoMod}
		origin := h.Origins[i]
		if origin.Table != nil && definitions[origin.Table] == nil {
			t, err := db.newTable(origin.Table.Name, "", origin.Table)
			if err != nil {
				return nil, err
			}
			definitions[origin.Table] = t.Table
		}
		if t := definitions[origin.Table]; t != nil && t.Column(origin.Column) >= 0 {
			columns[i] = t.Columns[t.Column(origin.Column)]
		}
		// Earlier values need not fit a length or a scale that the column has now.
		columns[i].Name, columns[i].Mod = c.Name, pgtype.NoMod
	}
	return columns, nil
}

// historyValue converts a cell of a diff or a history. A value that does not fit its column is an exception.
func (db *Database) historyValue(h *sqlquery.RowHistory, origin sqlquery.Origin, c *pgschema.Column, cell any) (pgtype.Value, error) {
	enc, isEncoded := cell.([]byte)
	if !isEncoded {
		return db.valueOfCell(c.ForQuery(), cell)
	}
	v, ok := decode(c.Type, enc)
	if c.Enum != nil {
		v, ok = c.Enum.Decode(enc, !c.Type.IsEnum())
	}
	switch {
	case ok:
		return v, nil
	case origin.Table == nil:
		return nil, errMisfit(c.ForQuery(), enc)
	}
	skip := h.Skip(origin, c.Storage)
	return db.exception(enc, func(enc []byte) error {
		skip(enc)
		return nil
	})
}
