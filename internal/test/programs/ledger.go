// Package programs writes random contracts in AERGOSQL, and has a ledger in memory for them to run on.
//
// It refuses to import more than the seam, so that its tests are quickly compiled for other machines.
package programs

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/contract/engine"
)

// Ledger is an engine.Ledger of plain rows. Its one member is ada, its one contract is self, and its one rule
// is that no column called stock is negative.
type Ledger struct {
	By     string // who calls
	Events []string
	// Touched notes what is asked for. With Foresees nothing else is done.
	Touched  []Touch
	Foresees bool
	Reached  func(line int) // may be nil

	self   engine.Program
	tables []*engine.Table
	rows   map[string][]memoryRow // by table, sorted by key
	marks  []Ledger               // as it was at each
	depth  int
}

// Touch is a use of the rows whose key begins with some values.
type Touch struct {
	Mode, Table string // read or write
	Key         []engine.Value
}

func (t Touch) String() string { return fmt.Sprint(t.Mode, " ", t.Table, t.Key) }

// Covers says whether another touch is a part of this one.
func (t Touch) Covers(other Touch) bool {
	return t.Mode == other.Mode && t.Table == other.Table && len(t.Key) <= len(other.Key) && engine.CompareAll(t.Key, other.Key[:len(t.Key)]) == 0
}

// NewLedger returns the tables of a program, without rows.
func NewLedger(p engine.Program) *Ledger {
	return &Ledger{By: "ada", self: p, tables: p.Describe().Tables, rows: map[string][]memoryRow{}}
}

// Run calls a function of the program, and undoes what it has done if it is refused.
func (m *Ledger) Run(function string, args []engine.Value, steps int) (engine.Value, int, error) {
	m.Events, m.Touched = nil, nil
	before := m.Mark()
	answer, steps, err := m.self.Run(m, engine.Invocation{Function: m.self.Describe().Function(function), Args: args, Steps: steps})
	if err != nil {
		m.Revert(before)
	}
	m.marks = nil
	return answer, steps, err
}

// Foresee leaves in Touched what a function of the program may touch.
func (m *Ledger) Foresee(function string, args []engine.Value) (known bool, steps int, err error) {
	m.Foresees, m.Touched = true, nil
	defer func() { m.Foresees = false }()
	in := engine.Invocation{Function: m.self.Describe().Function(function), Args: args, Steps: engine.ForeseenSteps}
	known, steps, err = m.self.(engine.Foreseer).Foresee(m, in)
	if errors.Is(err, errAnything) {
		return false, steps, nil
	}
	return known, steps, err
}

var errAnything = errors.New("only running it tells")

type memoryRow struct {
	key, values []engine.Value
}

// Value implements engine.Row.
func (r memoryRow) Value(column int) (engine.Value, error) { return r.values[column], nil }

// Table implements engine.Ledger.
func (m *Ledger) Table(name string) (*engine.Table, error) {
	for _, t := range m.tables {
		if t.Name == name {
			return t, nil
		}
	}
	return nil, nil
}

func (m *Ledger) note(mode string, t *engine.Table, key []engine.Value) {
	m.Touched = append(m.Touched, Touch{mode, t.Name, key})
}

// Row implements engine.Ledger.
func (m *Ledger) Row(t *engine.Table, key []engine.Value) (engine.Row, error) {
	m.note("read", t, key)
	i, ok := m.find(t, key)
	if !ok {
		return nil, nil
	}
	return m.rows[t.Name][i], nil
}

func (m *Ledger) find(t *engine.Table, key []engine.Value) (int, bool) {
	return slices.BinarySearchFunc(m.rows[t.Name], key, func(r memoryRow, key []engine.Value) int { return engine.CompareAll(r.key, key) })
}

