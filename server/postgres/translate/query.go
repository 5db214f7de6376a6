package translate

import (
	"strconv"
	"strings"

	"aergo/sql/lexer"
	"aergo/sql/pgparse"
)

// list translates several things, and puts commas between them.
func list[T any](all []T, each func(T) string) string {
	parts := make([]string, len(all))
	for i, one := range all {
		parts[i] = each(one)
	}
	return strings.Join(parts, ", ")
}

// clause returns a clause with a space before it, or nothing if it has no content.
func clause(words, content string) string {
	if content == "" {
		return ""
	}
	return " " + words + " " + content
}

func bracketed(names []string) string {
	if names == nil {
		return ""
	}
	return " (" + list(names, lexer.Quote) + ")"
}

func (t *translator) query(q *pgparse.Query) string {
	outer := t.from
	defer func() { t.from = outer }()

	text := t.with(q.With)
	switch t.from = nil; {
	case q.Select != nil:
		t.from = q.Select.From
		text += t.selection(q.Select)
	case q.Values != nil:
		values := "VALUES " + list(q.Values, func(row []*pgparse.Expr) string { return "(" + list(row, t.expr) + ")" })
		if hasClauses(q) {
			values = "SELECT * FROM (" + values + ")"
		}
		text += values
	case q.All && q.Set != "union":
		panic(pgparse.Unsupported("%s ALL", strings.ToUpper(q.Set)))
	case q.All:
		text += t.operand(q.Left, true) + " UNION ALL " + t.operand(q.Right, false)
	default:
		text += t.operand(q.Left, true) + " " + strings.ToUpper(q.Set) + " " + t.operand(q.Right, false)
	}

	text += clause("ORDER BY", list(q.Order, func(term pgparse.Term) string { return t.term(term, sortExpr(term.Value, q)) }))
	if q.Limit != nil && q.Limit.Op != pgparse.Null {
		text += " LIMIT " + t.expr(q.Limit)
	} else if q.Offset != nil {
		text += " LIMIT -1"
	}
	return text + clause("OFFSET", t.expr(q.Offset))
}

func hasClauses(q *pgparse.Query) bool {
	return q.With != nil || q.Order != nil || q.Limit != nil || q.Offset != nil
}

// operand translates a side of a union. aergo has no brackets there, and reads from left to right.
func (t *translator) operand(q *pgparse.Query, isLeft bool) string {
	if hasClauses(q) || q.Set != "" && !isLeft {
		return "SELECT * FROM (" + t.query(q) + ")"
	}
	return t.query(q)
}

func (t *translator) with(all []*pgparse.CommonTable) string {
	if all == nil {
		return ""
	}
	return "WITH " + list(all, func(c *pgparse.CommonTable) string {
		return lexer.Quote(c.Name) + bracketed(c.Columns) + " AS (" + t.query(c.Query) + ")"
	}) + " "
}

// sortExpr returns the column of a result that an expression names or counts, or else the expression.
func sortExpr(e *pgparse.Expr, q *pgparse.Query) *pgparse.Expr {
	for i := 0; q.Select != nil && i < len(q.Select.Items); i++ {
		item := q.Select.Items[i]
		if item.Value.Op == pgparse.Star && e.Op == pgparse.Number {
			break
		}
		if e.Op == pgparse.Number && e.Text == strconv.Itoa(i+1) || e.Op == pgparse.Column && len(e.Names) == 1 && e.Names[0] == item.Name() {
			return item.Value
		}
	}
	return e
}

// term translates what is sorted by. In aergo NULL is the smallest value. Nothing is said about it for a key,
// whose order the table has already.
func (t *translator) term(term pgparse.Term, value *pgparse.Expr) string {
	text := t.expr(term.Value)
	if term.Descending {
		text += " DESC"
	}
	switch {
	case term.NullsFirst != term.Descending, t.column(value).isKey, value.Op == pgparse.Call && value.Text == "count":
		return text
	case term.NullsFirst:
		return text + " NULLS FIRST"
	}
	return text + " NULLS LAST"
}

