package postgres

import (
	"context"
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
			if err := ctx.Err(); err != nil {
				return err
			}
			if err := s.checkSyntax(ctx, sql); err != nil {
				return shiftPosition(err, script[:at])
			}
		}
		return nil
	})
}

// checkSyntax returns the syntax error of a statement, with its position.
func (s *session) checkSyntax(ctx context.Context, sql string) error {
	var invalid error
	err := s.withTokens(ctx, len(sql), func() error {
		invalid = parseStatement(sql)
		return nil
	})
	if invalid == nil {
		return err
	}
	if code := codeOf(ctx, invalid); code != pgparse.CodeSyntax && code != pgparse.CodeEncoding {
		return nil
	}
	return invalid
}

// parseStatement parses a statement and those inside it, and returns the first error with its position.
func parseStatement(sql string) error {
	c, err := command.Parse(sql)
	if err != nil {
		return err
	}

	inner := ""
	switch c := c.(type) {
	case nil:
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