// Rows implements engine.Ledger.
func (m *Ledger) Rows(t *engine.Table, s engine.Search, fn func(engine.Row) (bool, error)) error {
	m.note("read", t, s.Key)
	found := slices.DeleteFunc(slices.Clone(m.rows[t.Name]), func(r memoryRow) bool {
		return m.Foresees || engine.CompareAll(r.key[:len(s.Key)], s.Key) != 0 ||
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

// Insert implements engine.Ledger.
func (m *Ledger) Insert(t *engine.Table, columns []string, values []engine.Value) error {
	r := memoryRow{values: make([]engine.Value, len(t.Columns))}
	for i, c := range columns {
		if t.Place(c) < 0 {
			return engine.Refuse("table %s has no column %s", t.Name, c)
		}
		r.values[t.Place(c)] = values[i]
	}
	for _, k := range t.Key {
		if v := r.values[t.Place(k)]; !m.Foresees || v.IsKnown() {
			r.key = append(r.key, v)
		} else {
			break
		}
	}
	m.note("write", t, r.key)
	if m.Foresees {
		return nil
	}
	i, there := m.find(t, r.key)
	if there {
		return engine.Refuse("there is a row %v in %s", r.key, t.Name)
	}
	m.rows[t.Name] = slices.Insert(m.rows[t.Name], i, r)
	return nil
}

func (m *Ledger) keyOf(row engine.Row) []engine.Value {
	if f, ok := row.(engine.Foreseen); ok {
		return f.Key
	}
	return row.(memoryRow).key
}

// Update implements engine.Ledger.
func (m *Ledger) Update(t *engine.Table, row engine.Row, columns []string, values []engine.Value) error {
	key := m.keyOf(row)
	m.note("write", t, key)
	if m.Foresees {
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

// Delete implements engine.Ledger.
func (m *Ledger) Delete(t *engine.Table, row engine.Row) error {
	key := m.keyOf(row)
	m.note("write", t, key)
	if m.Foresees {
		return nil
	}
	i, _ := m.find(t, key)
	m.rows[t.Name] = slices.Delete(slices.Clone(m.rows[t.Name]), i, i+1)
	return nil
}

// Emit implements engine.Ledger.
func (m *Ledger) Emit(event string, args []engine.Value) error {
	m.Events = append(m.Events, fmt.Sprint(event, args))
	return nil
}

// Call implements engine.Ledger.
func (m *Ledger) Call(contract, function string, args []engine.Value, limit int) (engine.Value, int, error) {
	f := m.self.Describe().Function(function)
	if contract != "self" || f == nil || m.depth == 15 {
		return engine.Value{}, 0, engine.Refuse("there is no contract %s.%s", contract, function)
	}
	m.depth++
	defer func() { m.depth-- }()
	in := engine.Invocation{Function: f, Args: args, Steps: limit, Depth: m.depth}
	if !m.Foresees {
		return m.self.Run(m, in)
	}
	known, steps, err := m.self.(engine.Foreseer).Foresee(m, in)
	if !known {
		err = errAnything
	}
	return engine.Value{}, steps, err
}

// Self implements engine.Ledger.
func (m *Ledger) Self() engine.Value { return engine.OfText("contract:self") }

// Block implements engine.Ledger.
func (m *Ledger) Block() (height, time engine.Value) {
	if m.Foresees {
		return engine.OfUnknown(), engine.OfUnknown()
	}
	return engine.OfInt(7), engine.OfInt(1_700_000_005_000)
}

// Member implements engine.Ledger.
func (m *Ledger) Member(name string) engine.Member {
	switch {
	case m.Foresees:
		return engine.Member{Key: engine.OfUnknown(), Roles: engine.OfUnknown(), Permission: engine.OfUnknown()}
	case name != "ada":
		return engine.Member{}
	}
	roles, _ := engine.OfList([]engine.Value{engine.OfText("auditor"), engine.OfText("teller")})
	return engine.Member{Key: engine.OfBytes("\xad\xa0"), Roles: roles, Permission: engine.OfText("write")}
}

// Mark implements engine.Ledger.
func (m *Ledger) Mark() engine.Mark {
	was := Ledger{rows: map[string][]memoryRow{}, Events: slices.Clone(m.Events)}
	for _, t := range m.tables {
		was.rows[t.Name] = slices.Clone(m.rows[t.Name])
	}
	m.marks = append(m.marks, was)
	return engine.Mark(len(m.marks) - 1)
}

// Keep implements engine.Ledger.
func (m *Ledger) Keep(at engine.Mark) (int, error) {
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

// Revert implements engine.Ledger.
func (m *Ledger) Revert(at engine.Mark) {
	m.rows, m.Events, m.marks = m.marks[at].rows, m.marks[at].Events, m.marks[:at]
}

// Caller implements engine.Ledger.
func (m *Ledger) Caller() (engine.Value, error) { return engine.OfText(m.By), nil }

// SignedAt implements engine.Ledger.
func (m *Ledger) SignedAt() engine.Value { return engine.OfInt(1_700_000_000_000) }

// Dump returns all rows.
func (m *Ledger) Dump() string {
	var b strings.Builder
	for _, t := range m.tables {
		for _, r := range m.rows[t.Name] {
			fmt.Fprintln(&b, t.Name, r.values)
		}
	}
	return b.String()
}

// Reach implements engine.Ledger.
func (m *Ledger) Reach(line, _ int) {
	if m.Reached != nil {
		m.Reached(line)
	}
}
