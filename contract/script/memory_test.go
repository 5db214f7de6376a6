package script

import (
	"fmt"
	"slices"
	"strings"

	"aergo/contract/engine"
)

// memory is a ledger of plain rows, by table and key.
type memory struct {
	engine.Ledger // what these tests do not ask

	tables []*engine.Table
	rows   map[string][]memoryRow // by table, sorted by key
	events []string
	caller string
	// With touched it only notes what is asked for.
	touched *[]string
}

type memoryRow struct {
	key, values []Value
}

func (r memoryRow) Value(column int) (Value, error) { return r.values[column], nil }

func (m *memory) Table(name string) (*engine.Table, error) {
	for _, t := range m.tables {
		if t.Name == name {
			return t, nil
		}
	}
	return nil, nil
}

func (m *memory) note(mode string, t *engine.Table, key []Value) {
	if m.touched != nil {
		*m.touched = append(*m.touched, fmt.Sprint(mode, " ", t.Name, key))
	}
}

func (m *memory) Row(t *engine.Table, key []Value) (engine.Row, error) {
	m.note("read", t, key)
	i, ok := m.find(t, key)
	if !ok {
		return nil, nil
	}
	return m.rows[t.Name][i], nil
}

func (m *memory) find(t *engine.Table, key []Value) (int, bool) {
	return slices.BinarySearchFunc(m.rows[t.Name], key, func(r memoryRow, key []Value) int { return engine.CompareAll(r.key, key) })
}

func (m *memory) Rows(t *engine.Table, s engine.Search, fn func(engine.Row) (bool, error)) error {
	prefix := s.Key
	m.note("read", t, prefix)
	for _, r := range m.rows[t.Name] {
		if m.touched != nil || engine.CompareAll(r.key[:len(prefix)], prefix) != 0 {
			continue
		}
		if more, err := fn(r); err != nil || !more {
			return err
		}
	}
	return nil
}

func (m *memory) Insert(t *engine.Table, columns []string, values []Value) error {
	r := memoryRow{values: make([]Value, len(t.Columns))}
	for i, c := range columns {
		if t.Place(c) < 0 {
			return refuse("table %s has no column %s", t.Name, c)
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
		return refuse("there is a row %v in %s", r.key, t.Name)
	}
	m.rows[t.Name] = slices.Insert(m.rows[t.Name], i, r)
	return nil
}

func (m *memory) keyOf(row engine.Row) []Value {
	if f, ok := row.(engine.Foreseen); ok {
		return f.Key
	}
	return row.(memoryRow).key
}

func (m *memory) Update(t *engine.Table, row engine.Row, columns []string, values []Value) error {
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

func (m *memory) Emit(event string, args []Value) error {
	m.events = append(m.events, fmt.Sprint(event, args))
	return nil
}

func (m *memory) Call(contract, function string, _ []Value, _ int) (Value, int, error) {
	return Value{}, 0, refuse("there is no contract %s.%s", contract, function)
}
func (m *memory) Caller() (Value, error) { return engine.OfText(m.caller), nil }
func (m *memory) SignedAt() Value        { return engine.OfInt(1_700_000_000_000) }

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
