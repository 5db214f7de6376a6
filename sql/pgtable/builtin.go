package pgtable

import (
	"errors"
	"slices"

	"aergo/internal/lists"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/sql/builtin"
	"aergo/sql/dialect"
	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
	"aergo/table/value"
)

// builtinFunction returns a set-returning function for a built-in table such as aergo_log. revision is the
// default for its REVISION argument.
func (db *Database) builtinFunction(name string, b *builtin.Table, revision string) (*pgtype.Function, error) {
	h, err := db.readBuiltin(b)
	if err != nil {
		return nil, err
	}
	f := &pgtype.Function{
		Name: name, Result: pgtype.RecordType, Args: slices.Repeat([]pgtype.Type{pgtype.Any}, len(b.Arguments)),
		Optional: len(b.Arguments) - b.Required, TakesNull: true, ReadsRevision: slices.Contains(b.Arguments, "REVISION"),
	}
	for i, c := range b.Columns {
		f.Columns = append(f.Columns, pgtype.Field{Name: c.Name, Type: h.Columns[i].Type})
		if c.Type == value.TypeAny || c.IsKeyText {
			f.AnyColumns = append(f.AnyColumns, c.Name)
		}
	}

	f.Rows = func(call *pgtype.Call, args []pgtype.Value, yield func([]pgtype.Value) bool) error {
		texts := make([]string, len(b.Arguments))
		for i, argument := range b.Arguments {
			switch {
			case i < len(args) && args[i] != nil:
				texts[i] = pgtype.Show(db.opts.Env, call.Args[i], args[i])
			case i < b.Required:
				return nil
			case argument == "REVISION":
				texts[i] = revision
			}
		}
		return h.Rows(texts, yield)
	}
	return f, nil
}

// History implements pgquery.Store.
func (s store) History(name string, arguments []string, revision string) (*pgquery.History, error) {
	found, err := s.builtins().RowHistory(builtin.RowHistoryRequest{
		Name: name, Arguments: arguments, At: revision, LeftOut: &s.inViews.LeftOut, KeepsExceptions: s.opts.ShowsExceptions,
	})
	if found == nil {
		return nil, asPostgresError(err)
	}
	return s.readBuiltin(found)
}

// readBuiltin gives a built-in table the types and the values of Postgres.
func (db *Database) readBuiltin(b *builtin.Table) (*pgquery.History, error) {
	columns, err := db.builtinColumns(b)
	if err != nil {
		return nil, err
	}

	h := &pgquery.History{TakesAsOf: len(b.Arguments) == 1}
	h.Columns = lists.Map(columns, func(c pgschema.Column) pgquery.Column { return c.ForQuery() })
	h.Rows = func(given []string, yield func([]pgtype.Value) bool) error {
		row := make([]pgtype.Value, len(columns))
		return asPostgresError(plumbing.Ignore(b.Rows(append(slices.Clone(given), "", ""), func(cells ...[]byte) (err error) {
			clear(row)
			for i, enc := range cells {
				if row[i], err = db.builtinValue(b, b.Columns[i].Origin, &columns[i], enc); err != nil {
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

// builtinColumns returns the columns of b. Those of a diff or a history have the types of their origins.
func (db *Database) builtinColumns(b *builtin.Table) ([]pgschema.Column, error) {
	definitions := map[*query.TableReader]*pgschema.Table{}
	columns := make([]pgschema.Column, len(b.Columns))
	for i, c := range b.Columns {
		columns[i] = pgschema.Column{Storage: c.Type, Type: pgtype.Of(c.Type), Mod: pgtype.NoMod}
		origin := c.Origin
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

// builtinValue decodes a cell of b. A value that does not fit its column is an exception.
func (db *Database) builtinValue(b *builtin.Table, origin builtin.Origin, c *pgschema.Column, enc []byte) (pgtype.Value, error) {
	enc, err := db.reader.ReadValue(db.ctx, enc)
	if err != nil {
		return nil, err
	}
	v, ok := c.Decode(enc)
	switch {
	case ok:
		return v, nil
	case origin.Table == nil:
		return nil, errMisfit(c.ForQuery(), enc)
	}
	skip := b.Skip(origin, c.Storage)
	return db.exception(enc, func(enc []byte) error {
		skip(enc)
		return nil
	})
}
