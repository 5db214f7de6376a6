package dialect

import (
	"slices"
	"strings"
)

// Join describes a query that only joins tables on equal columns, compares columns with literals, and returns
// columns as they are. The caller may be able to answer such a query without handing each value to SQLite.
// The query may have an ORDER BY, which is not described.
type Join struct {
	Tables     []JoinTable
	Equalities []Equality
	Columns    []JoinColumn // the result columns
}

// JoinTable is a use of a table in a join.
type JoinTable struct {
	Name       string // its name or alias in the statement
	IsLeft     bool   // the table is the right side of a LEFT JOIN
	Conditions []Condition
}

// JoinColumn is a column of Join.Tables[Table].
type JoinColumn struct {
	Table int
	Name  string
}

// Equality is a condition that two columns of the same kind, in different tables, are equal.
type Equality struct {
	Sides [2]JoinColumn
	Left  int // the table whose LEFT JOIN has this condition; -1 if it holds for every result
}

// asJoin describes a query, whose names have been resolved, as a [Join]. It returns nil if the query does
// more than a Join can describe.
func (q *query) asJoin() *Join {
	if len(q.parts) != 1 || len(q.common) > 0 || len(q.limit) > 0 {
		return nil
	}
	p := q.parts[0]
	if len(p.from) < 2 || p.distinct != "" || len(p.group) > 0 || p.having != nil || len(p.windows) > 0 {
		return nil
	}

	j := &Join{}
	where := conjuncts(p.where, nil)
	for _, s := range p.from {
		isNamesake := func(t JoinTable) bool { return strings.EqualFold(t.Name, s.visibleName()) }
		if !s.isPlainTable() || slices.ContainsFunc(j.Tables, isNamesake) {
			return nil
		}
		conditions, decided := p.conditionsOn(s)
		where = slices.DeleteFunc(where, func(e *expr) bool { return slices.Contains(decided, e) })
		j.Tables = append(j.Tables, JoinTable{s.visibleName(), strings.HasPrefix(s.join, "LEFT"), conditions})
	}

	for i, s := range p.from {
		left := -1
		if j.Tables[i].IsLeft {
			left = i
		}
		if !j.addEqualities(p, conjuncts(s.on, nil), left) {
			return nil
		}
	}
	if !j.addEqualities(p, where, -1) || !j.addColumns(p) {
		return nil
	}
	return j
}

// isPlainTable reports whether a source is a whole table of the repository, joined by an inner or left join.
func (s *source) isPlainTable() bool {
	return s.table != nil && s.table.Key != nil && !s.table.Takes && s.view == nil && s.keys == nil && s.using == nil && !s.isQualifiedOnly &&
		slices.Contains([]string{"", ",", "JOIN", "INNER JOIN", "CROSS JOIN", "LEFT JOIN", "LEFT OUTER JOIN"}, s.join)
}

// addEqualities adds the expressions in all to j.Equalities, and reports whether each is an equality of
// columns.
func (j *Join) addEqualities(p *selectCore, all []*expr, left int) bool {
	for _, e := range all {
		if e.op != opInfix || e.word != "=" && e.word != "==" || e.args[0].kind != e.args[1].kind {
			return false
		}
		a, isColumnA := p.joinColumn(e.args[0])
		b, isColumnB := p.joinColumn(e.args[1])
		if !isColumnA || !isColumnB || a.Table == b.Table {
			return false
		}
		j.Equalities = append(j.Equalities, Equality{[2]JoinColumn{a, b}, left})
	}
	return true
}

// addColumns adds the result columns to j.Columns, and reports whether each is a plain column of a table.
func (j *Join) addColumns(p *selectCore) bool {
	for _, it := range p.items {
		if !it.star {
			c, ok := p.joinColumn(it.value)
			if !ok {
				return false
			}
			j.Columns = append(j.Columns, c)
			continue
		}
		for i, s := range p.from {
			if it.of != nil && !strings.EqualFold(it.of.Unquoted(), s.visibleName()) {
				continue
			}
			for _, c := range s.columns {
				j.Columns = append(j.Columns, JoinColumn{i, c.Name})
			}
		}
	}
	return true
}

// joinColumn returns the column that e refers to, and false if e is not a plain column.
func (p *selectCore) joinColumn(e *expr) (JoinColumn, bool) {
	table := slices.Index(p.from, e.source)
	isPlain := e.wrap == wrapNone && e.conversion == "" && !e.odd
	return JoinColumn{table, e.as}, e.op == opColumn && table >= 0 && isPlain && p.isUnambiguous(e)
}
