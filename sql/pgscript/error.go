package pgscript

import (
	"errors"
	"strings"

	"aergo/ops/edit"
	"aergo/ops/query"
	"aergo/sql/dialect"
	"aergo/sql/pgparse"
	"aergo/sql/pgschema"
	"aergo/sql/sqlquery"
)

const serveHint = "run aergo sql --serve, and connect with psql"

func (st *statement) refuse(help, message string) error {
	return dialect.ErrorAt(st.script, st.at, help, "%s", message)
}

// explain gives an error of Postgres its position in the script, and the kind that decides the exit code.
func (st *statement) explain(err error) error {
	var coded interface{ SQLState() string }
	if !errors.As(err, &coded) {
		return edit.WrapRefusal(err)
	}

	at, help, message := st.at, "", err.Error()
	if e := new(pgparse.Error); errors.As(err, &e) {
		help = e.Help
		if e.At > 0 && st.batches == nil {
			at += e.At - 1
		}
	}
	if e := new(pgschema.Error); errors.As(err, &e) && e.Detail != "" {
		message += ": " + strings.TrimSuffix(e.Detail, ".")
	}

	out := dialect.ErrorAt(st.script, at, help, "%s", message)
	switch code := coded.SQLState(); {
	case strings.HasPrefix(code, "23"):
		out.Err = edit.ErrBreaksRule
	case strings.HasPrefix(code, "53"), strings.HasPrefix(code, "54"):
		out.Err = sqlquery.ErrLimit
	case code == pgparse.CodeUndefinedTable:
		out.Err = query.ErrNoTable
	}
	return out
}
