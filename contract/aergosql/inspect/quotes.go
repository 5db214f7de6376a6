package inspect

import (
	"slices"
	"strings"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
)

// checkQuotedSearches warns of queries that search a quoted table (a local copy of rows from another ledger)
// other than by its full key. Copies of individual rows do not prove that the other ledger has no further
// rows.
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

// isQuoted reports whether table has the form LINK.TABLE, and is neither built in nor defined by the program.
func (w *warner) isQuoted(table string) bool {
	return strings.Contains(table, ".") && !strings.HasPrefix(table, "aergo.") &&
		!slices.ContainsFunc(w.Tables, func(t *lang.Table) bool { return t.Name == table })
}

// fixesKey reports whether conditions contain an equality for each key column of source. If the key is not
// known, an equality on any column counts.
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

	key := w.keyColumns(source.Table)
	return len(fixed) > 0 && !slices.ContainsFunc(key, func(column string) bool { return !slices.Contains(fixed, column) })
}
