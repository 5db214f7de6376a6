package sqlquery

import (
	"errors"
	"fmt"
	"strings"

	"github.com/ncruces/go-sqlite3"

	"aergo/sql/dialect"
)

// badArgument says why one of our SQL functions rejects a value. The error has no position yet.
func badArgument(mistake dialect.Mistake, help, format string, args ...any) error {
	return &dialect.Error{Mistake: mistake, Detail: fmt.Sprintf(format, args...), Help: help}
}

// reject makes err the result of a function. It keeps a *dialect.Error, of which SQLite would return only
// the text.
func (s *Session) reject(to sqlite3.Context, err error) {
	if _, ok := errors.AsType[*dialect.Error](err); ok {
		err = s.fail(err)
	}
	to.ResultError(err)
}

// translateError translates an error of SQLite.
func (s *Session) translateError(q *dialect.Query, err error) error {
	detail := strings.TrimPrefix(strings.TrimPrefix(err.Error(), "sqlite3: "), "SQL logic error: ")
	rejected, isRejected := errors.AsType[*dialect.Error](s.failed)
	switch {
	case s.ctx.Err() != nil:
		return s.ctx.Err()
	case s.needsRetry:
		return errRetry
	case isRejected && rejected.Line == 0:
		return q.ErrorAt(0, rejected.Help, "%s", rejected.Detail).Because(rejected.Mistake)
	case s.failed != nil:
		return s.failed
	case strings.Contains(detail, "integer overflow") && !s.bigIntegers:
		s.needsRetry, s.bigIntegers = true, true
		return errRetry
	case errors.Is(err, sqlite3.TOOBIG):
		return fmt.Errorf("%w: a value is larger than %d MB", ErrLimit, s.valueBytes>>20)
	}

	help, mistake := "", dialect.OtherMistake
	if name, ok := strings.CutPrefix(detail, "no such column: "); ok {
		help, mistake = q.Help(name), dialect.NoColumn
		detail, _, _ = strings.Cut(detail, " - ") // drop SQLite's own hint
	} else if strings.HasPrefix(detail, "no such function: ") {
		help, mistake = "use one of SQLite's functions", dialect.NoFunction
	} else if strings.HasPrefix(detail, "ambiguous column") {
		mistake = dialect.AmbiguousColumn
	}
	at := 0
	if e := new(sqlite3.Error); errors.As(err, &e) && e.SQL() != "" {
		at = len(q.Text) - len(e.SQL())
	}
	return q.ErrorAt(at, help, "%s", detail).Because(mistake)
}
