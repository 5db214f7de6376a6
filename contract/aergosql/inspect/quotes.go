package inspect

import (
	"slices"
	"strings"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
)

// checkQuotedSearches warns of queries that read a quoted table other than by its whole key. A quote of some
// rows does not prove that there are no others.
func (w *warner) checkQuotedSearches(f *syntax.Function) {
	syntax.EachStatement(f.Body, func(s syntax.Statement) {
		eachQuery(s, func(q *syntax.Query) {
			for _, source := range q.From {
				conditions := source.On
				if !source.Left {
					conditions = slices.Concat(source.On, q.Where)
				}
				if w.isQuoted(source.Table) && !w.fixesKey(source, conditions) {
					w.warn("quoted-search", source.At, "look rows up by their whole key, or call with --quote",
						"this search of the quoted table %s is refused unless a quoted range covers it; in edition 2 it can miss rows",
						source.Table)
				}
			}
		})
	})
}

// isQuoted reports whether a name has the form LINK.TABLE, and is neither built in nor made by the program.
func (w *warner) isQuoted(table string) bool {
	return strings.Contains(table, ".") && !strings.HasPrefix(table, "aergo.") &&
		!slices.ContainsFunc(w.Tables, func(t *lang.Table) bool { return t.Name == table })
}

// fixesKey reports whether conditions set each column of a table's key equal to something. If the key is not
// known, any equality counts.
func (w *warner) fixesKey(source syntax.Source, conditions []syntax.Expr) bool {
	var fixed []string
	for _, x := range conditions {
		if b, ok := x.(*syntax.Binary); ok && b.Op == "=" {
			for _, side := range [...]syntax.Expr{b.X, b.Y} {
				if c, ok := side.(*syntax.Column); ok && (c.Table == "" || c.Table == source.Alias) {
					fixed = append(fixed, c.Name)
				}
			}
		}
	}

	var key []string
	if w.keyOf != nil {
		key = w.keyOf(source.Table)
	}
	return len(fixed) > 0 && !slices.ContainsFunc(key, func(column string) bool { return !slices.Contains(fixed, column) })
}
