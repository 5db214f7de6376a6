package dialect

import (
	"aergo/internal/problem"
	"aergo/sql/lexer"
)

// ErrLimit is wrapped by errors about statements that would take too much memory.
var ErrLimit = problem.New("query.limit", "the query exceeds a limit")

// MaxScriptBytes is the maximum size of a script.
const MaxScriptBytes = 16 << 20

// Limits of the parser, in addition to lexer.MaxTokens.
const (
	maxDepth  = 200  // nesting of brackets and queries
	maxChain  = 900  // chained operators, as in a OR b OR c
	maxHeight = 5000 // height of an expression, including its queries and views; SQLite allows 1,000
)

// A short statement can expand to a long one: each level of SELECT *, * doubles the columns, and each use of
// a view repeats its query. These constants limit the expansion.
const (
	maxExpansionBytes = 64 << 20            // memory that a resolver adds to a statement
	maxWrittenBytes   = 40 << 20            // size of the text for SQLite
	maxWrittenTokens  = 4 * lexer.MaxTokens // tokens in the text for SQLite
)

// The approximate memory that the parts of a statement take.
const (
	tokenBytes  = 256
	columnBytes = 64
	sourceBytes = 1 << 10
)

const (
	helpSplitScript    = "split the script"
	helpSplitStatement = "write several statements"
	helpPostgres       = "run it in Postgres' dialect: leave out --dialect aergo, and unset AERGO_SQL_DIALECT"
)

// refuseSize fails at an offset with an error that wraps ErrLimit.
func refuseSize(source string, at int, help, format string, args ...any) {
	err := ErrorAt(source, at, help, format, args...)
	err.Err = ErrLimit
	panic(bailout{err})
}

// chargeMemory counts memory that a statement takes beyond its own tokens.
func (r *resolver) chargeMemory(at, bytes int) {
	r.spentBytes += bytes
	if r.spentBytes > maxExpansionBytes {
		refuseSize(r.source, at, "name fewer columns, tables and views", "the statement is too large after expanding * and views")
	}
}

// checkSize fails if the text for SQLite would become too long after adding the given number of bytes.
func (w *writer) checkSize(bytes int) {
	if w.text.Len()+bytes > maxWrittenBytes || len(w.marks) > maxWrittenTokens {
		refuseSize("", 0, "write several statements, and give long columns a name with AS", "the statement is too large after expansion")
	}
}
