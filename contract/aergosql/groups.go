package aergosql

import (
	"errors"
	"slices"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
	"aergo/internal/lists"
	"aergo/table/decimal"
)

// group is the rows of a query that have equal GROUP BY values.
type group struct {
	by     []lang.Value
	scopes []scope       // positioned at the group's first row
	sums   []accumulator // one per aggregate
}

// accumulator holds the running state of an aggregate function.
type accumulator struct {
	rows   int64
	number decimal.Number
	best   lang.Value
	seen   map[string]bool // values added so far, for DISTINCT
}

// groupSet holds the groups that a query has found so far.
type groupSet struct {
	byKey map[string]*group
	all   []*group
}

// groupFor returns the group for the GROUP BY values in by. A new group starts with the current rows.
func (g *groupSet) groupFor(m *machine, q *query, by []lang.Value) *group {
	var key []byte
	for _, v := range by {
		key = v.Identity(key)
	}
	found := g.byKey[string(key)]
	if found == nil {
		found = &group{by: by, scopes: slices.Clone(m.scopes), sums: make([]accumulator, len(q.Aggregates))}
		g.byKey[string(key)] = found
		g.all = append(g.all, found)
	}
	return found
}

// collectGroups reads the rows of a query into groups, sorted by their values.
func (m *machine) collectGroups(q selectRun) (_ []*group, err error) {
	if q.sortKeys, err = m.extremeOrder(q.Query); err != nil {
		return nil, err
	}

	seen, steps := len(m.scopes), m.steps
	g, err := m.readGroups(q, !m.isTraced && !m.predicting)
	if errors.Is(err, errStartOver) {
		m.steps = steps
		g, err = m.readGroups(q, false)
	}
	if err != nil {
		return nil, err
	}
	if len(q.Group) == 0 && len(g.all) == 0 { // without GROUP BY, an empty input still forms one group
		for _, s := range q.From {
			t, err := m.openTable(s.Table)
			if err != nil {
				return nil, err
			}
			m.scopes = append(m.scopes, scope{name: s.Alias, table: t, level: q.level})
		}
		g.groupFor(m, q.query, nil)
		m.scopes = m.scopes[:seen]
	}
	slices.SortStableFunc(g.all, func(a, b *group) int { return lang.CompareAll(a.by, b.by) })
	return g.all, nil
}

// errStartOver is returned by readGroups if it has to read the rows again, without a [bulkAggregate].
var errStartOver = errors.New("the rows must be added in sequence")

// readGroups adds each row of a query to its group.
func (m *machine) readGroups(q selectRun, mayUseBulk bool) (*groupSet, error) {
	g, rows := &groupSet{byKey: map[string]*group{}}, 0
	var bulk *bulkAggregate
	_, err := m.join(q, 0, q.where, func() (bool, error) {
		if rows == bulkAfterRows && mayUseBulk {
			bulk = m.newBulkAggregate(q, g.all[0])
		}
		rows++
		if bulk != nil {
			return bulk.add(m.scopes[len(m.scopes)-1].row), m.charge(bulk.rowSteps)
		}
		return m.addToGroup(q, g)
	})
	if bulk == nil {
		return g, err
	}
	if isAdded := bulk.finish(q.query, g.all[0]); isAdded && err == nil {
		return g, nil
	}
	return nil, errStartOver
}

// addToGroup adds the current rows to their group, and reports whether the query needs more.
func (m *machine) addToGroup(q selectRun, g *groupSet) (more bool, err error) {
	by := make([]lang.Value, len(q.Group))
	for i := range q.Group {
		if by[i], err = m.evalSpeculative(&q.group[i], m.predicting); err != nil {
			return false, err
		}
	}
	at := g.groupFor(m, q.query, by)
	if len(g.all) > maxSorted {
		return false, lang.Refuse("a query has more than %d groups", maxSorted)
	}
	for i, a := range q.Aggregates {
		if err := at.sums[i].add(m, a, &q.arguments[i]); err != nil {
			return false, err
		}
	}
	isAnswered := q.sortKeys != nil && at.sums[0].rows > 0
	return !isAnswered, m.charge(len(q.Group) + len(q.Aggregates))
}

// eachGroup calls fn for each group of a query that meets HAVING, with the scopes positioned at the group's
// first row.
func (m *machine) eachGroup(q selectRun, fn func() (bool, error)) error {
	all, err := m.collectGroups(q)
	if err != nil {
		return err
	}
	before, results := m.scopes, m.aggregates
	defer func() { m.scopes, m.aggregates = before, results }()
	for _, g := range all {
		m.scopes, m.aggregates = g.scopes, make([]lang.Value, len(q.Aggregates))
		for i, a := range q.Aggregates {
			if m.aggregates[i], err = g.sums[i].result(m, a); err != nil {
				return err
			}
		}
		if q.having != nil {
			v, err := m.evalCondition(q.having, m.predicting)
			if err != nil {
				return err
			}
			if v.Kind() != lang.Unknown && !v.IsTrue() {
				continue
			}
		}
		if more, err := fn(); err != nil || !more {
			return err
		}
	}
	return nil
}

// add updates the aggregate with the current row.
func (s *accumulator) add(m *machine, a *syntax.Aggregate, argument *routine) error {
	if a.Arg == nil {
		s.rows++
		return nil
	}
	v, err := m.evalSpeculative(argument, m.predicting)
	if err != nil || v.Kind() == lang.Null || v.Kind() == lang.Unknown {
		return err
	}
	if a.Distinct {
		key := string(v.Identity(nil))
		if s.seen[key] {
			return nil
		}
		lists.Put(&s.seen, key, true)
	}
	s.rows++
	switch a.Name {
	case "count":
	case "min", "max":
		if s.rows == 1 {
			s.best = v
			return checkOrdered(v)
		}
		sign := 1
		if a.Name == "min" {
			sign = -1
		}
		s.best, err = extremeValue([]lang.Value{s.best, v}, sign)
		return err
	default:
		if v.Kind() != lang.Number {
			return lang.Refuse("%s adds numbers, and %.40s is none", a.Name, v)
		}
		total, err := lang.OfNumber(s.number.Add(v.Number()))
		s.number = total.Number()
		return err
	}
	return nil
}

func (s *accumulator) result(m *machine, a *syntax.Aggregate) (lang.Value, error) {
	switch {
	case m.predicting:
		return lang.OfUnknown(), nil
	case a.Name == "count":
		return lang.OfInt(s.rows), nil
	case s.rows == 0:
		return lang.Value{}, nil
	case a.Name == "sum":
		return lang.OfNumber(s.number)
	case a.Name == "avg":
		return lang.OfNumber(s.number.Quo(decimal.Int(s.rows)))
	}
	return s.best, nil
}
