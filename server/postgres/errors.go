package postgres

import (
	"context"
	"errors"
	"io"
	"strings"
	"unicode/utf8"

	"github.com/jackc/pgx/v5/pgproto3"

	"aergo/branch"
	"aergo/contract/refusals"
	"aergo/internal/problem"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/server/postgres/copyformat"
	"aergo/server/postgres/database"
	"aergo/server/postgres/locks"
	"aergo/sql/dialect"
	"aergo/sql/pgparse"
	"aergo/sql/pgschema"
	"aergo/sql/sqledit"
	"aergo/table"
)

// SQLSTATEs, as the manual of Postgres lists them.
const (
	codeDone               = "00000"
	codeWarning            = "01000"
	codeProtocol           = "08P01"
	codeUnsupported        = pgparse.CodeUnsupported
	codeBadValue           = "22023"
	codeBadCopy            = "22P04"
	codeInTransaction      = "25001"
	codeNoTransaction      = "25P01"
	codeFailed             = "25P02"
	codeIdle               = "25P03"
	codeNoStatement        = "26000"
	codeNoEntry            = "28000"
	codeNoCursor           = "34000"
	codeNoSavepoint        = "3B001"
	codeNotPermitted       = "42501"
	codeNoSetting          = "42704"
	codeNoParameter        = "42P02"
	codeTwoCursors         = "42P03"
	codeTwoStatements      = "42P05"
	codeResources          = "53000"
	codeNoMemory           = "53200"
	codeTooManyConnections = "53300"
	codeLimit              = "54000"
	codeFixed              = "55P02"
	codeLockBusy           = "55P03"
	codeCanceled           = "57014"
	codeInternal           = "XX000"
)

// The levels of notices.
const (
	levelNotice  = "NOTICE"
	levelWarning = "WARNING"
)

var errBug = errors.New("an internal error closed the connection")

func errorf(code, hint, format string, args ...any) error {
	return pgparse.Errorf(code, format, args...).WithHint(hint)
}

// protocolViolation turns a failure to read a message into the error for the client.
func protocolViolation(err error) error {
	var tooLong *pgproto3.ExceededMaxBodyLenErr
	switch {
	case errors.As(err, new(*pgparse.Error)), errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF),
		errors.Is(err, problem.ErrStopping), errors.Is(err, ErrPassword), errors.Is(err, repo.ErrNoRepository):
		return err
	case errors.As(err, &tooLong):
		return errorf(codeLimit, "send less at a time", "a message has more than %d bytes", tooLong.MaxExpectedBodyLen)
	}
	return errorf(codeProtocol, "", "the message cannot be read: %v", err)
}

// codeOf returns the SQLSTATE of an error.
func codeOf(ctx context.Context, err error) string {
	var coded interface{ SQLState() string }
	if errors.As(err, &coded) {
		return coded.SQLState()
	}

	for _, k := range []struct {
		is   error
		code string
	}{
		{database.ErrUnknown, "08007"}, {plumbing.ErrUndecided, "08007"},
		{sqledit.ErrOvertaken, "40001"}, {database.ErrReadOnly, "25006"}, {ErrPassword, "28P01"},
		{locks.ErrBusy, codeLockBusy}, {locks.ErrDeadlock, "40P01"},
		{errStale, codeUnsupported}, {branch.ErrUpgrade, codeUnsupported},
		{problem.ErrStopping, "57P01"}, {errGone, "08006"}, {errBug, codeInternal},
		{repo.ErrNoRepository, "3D000"}, {repo.ErrNoRevision, "3D000"}, {ref.ErrNotFound, "3D000"}, {repo.ErrNoTable, "42P01"},
		{table.ErrRowExists, "23505"}, {edit.ErrClosed, codeNotPermitted}, {edit.ErrContractRefuses, "P0001"},
		{copyformat.ErrRow, codeBadCopy}, {copyformat.ErrOption, codeUnsupported}, {query.ErrUnreliableQuote, "55000"},
	} {
		if errors.Is(err, k.is) {
			return k.code
		}
	}

	switch kind := problem.Of(ctx, err); {
	case errors.Is(err, edit.ErrBreaksRule):
		return codeOfRefusal(refusals.Text(err))
	case errors.Is(err, repo.ErrStatement):
		return codeOfMistake(err)
	case kind.Code == "quota":
		return "53400" // configuration_limit_exceeded
	case kind.Code == "too-large":
		return codeLimit
	default:
		return codeOfExit(kind.Exit)
	}
}

// codeOfRefusal returns the SQLSTATE for a write that a table's rule refuses.
func codeOfRefusal(text string) string {
	for _, k := range [...]struct {
		kind refusals.Kind
		code string
	}{
		{refusals.FailedCheck, pgschema.CodeCheck}, // first, since the condition may quote any text
		{refusals.Duplicate, pgschema.CodeUnique},
		{refusals.NoParent, pgschema.CodeForeignKey},
		{refusals.ReferredTo, pgschema.CodeForeignKey},
		{refusals.Required, "23502"},
		{refusals.NoColumn, pgparse.CodeUndefinedColumn},
		{refusals.NoNumber, "22P02"},
	} {
		if k.kind.Matches(text) {
			return k.code
		}
	}
	return pgschema.CodeCheck
}

