package pgquery

import (
	"slices"

	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
)

// Lookups describes a query that reads one table, finds at most one row of each further table by equal
// columns, and only copies columns into its result:
//
//	SELECT o.id, c.name FROM orders o JOIN customers c ON c.id = o.customer WHERE o.quantity > 5
//
// Its caller may answer such a query without decoding a value. The rows come in the order of the first table.
type Lookups struct {
	Tables  []Lookup
	Columns []Place // of the result
}

// A Place is a column of one of [Lookups.Tables].
type Place struct{ Table, Column int }

// A Lookup is a table with all conditions on its rows.
type Lookup struct {
	Table      Table
	Terms      []Term
	Values     []pgtype.Value // of Terms
	Equals     map[int]Place  // the columns that must equal one of an earlier table
	IsOptional bool           // it is the right side of a LEFT JOIN
}

// Lookups returns the query in that form, or nil if it has another.
func (p *Plan) Lookups(params []pgtype.Value) (_ *Lookups, err error) {
	defer pgparse.Catch(&err)

	c, s := p.compiler, p.result.simple
	if s == nil || c.changes != nil || len(params) < len(c.Params) {
		return nil, nil
	}
	c.Values = params
	s.from.plan()
	if len(s.from.tests) > 0 {
		return nil, nil
	}

	l := &Lookups{}
	var found frames
	for _, st := range s.from.steps {
		isOptional := st.optional != nil
		if isOptional {
			st.optional.plan()
			if len(st.tests)+len(st.optional.tests) > 0 || len(st.optional.steps) != 1 {
				return nil, nil
			}
			st = st.optional.steps[0]
		}
		lookup, ok := st.asLookup(found)
		if !ok {
			return nil, nil
		}
		lookup.IsOptional = isOptional
		l.Tables, found = append(l.Tables, lookup), append(found, st.frame)
	}

	for _, x := range s.outputs {
		place, ok := placeOf(x, found)
		if !ok {
			return nil, nil
		}
		l.Columns = append(l.Columns, place)
	}
	return l, nil
}

// placeOf reports whether x is a plain column of one of the tables, and returns it.
func placeOf(x *expr, tables frames) (Place, bool) {
	at := slices.Index(tables, x.frame)
	return Place{at, x.at}, at >= 0 && x.at < x.frame.width/2
}

// asLookup describes a planned step that follows the given tables. It reports whether the description has all
// of the step's conditions.
func (s *step) asLookup(earlier frames) (Lookup, bool) {
	l := Lookup{Table: s.table, Equals: map[int]Place{}}
	if s.table == nil || s.revision != nil || s.Method != "scan" && s.Method != "key" {
		return l, false
	}
	for _, x := range s.tests {
		at := slices.Index(s.sources, x)
		if at < 0 || x.comparison.isImplied {
			return l, false
		}
		term, arg := s.terms[at], s.args[at]
		if arg.isStable() {
			l.Terms, l.Values = append(l.Terms, term), append(l.Values, arg.eval())
			continue
		}
		other, ok := placeOf(arg, earlier)
		if _, isTaken := l.Equals[term.Column]; !ok || isTaken || term.Operator != "=" {
			return l, false
		}
		l.Equals[term.Column] = other
	}
	return l, !hasNull(l.Values)
}
