package dialect

import (
	"aergo/internal/problem"
	"aergo/sql/lexer"
)

// ErrLimit is wrapped by errors about statements that would take too much memory.
var ErrLimit = problem.New("query.limit", "the query exceeds a limit")

// MaxScriptBytes bounds a script.
const MaxScriptBytes = 16 << 20

// Bounds of what is parsed, beside lexer.MaxTokens.
const (
	maxStatements = 1 << 20 // of a script
	maxDepth      = 200     // of brackets and queries inside each other
	maxChain      = 900     // of operators, as in a OR b OR c
	maxHeight     = 5000    // of an expression, through all queries and views in it; SQLite takes 1,000
)

// A short statement can stand for a long one: each level of SELECT *, * doubles the columns, and each use of
// a view repeats its query. These bound the result.
const (
	maxExpansionBytes = 64 << 20            // that a resolver adds to a statement
	maxWrittenBytes   = 40 << 20            // of the text for SQLite
	maxWrittenTokens  = 4 * lexer.MaxTokens // likewise
)

// The approximate memory that the parts of a statement take.
const (
	tokenBytes  = 256
	columnBytes = 64
	sourceBytes = 1 << 10
)

const (
	helpSplitScript    = "split the script, or put the rows in a file and use aergo import"
	helpSplitStatement = "write several statements, or pass a long list as one parameter"
)

// refuseSize fails at an offset with an error that wraps ErrLimit.
func refuseSize(source string, at int, help, format string, args ...any) {
	err := ErrorAt(source, at, help, format, args...)
	err.Err = ErrLimit
	panic(failure{err})
}

// chargeMemory counts memory that a statement takes beyond its own tokens.
func (r *resolver) chargeMemory(at, bytes int) {
	r.spentBytes += bytes
	if r.spentBytes > maxExpansionBytes {
		refuseSize(r.source, at, "name fewer columns, tables and views", "the statement is too large after expanding * and views")
	}
}

// checkSize fails if the text for SQLite would become too long with some more bytes.
func (w *writer) checkSize(bytes int) {
	if w.text.Len()+bytes > maxWrittenBytes || len(w.marks) > maxWrittenTokens {
		refuseSize("", 0, "write several statements, and give long columns a name with AS", "the statement is too large after expansion")
	}
}