// codeOfMistake returns the SQLSTATE for an invalid statement in aergo's dialect.
func codeOfMistake(err error) string {
	if e, ok := errors.AsType[*dialect.Error](err); ok && e.Mistake != dialect.OtherMistake {
		return string(e.Mistake)
	}
	return pgparse.CodeSyntax
}

func codeOfExit(exit problem.Exit) string {
	switch exit {
	case problem.ExitNo, problem.ExitRejected:
		return "23000"
	case problem.ExitUsage:
		return "22000"
	case problem.ExitNotFound:
		return codeNoSetting
	case problem.ExitNotPermitted:
		return codeNotPermitted
	case problem.ExitBusy:
		return codeLockBusy
	case problem.ExitInterrupted:
		return codeCanceled
	case problem.ExitStorage, problem.ExitNetwork:
		return "58000"
	case problem.ExitIntegrity:
		return "XX001"
	}
	return codeInternal
}

// IsServerError reports whether an SQLSTATE reports a failure of the server rather than a bad request.
func IsServerError(code string) bool {
	return strings.HasPrefix(code, "XX") || strings.HasPrefix(code, "58")
}

// positionError is an error with its position in the statement.
type positionError struct {
	error
	position int    // character position in the statement, from 1; 0 if unknown
	where    string // the context in words, such as a line of a COPY
}

func (e *positionError) Unwrap() error { return e.error }

// withPosition gives an error its position in a statement.
func withPosition(err error, sql string) error {
	if coded := new(pgparse.Error); errors.As(err, &coded) && coded.At > 0 && coded.At <= len(sql)+1 {
		return &positionError{error: err, position: utf8.RuneCountInString(sql[:coded.At-1]) + 1}
	}
	at, ok := errors.AsType[*dialect.Error](err)
	if !ok {
		return err
	}
	lines := strings.SplitAfterN(sql, "\n", at.Line)
	before := strings.Join(lines[:max(len(lines)-1, 0)], "")
	return &positionError{error: err, position: utf8.RuneCountInString(before) + at.Column}
}

// shiftPosition moves the position of an error past the text that precedes its statement.
func shiftPosition(err error, before string) error {
	if at := new(positionError); errors.As(err, &at) && at.position > 0 {
		at.position += utf8.RuneCountInString(before)
	}
	return err
}

// hintOf returns the hint for an error. Package problem classifies unknown errors as bugs, so its hint is not
// used for protocol errors.
func hintOf(ctx context.Context, err error) string {
	var own interface{ Hint() string }
	switch kind := problem.Of(ctx, err); {
	case kind.Exit != problem.ExitBug || IsServerError(codeOf(ctx, err)):
		return kind.Hint
	case errors.As(err, &own):
		return own.Hint()
	}
	return ""
}

// errorResponse returns the message that reports an error to the client.
func (s *session) errorResponse(severity string, err error) *pgproto3.ErrorResponse {
	out := &pgproto3.ErrorResponse{
		Severity: severity, SeverityUnlocalized: severity, Code: codeOf(s.ctx, err), Message: err.Error(), Hint: hintOf(s.ctx, err),
	}
	if at := new(dialect.Error); errors.As(err, &at) {
		out.Message = at.Detail // without its line and column
	}
	if at := new(positionError); errors.As(err, &at) {
		out.Position, out.Where = int32(at.position), at.where
	}
	if e := new(pgschema.Error); errors.As(err, &e) {
		out.Detail, out.TableName, out.ColumnName, out.ConstraintName = sanitize(e.Detail), e.Table, e.Column, e.Constraint
		out.SchemaName = pgschema.Public
		if schema, name, ok := strings.Cut(e.Table, "."); ok {
			out.SchemaName, out.TableName = schema, name
		}
	}
	if errors.Is(err, errStale) {
		out.Routine = "RevalidateCachedQuery" // pgjdbc prepares the statement again when it sees this
	}
	if IsServerError(out.Code) && (s.db == nil || !s.db.IsOwn) {
		out.Message, out.Hint = "internal server error", "see the server's log"
	}

	out.Message, out.Hint = sanitize(out.Message), sanitize(out.Hint)
	return out
}

// sanitize makes text safe for a protocol message: it escapes zero bytes, which would end the string, and
// replaces invalid UTF-8.
func sanitize(text string) string {
	return strings.ToValidUTF8(strings.ReplaceAll(text, "\x00", `\0`), "\ufffd")
}

// fail sends err to the client, unless it is nil. An explicit transaction is marked as failed, and an
// implicit one is rolled back.
func (s *session) fail(err error) {
	if err == nil {
		return
	}
	s.send(s.errorResponse("ERROR", err))
	if s.block.isExplicit {
		s.failBlock()
	} else {
		s.rollback()
	}
}

// abort sends a FATAL error before the connection is closed.
func (s *session) abort(err error) {
	s.send(s.errorResponse("FATAL", err))
	_ = s.flush()
}

// notice sends the client a notice or a warning, unless client_min_messages suppresses it.
func (s *session) notice(level string, about error) {
	if least, _ := s.settings.get("client_min_messages"); strings.EqualFold(least, "error") ||
		strings.EqualFold(least, "warning") && level == levelNotice {
		return
	}
	s.send((*pgproto3.NoticeResponse)(s.errorResponse(level, about)))
}
