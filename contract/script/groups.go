package script

import (
	"slices"

	"aergo/contract/engine"
	"aergo/contract/exact"
)

// group is rows of a query that have the same in GROUP BY.
type group struct {
	by     []Value
	scopes []scope // at the first of its rows
	sums   []sum   // by aggregate
}

// sum is an aggregate under way.
type sum struct {
	rows   int64
	number exact.Number
	best   Value
	seen   map[string]bool // with DISTINCT
}

// groups are those of a query under way.
type groups struct {
	byKey map[string]*group
	all   []*group
}

// take returns the group of some values, which begins at the present rows if it is new.
func (g *groups) take(m *machine, q *query, by []Value) *group {
	var key []byte
	for _, v := range by {
		key = v.Identity(key)
	}
	found := g.byKey[string(key)]
	if found == nil {
		found = &group{by: by, scopes: slices.Clone(m.scopes), sums: make([]sum, len(q.aggregates))}
		g.byKey[string(key)] = found
		g.all = append(g.all, found)
	}
	return found
}

// groupsOf reads the rows of a query into groups, sorted by their values.
func (m *machine) groupsOf(q *query, level int) ([]*group, error) {
	g := groups{byKey: map[string]*group{}}
	seen := len(m.scopes)
	_, err := m.join(q, 0, level, func() (bool, error) {
		by := make([]Value, len(q.group))
		for i := range q.group {
			var err error
			if by[i], err = m.perhaps(q.group[i].x, m.foresees); err != nil {
				return false, err
			}
		}
		at := g.take(m, q, by)
		if len(g.all) > maxSorted {
			return false, refuse("a query has more than %d groups", maxSorted)
		}
		for i, a := range q.aggregates {
			if err := at.sums[i].add(m, a); err != nil {
				return false, err
			}
		}
		return true, m.spend(len(q.group) + len(q.aggregates))
	})
	if err != nil {
		return nil, err
	}
	if len(q.group) == 0 && len(g.all) == 0 { // there is one group, without rows
		for _, s := range q.from {
			t, err := m.table(s.table)
			if err != nil {
				return nil, err
			}
			m.scopes = append(m.scopes, scope{name: s.alias, table: t, level: level})
		}
		g.take(m, q, nil)
		m.scopes = m.scopes[:seen]
	}
	slices.SortStableFunc(g.all, func(a, b *group) int { return engine.CompareAll(a.by, b.by) })
	return g.all, nil
}

// grouped calls fn for each group of a query, at the first of its rows.
func (m *machine) grouped(q *query, level int, fn func() (bool, error)) error {
	all, err := m.groupsOf(q, level)
	if err != nil {
		return err
	}
	before, results := m.scopes, m.aggregates
	defer func() { m.scopes, m.aggregates = before, results }()
	for _, g := range all {
		m.scopes, m.aggregates = g.scopes, make([]Value, len(q.aggregates))
		for i, a := range q.aggregates {
			if m.aggregates[i], err = g.sums[i].result(m, a); err != nil {
				return err
			}
		}
		if q.having != nil {
			v, err := condition(m, q.having, m.foresees)
			if err != nil {
				return err
			}
			if v.Kind() != unknown && !v.IsTrue() {
				continue
			}
		}
		if more, err := fn(); err != nil || !more {
			return err
		}
	}
	return nil
}

// add takes a row into account.
func (s *sum) add(m *machine, a *aggregate) error {
	if a.arg == nil {
		s.rows++
		return nil
	}
	v, err := m.perhaps(a.arg, m.foresees)
	if err != nil || v.Kind() == Null || v.Kind() == unknown {
		return err
	}
	if a.distinct {
		key := string(v.Identity(nil))
		if s.seen[key] {
			return nil
		}
		if s.seen == nil {
			s.seen = map[string]bool{}
		}
		s.seen[key] = true
	}
	s.rows++
	switch a.name {
	case "count":
	case "min", "max":
		if s.rows == 1 {
			s.best = v
			return nil
		}
		sign := 1
		if a.name == "min" {
			sign = -1
		}
		s.best, err = extreme([]Value{s.best, v}, sign)
		return err
	default:
		if v.Kind() != Number {
			return refuse("%s adds numbers, and %.40s is none", a.name, v)
		}
		total, err := engine.OfNumber(s.number.Add(v.Number()))
		s.number = total.Number()
		return err
	}
	return nil
}

func (s *sum) result(m *machine, a *aggregate) (Value, error) {
	switch {
	case m.foresees:
		return engine.OfUnknown(), nil
	case a.name == "count":
		return engine.OfInt(s.rows), nil
	case s.rows == 0:
		return Value{}, nil
	case a.name == "sum":
		return engine.OfNumber(s.number)
	case a.name == "avg":
		return engine.OfNumber(s.number.Quo(exact.Int(s.rows)))
	}
	return s.best, nil
}
