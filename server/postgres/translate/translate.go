// Package translate rewrites statements from the dialect of Postgres into aergo's SQL. It handles schemas,
// casts, patterns, intervals, the sort order of NULL, the names of result columns, and the types and missing
// keys of new tables.
//
// Arithmetic stays aergo's, which is exact: 7 / 2 is 3.5. A feature that aergo's SQL lacks, such as arrays or
// LATERAL, is an error that names it. The package runs nothing.
package translate

import (
	"slices"
	"strings"

	"aergo/format/keyless"
	"aergo/sql/pgparse"
	"aergo/table"
)

// Context is what a translation needs besides the statement.
type Context struct {
	// User is what current_user stands for. If it is empty, that is refused.
	User string
	// Schema returns the schema of a table, or nil if it has none or does not exist. It is called only
	// where a type matters.
	Schema func(table string) *table.Schema
	// IsForeign reports whether a function is known to exist only for queries about the catalog.
	IsForeign func(function string) bool
}

// Result is a statement in aergo's SQL. Its parameters have kept their numbers.
type Result struct {
	SQL string
	// Params and Columns have the types that the statement states for its parameters and for the columns of
	// its result, and nil for the others. Columns is nil where a star hides how many there are.
	Params, Columns []*pgparse.Type
}

// Statement translates a statement. Its errors are of type *pgparse.Error.
func Statement(st *pgparse.Statement, ctx Context) (out Result, err error) {
	defer pgparse.Catch(&err)

	t := &translator{Context: ctx, params: make([]*pgparse.Type, st.Params)}
	if st.Query == nil {
		return Result{SQL: t.with(st.With) + t.pieces(st), Params: t.params}, nil
	}
	return Result{SQL: t.query(st.Query), Params: t.params, Columns: statedTypes(st.Query)}, nil
}

// translator returns the text for parts of a tree. At the first error it panics, for pgparse.Catch.
type translator struct {
	Context
	params  []*pgparse.Type
	from    []*pgparse.Source // of the SELECT that it is in
	written int               // bytes, in all texts on the way
}

// maxWrittenBytes bounds the work on a statement, since calls such as greatest repeat their arguments.
const maxWrittenBytes = 8 * pgparse.MaxBytes

func (t *translator) spend(bytes int) {
	if t.written += bytes; t.written > maxWrittenBytes {
		panic(pgparse.Errorf(pgparse.CodeLimit, "the statement is too large after translation to aergo's SQL"))
	}
}

func (t *translator) count(text string) string {
	t.spend(len(text))
	return text
}

func statedTypes(q *pgparse.Query) (all []*pgparse.Type) {
	if q.Select == nil {
		return nil
	}
	for _, item := range q.Select.Items {
		if item.Value.Op == pgparse.Star {
			return nil
		}
		all = append(all, item.Value.Type)
	}
	return all
}

// pieces translates a statement that is not a query.
func (t *translator) pieces(st *pgparse.Statement) string {
	all := st.Pieces
	if st.Verb == "create" || st.Verb == "alter" {
		all = simplifyDefinition(all)
	}

	var b strings.Builder
	target := targetOf(all)
	if target.name != "" {
		t.from = []*pgparse.Source{{Name: target.name}}
	}
	for i, piece := range all {
		if target.name != "" {
			piece = t.coerceAssignments(piece, all[:i], target)
		}
		if i > 0 && !piece.Glued {
			b.WriteByte(' ')
		}
		b.WriteString(t.piece(piece))
	}
	return b.String()
}

func (t *translator) piece(piece pgparse.Piece) string {
	switch {
	case piece.Expr != nil:
		return t.expr(piece.Expr)
	case piece.Query != nil:
		return t.query(piece.Query)
	case piece.Items != nil:
		return t.items(piece.Items)
	case piece.From != nil:
		t.from = append(t.from, piece.From...)
		return t.sources(piece.From)
	}
	return piece.Text
}

// simplifyDefinition returns the pieces of a CREATE or an ALTER without the words that mean nothing to aergo.
// A new table without a key gets the same generated key as a file without one.
func simplifyDefinition(all []pgparse.Piece) (out []pgparse.Piece) {
	is := func(at int, words ...string) bool {
		return at+len(words) <= len(all) && slices.EqualFunc(all[at:at+len(words)], words,
			func(p pgparse.Piece, word string) bool { return p.Word == word })
	}
	needsKey := is(0, "create", "table") && !slices.ContainsFunc(all, func(p pgparse.Piece) bool { return p.Word == "primary" })

	for i := 0; i < len(all); i++ {
		switch {
		case is(i, "without", "time", "zone"):
			i += 2
		case is(i, "using", "btree"):
			i++
		case is(i, "timestamp", "(", "", ")"): // all digits are kept
			out, i = append(out, all[i]), i+3
		case is(i, "(") && needsKey:
			out, needsKey = append(out, pgparse.Piece{Text: "(" + keyless.Column + " TEXT PRIMARY KEY, "}), false
		default:
			out = append(out, all[i])
		}
	}
	return out
}
