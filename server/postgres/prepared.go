package postgres

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"aergo/server/postgres/command"
	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgtable"
	"aergo/sql/pgtype"
	"aergo/sql/sqledit"
)

// This file implements the SQL statements PREPARE and EXECUTE. They share one namespace with the prepared
// statements of the extended protocol.

func (s *session) runPrepare(c command.Prepare) error {
	var stated []uint32
	for _, name := range c.Types {
		t, _, err := pgtype.ParseType(strings.TrimPrefix(strings.ToLower(name), "pg_catalog."))
		if err != nil {
			return err
		}
		stated = append(stated, uint32(t))
	}
	return s.prepareNamed(c.Name, c.Statement, stated)
}

// bindExecute turns the portal of an EXECUTE into a portal of the prepared statement that it names. That
// statement then takes locks, waits and is retried like any other statement.
func (s *session) bindExecute(p *portal, c command.Execute) error {
	if err := s.block.checkCommand(c); err != nil {
		return err
	}
	st, err := s.statement(c.Name)
	switch {
	case err != nil:
		return err
	case st.command != nil:
		return errorf(codeUnsupported, "", "EXECUTE cannot run %s", st.verb)
	case len(c.Arguments) != len(st.params):
		return errorf(pgparse.CodeSyntax, "", "wrong number of parameters for prepared statement %.40q", c.Name)
	case !slices.EqualFunc(st.columns, p.columns, func(a, b pgquery.Column) bool { return a.Type == b.Type }):
		return errStale
	}
	tx, err := s.transaction()
	if err != nil {
		return err
	}

	var values []pgtype.Value
	err = s.runCancelable(verbPrepare, func(ctx context.Context) error {
		return s.withTokens(ctx, len(p.sql), func() error {
			return tx.Inspect(ctx, func(ctx context.Context, w *sqledit.Workspace) (err error) {
				values, err = s.evaluateArguments(ctx, w, c.Arguments, st.params)
				return err
			})
		})
	})
	if err == nil {
		p.statement, p.values = st, values
	}
	return err
}

func (s *session) evaluateArguments(
	ctx context.Context, w *sqledit.Workspace, arguments []string, types []pgtype.Type,
) ([]pgtype.Value, error) {
	db := pgtable.Open(ctx, w, s.tableOptions(ctx, w))
	defer db.Close()
	var values []pgtype.Value
	sizeBytes := 0
	for i, text := range arguments {
		e, err := pgparse.ParseExpr(text)
		if err != nil {
			return nil, err
		}
		eval, err := db.CompileExpr(e, nil, pgquery.Column{Name: fmt.Sprintf("$%d", i+1), Type: types[i], Mod: pgtype.NoMod})
		if err != nil {
			return nil, err
		}
		v, err := eval(nil)
		if err != nil {
			return nil, err
		}
		values = append(values, v)
		sizeBytes += pgtype.Size(v)
		if sizeBytes > maxMessageBytes {
			return nil, errorf(codeLimit, "", "the arguments of EXECUTE can have at most %d MiB", maxMessageBytes>>20)
		}
	}
	return values, nil
}
