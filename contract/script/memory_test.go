package script

import (
	"fmt"
	"slices"
	"strings"

	"aergo/contract/engine"
)

// memory is a ledger of plain rows, by table and key.
type memory struct {
	tables []*engine.Table
	rows   map[string][]memoryRow // by table, sorted by key
	events []string
	caller string
	marks  []memory // as it was at each
	self   *Program // what the contract self is; nil for none
	depth  int
	// With touched it only notes what is asked for.
	touched *[]string
}

type memoryRow struct {
	key, values []engine.Value
}

func (r memoryRow) Value(column int) (engine.Value, error) { return r.values[column], nil }

func (m *memory) Table(name string) (*engine.Table, error) {
	for _, t := range m.tables {
		if t.Name == name {
			return t, nil
		}
	}
	return nil, nil
}

func (m *memory) note(mode string, t *engine.Table, key []engine.Value) {
	if m.touched != nil {
		*m.touched = append(*m.touched, fmt.Sprint(mode, " ", t.Name, key))
	}
}

func (m *memory) Row(t *engine.Table, key []engine.Value) (engine.Row, error) {
	m.note("read", t, key)
	i, ok := m.find(t, key)
	if !ok {
		return nil, nil
	}
	return m.rows[t.Name][i], nil
}

func (m *memory) find(t *engine.Table, key []engine.Value) (int, bool) {
	return slices.BinarySearchFunc(m.rows[t.Name], key, func(r memoryRow, key []engine.Value) int { return engine.CompareAll(r.key, key) })
}

func (m *memory) Rows(t *engine.Table, s engine.Search, fn func(engine.Row) (bool, error)) error {
	m.note("read", t, s.Key)
	found := slices.DeleteFunc(slices.Clone(m.rows[t.Name]), func(r memoryRow) bool {
		return m.touched != nil || engine.CompareAll(r.key[:len(s.Key)], s.Key) != 0 ||
			slices.ContainsFunc(s.Where, func(c engine.Condition) bool { return !c.IsMetBy(r.values[c.Column]) })
	})
	for _, o := range slices.Backward(s.Order) {
		slices.SortStableFunc(found, func(a, b memoryRow) int {
			if o.Descending {
				a, b = b, a
			}
			return engine.Compare(a.values[o.Column], b.values[o.Column])
		})
	}

	for _, r := range found {
		if more, err := fn(r); err != nil || !more {
			return err
		}
	}
	return nil
}

func (m *memory) Insert(t *engine.Table, columns []string, values []engine.Value) error {
	r := memoryRow{values: make([]engine.Value, len(t.Columns))}
	for i, c := range columns {
		if t.Place(c) < 0 {
			return engine.Refuse("table %s has no column %s", t.Name, c)
		}
		r.values[t.Place(c)] = values[i]
	}
	for _, k := range t.Key {
		if v := r.values[t.Place(k)]; m.touched == nil || v.IsKnown() {
			r.key = append(r.key, v)
		} else {
			break
		}
	}
	if m.touched != nil {
		m.note("write", t, r.key)
		return nil
	}
	i, there := m.find(t, r.key)
	if there {
		return engine.Refuse("there is a row %v in %s", r.key, t.Name)
	}
	m.rows[t.Name] = slices.Insert(m.rows[t.Name], i, r)
	return nil
}

func (m *memory) keyOf(row engine.Row) []engine.Value {
	if f, ok := row.(engine.Foreseen); ok {
		return f.Key
	}
	return row.(memoryRow).key
}

func (m *memory) Update(t *engine.Table, row engine.Row, columns []string, values []engine.Value) error {
	key := m.keyOf(row)
	if m.touched != nil {
		m.note("write", t, key)
		return nil
	}
	i, _ := m.find(t, key)
	r := memoryRow{key, slices.Clone(m.rows[t.Name][i].values)}
	for j, c := range columns {
		r.values[t.Place(c)] = values[j]
	}
	m.rows[t.Name][i] = r
	return nil
}

func (m *memory) Delete(t *engine.Table, row engine.Row) error {
	key := m.keyOf(row)
	if m.touched != nil {
		m.note("write", t, key)
		return nil
	}
	i, _ := m.find(t, key)
	m.rows[t.Name] = slices.Delete(slices.Clone(m.rows[t.Name]), i, i+1)
	return nil
}

func (m *memory) Emit(event string, args []engine.Value) error {
	m.events = append(m.events, fmt.Sprint(event, args))
	return nil
}

func (m *memory) Call(contract, function string, args []engine.Value, limit int) (engine.Value, int, error) {
	if contract != "self" || m.self == nil || m.self.Function(function) == nil || m.depth == 15 {
		return engine.Value{}, 0, engine.Refuse("there is no contract %s.%s", contract, function)
	}
	m.depth++
	defer func() { m.depth-- }()
	in := engine.Invocation{Function: m.self.Function(function), Args: args, Steps: limit, Depth: m.depth}
	if m.touched == nil {
		return m.self.Run(m, in)
	}
	_, steps, err := m.self.Foresee(m, in)
	return engine.Value{}, steps, err
}

func (m *memory) Self() engine.Value { return engine.OfText("contract:self") }

func (m *memory) Block() (height, time engine.Value) {
	if m.touched != nil {
		return engine.OfUnknown(), engine.OfUnknown()
	}
	return engine.OfInt(7), engine.OfInt(1_700_000_005_000)
}

func (m *memory) Member(name string) engine.Member {
	switch {
	case m.touched != nil:
		return engine.Member{Key: engine.OfUnknown(), Roles: engine.OfUnknown(), Permission: engine.OfUnknown()}
	case name != "ada":
		return engine.Member{}
	}
	roles, _ := engine.OfList([]engine.Value{engine.OfText("auditor"), engine.OfText("teller")})
	return engine.Member{Key: engine.OfBytes("\xad\xa0"), Roles: roles, Permission: engine.OfText("write")}
}

func (m *memory) Mark() engine.Mark {
	was := memory{rows: map[string][]memoryRow{}, events: slices.Clone(m.events)}
	for _, t := range m.tables {
		was.rows[t.Name] = slices.Clone(m.rows[t.Name])
	}
	m.marks = append(m.marks, was)
	return engine.Mark(len(m.marks) - 1)
}

// Keep knows one rule: no column called stock is negative.
func (m *memory) Keep(at engine.Mark) (int, error) {
	for _, t := range m.tables {
		for _, r := range m.rows[t.Name] {
			if c := t.Place("stock"); c >= 0 && r.values[c].Number().Sign() < 0 {
				return 5, engine.Refuse("%s: check (stock >= 0) does not hold", t.Name)
			}
		}
	}
	m.marks = m.marks[:at]
	return 5, nil
}

func (m *memory) Revert(at engine.Mark) {
	m.rows, m.events, m.marks = m.marks[at].rows, m.marks[at].events, m.marks[:at]
}
func (m *memory) Caller() (engine.Value, error) { return engine.OfText(m.caller), nil }
func (m *memory) SignedAt() engine.Value        { return engine.OfInt(1_700_000_000_000) }

// dump returns all rows.
func (m *memory) dump() string {
	var b strings.Builder
	for _, t := range m.tables {
		for _, r := range m.rows[t.Name] {
			fmt.Fprintln(&b, t.Name, r.values)
		}
	}
	return b.String()
}

func (m *memory) Reach(int, int) {}
