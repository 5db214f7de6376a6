package postgres

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"aergo/server/postgres/command"
	"aergo/sql/lexer"
	"aergo/sql/pgparse"
)

// checkScript returns the first syntax error of a script, so that a script with a typo runs not even in part.
// As in Postgres, any other error arises only when its statement is reached. The trees are not kept, since
// they are far larger than the text.
func (s *session) checkScript(script string) error {
	return s.runCancelable(verbPrepare, func(ctx context.Context) error {
		for sql, at := command.Cut(script, 0); sql != ""; sql, at = command.Cut(script, at+len(sql)) {
			err := s.withTokens(ctx, len(sql), func() error { return checkSyntax(sql) })
			if err := cmp.Or(err, ctx.Err()); err != nil {
				return shiftPosition(err, script[:at])
			}
		}
		return nil
	})
}

// checkSyntax returns the syntax error of a statement, with its position.
func checkSyntax(sql string) error {
	err := parseStatement(sql)
	if e, ok := errors.AsType[*pgparse.Error](err); ok && (e.Code == pgparse.CodeSyntax || e.Code == pgparse.CodeEncoding) {
		return err
	}
	return nil
}

// parseStatement parses a statement and those inside it, and returns the first error with its position.
func parseStatement(sql string) error {
	c, err := command.Parse(sql)
	if _, ok := errors.AsType[*pgparse.Error](err); ok {
		return err
	}

	inner := ""
	switch c := c.(type) {
	case nil: // also the wrong call of a procedure, which may be valid SQL
		return parseSQL(sql)
	case command.Prepare:
		inner = c.Statement
	case command.Declare:
		inner = c.Query
	case command.Copy:
		inner = c.Query
	case command.Execute:
		for _, argument := range c.Arguments {
			if _, err := pgparse.ParseExpr(argument); err != nil {
				return err
			}
		}
	}
	if inner == "" {
		return nil
	}
	return shiftPosition(parseSQL(inner), sql[:max(strings.LastIndex(sql, inner), 0)])
}

// parseSQL is like parseStatement, for a statement that is no command.
func parseSQL(sql string) error {
	if pgparse.IsDefinition(sql) {
		_, err := pgparse.ParseDefinition(sql)
		return withPosition(err, sql)
	}
	st := &statement{sql: sql, batches: lexer.Postgres.Outline(sql, 0).Batches}
	for _, err := range st.trees() {
		if err != nil {
			return st.addPosition(err)
		}
	}
	return nil
}