func (t *translator) ordering(terms []pgparse.Term) string {
	return clause("ORDER BY", list(terms, func(term pgparse.Term) string { return t.term(term, term.Value) }))
}

func (t *translator) selection(s *pgparse.Select) string {
	text := "SELECT "
	if s.DistinctOn != nil {
		panic(pgparse.Unsupported("DISTINCT ON").WithHint("number the rows with row_number() OVER (PARTITION BY ...), and keep the first"))
	} else if s.Distinct {
		text += "DISTINCT "
	}

	named := func(w *pgparse.Window) string { return lexer.Quote(w.Name) + " AS " + t.window(w) }
	return text + t.items(s.Items) + clause("FROM", t.sources(s.From)) + clause("WHERE", t.expr(s.Where)) +
		clause("GROUP BY", list(s.Group, t.expr)) + clause("HAVING", t.expr(s.Having)) + clause("WINDOW", list(s.Windows, named))
}

// items translates the columns of a result, which get the names that Postgres gives them.
func (t *translator) items(all []pgparse.Item) string {
	return list(all, func(item pgparse.Item) string {
		if item.Value.Op == pgparse.Star || item.Value.Op == pgparse.Column && item.Alias == "" {
			return t.expr(item.Value)
		}
		return t.expr(item.Value) + " AS " + lexer.Quote(item.Name())
	})
}

func (t *translator) window(w *pgparse.Window) string {
	text := clause("PARTITION BY", list(w.Partition, t.expr)) + t.ordering(w.Order) + w.Frame
	if w.Base != "" {
		text = lexer.Quote(w.Base) + text
	}
	return "(" + strings.TrimSpace(text) + ")"
}

// sources translates FROM. In aergo a comma binds as tight as JOIN, which matters to those that keep their
// right side.
func (t *translator) sources(all []*pgparse.Source) string {
	return list(all, func(s *pgparse.Source) string {
		for j := s; j.Join != "" && s != all[0]; j = j.Left {
			if j.Join == "right" || j.Join == "full" || j.Using != nil || j.Natural {
				return "(" + t.source(s) + ")"
			}
		}
		return t.source(s)
	})
}

func (t *translator) source(s *pgparse.Source) (text string) {
	switch {
	case s.Lateral && s.Query != nil:
		panic(pgparse.Unsupported("LATERAL"))
	case s.Ordinality:
		panic(pgparse.Unsupported("WITH ORDINALITY"))
	case s.Join != "" && s.Alias != "":
		panic(pgparse.Unsupported("an alias for a join"))
	case s.Join != "":
		return t.join(s)
	case s.Schema != "" && s.Schema != "public" && s.Call == nil:
		panic(pgparse.Errorf(pgparse.CodeUndefinedTable, "table %s.%s does not exist",
			s.Schema, s.Name).WithHint("all tables are in the schema public"))
	case s.Query != nil:
		text = "(" + t.query(s.Query) + ")"
	case s.Call != nil:
		t.refuseForeign(s.Call.Text)
		text = lexer.Quote(s.Call.Text) + "(" + list(s.Call.Args, t.expr) + ")"
	default:
		text = lexer.Quote(s.Name)
	}

	if s.Revision != nil {
		text += " AS OF " + t.parenthesize(s.Revision)
	}
	if s.Columns != nil {
		const name = "aergo_renamed"
		text = "(WITH " + name + bracketed(s.Columns) + " AS (SELECT * FROM " + text + ") SELECT * FROM " + name + ")"
	}
	if s.Alias != "" {
		text += " AS " + lexer.Quote(s.Alias)
	}
	return text
}

func (t *translator) join(s *pgparse.Source) string {
	words := strings.ToUpper(s.Join) + " JOIN "
	if s.Natural {
		words = "NATURAL " + words
	}
	left, right := t.source(s.Left), t.source(s.Right)
	if s.Right.Join != "" {
		right = "(" + right + ")"
	}
	return t.count(left + " " + words + right + clause("ON", t.expr(s.On)) + clause("USING", strings.TrimSpace(bracketed(s.Using))))
}
