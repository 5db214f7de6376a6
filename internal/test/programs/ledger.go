// Package programs generates random AERGOSQL contracts, and provides an in-memory ledger to run them on.
//
// It depends only on the interface between languages and ledgers, so that its tests cross-compile quickly.
package programs

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/contract/lang"
)

// Ledger implements lang.Ledger with rows in memory. Its only member is ada, its only contract is self, and
// its only rule is that a column named stock must not be negative.
type Ledger struct {
	By     string // the caller's name
	Events []string
	// Touched records every access. If IsPredicting is set, accesses are only recorded, not performed.
	Touched      []Touch
	IsPredicting bool
	Reached      func(line int) // may be nil

	self   lang.Program
	tables []*lang.Table
	rows   map[string][]memoryRow // by table, sorted by key
	marks  []Ledger               // a snapshot for each Mark
	depth  int
}

// Touch is an access to the rows whose key has a given prefix.
type Touch struct {
	Mode, Table string // Mode is "read" or "write"
	Key         []lang.Value
}

func (t Touch) String() string { return fmt.Sprint(t.Mode, " ", t.Table, t.Key) }

// Covers reports whether t includes every access of other.
func (t Touch) Covers(other Touch) bool {
	return t.Mode == other.Mode && t.Table == other.Table && len(t.Key) <= len(other.Key) &&
		lang.CompareAll(t.Key, other.Key[:len(t.Key)]) == 0
}

// NewLedger returns a ledger with the empty tables of p.
func NewLedger(p lang.Program) *Ledger {
	return &Ledger{By: "ada", self: p, tables: p.Describe().Tables, rows: map[string][]memoryRow{}}
}

// Run calls a function of the program, and reverts its changes if it fails.
func (m *Ledger) Run(function string, args []lang.Value, steps int) (lang.Value, int, error) {
	m.Events, m.Touched = nil, nil
	before := m.Mark()
	answer, steps, err := m.self.Run(m, lang.Invocation{Function: m.self.Describe().Function(function), Args: args, Steps: steps})
	if err != nil {
		m.Revert(before)
	}
	m.marks = nil
	return answer, steps, err
}

// Predict records in Touched the rows that a function of the program may access. known is false if they
// cannot be predicted.
func (m *Ledger) Predict(function string, args []lang.Value) (known bool, steps int, err error) {
	m.IsPredicting, m.Touched = true, nil
	defer func() { m.IsPredicting = false }()
	in := lang.Invocation{Function: m.self.Describe().Function(function), Args: args, Steps: lang.PredictionSteps}
	known, steps, err = m.self.(lang.Predictor).Predict(m, in)
	if errors.Is(err, errUnpredictable) {
		return false, steps, nil
	}
	return known, steps, err
}

var errUnpredictable = errors.New("only running it tells")

type memoryRow struct {
	key, values []lang.Value
}

// Value implements lang.Row.
func (r memoryRow) Value(column int) (lang.Value, error) { return r.values[column], nil }

// Table implements lang.Ledger.
func (m *Ledger) Table(name string) (*lang.Table, error) {
	for _, t := range m.tables {
		if t.Name == name {
			return t, nil
		}
	}
	return nil, nil
}

func (m *Ledger) recordTouch(mode string, t *lang.Table, key []lang.Value) {
	m.Touched = append(m.Touched, Touch{mode, t.Name, slices.Clone(key)})
}

// Row implements lang.Ledger.
func (m *Ledger) Row(t *lang.Table, key []lang.Value) (lang.Row, error) {
	m.recordTouch("read", t, key)
	i, ok := m.find(t, key)
	if !ok {
		return nil, nil
	}
	return m.rows[t.Name][i], nil
}

func (m *Ledger) find(t *lang.Table, key []lang.Value) (int, bool) {
	return slices.BinarySearchFunc(m.rows[t.Name], key, func(r memoryRow, key []lang.Value) int { return lang.CompareAll(r.key, key) })
}

// Rows implements lang.Ledger.
func (m *Ledger) Rows(t *lang.Table, s lang.Search, fn func(lang.Row) (bool, error)) error {
	m.recordTouch("read", t, s.Key)
	found := slices.DeleteFunc(slices.Clone(m.rows[t.Name]), func(r memoryRow) bool {
		return m.IsPredicting || lang.CompareAll(r.key[:len(s.Key)], s.Key) != 0 ||
			slices.ContainsFunc(s.Where, func(c lang.Condition) bool { return !c.IsMetBy(r.values[c.Column]) })
	})
	for _, o := range slices.Backward(s.Order) {
		slices.SortStableFunc(found, func(a, b memoryRow) int {
			if o.Descending {
				a, b = b, a
			}
			return lang.Compare(a.values[o.Column], b.values[o.Column])
		})
	}

	for _, r := range found {
		if more, err := fn(r); err != nil || !more {
			return err
		}
	}
	return nil
}

// Insert implements lang.Ledger.
func (m *Ledger) Insert(t *lang.Table, columns []string, values []lang.Value) error {
	r := memoryRow{values: make([]lang.Value, len(t.Columns))}
	for i, c := range columns {
		if t.ColumnIndex(c) < 0 {
			return lang.Refuse("table %s has no column %s", t.Name, c)
		}
		r.values[t.ColumnIndex(c)] = values[i]
	}
	for _, k := range t.Key {
		if v := r.values[t.ColumnIndex(k)]; !m.IsPredicting || v.IsKnown() {
			r.key = append(r.key, v)
		} else {
			break
		}
	}
	m.recordTouch("write", t, r.key)
	if m.IsPredicting {
		return nil
	}
	i, there := m.find(t, r.key)
	if there {
		return lang.Refuse("there is a row %v in %s", r.key, t.Name)
	}
	m.rows[t.Name] = slices.Insert(m.rows[t.Name], i, r)
	return nil
}

func (m *Ledger) keyOf(row lang.Row) []lang.Value {
	if f, ok := row.(lang.PredictedRow); ok {
		return f.Key
	}
	return row.(memoryRow).key
}

// Update implements lang.Ledger.
func (m *Ledger) Update(t *lang.Table, row lang.Row, columns []string, values []lang.Value) error {
	key := m.keyOf(row)
	m.recordTouch("write", t, key)
	if m.IsPredicting {
		return nil
	}
	i, _ := m.find(t, key)
	r := memoryRow{key, slices.Clone(m.rows[t.Name][i].values)}
	for j, c := range columns {
		r.values[t.ColumnIndex(c)] = values[j]
	}
	m.rows[t.Name][i] = r
	return nil
}

// Delete implements lang.Ledger.
func (m *Ledger) Delete(t *lang.Table, row lang.Row) error {
	key := m.keyOf(row)
	m.recordTouch("write", t, key)
	if m.IsPredicting {
		return nil
	}
	i, _ := m.find(t, key)
	m.rows[t.Name] = slices.Delete(slices.Clone(m.rows[t.Name]), i, i+1)
	return nil
}

// Emit implements lang.Ledger.
func (m *Ledger) Emit(event string, args []lang.Value) error {
	m.Events = append(m.Events, fmt.Sprint(event, args))
	return nil
}

// Call implements lang.Ledger.
func (m *Ledger) Call(contract, function string, args []lang.Value, limit int) (lang.Value, int, error) {
	f := m.self.Describe().Function(function)
	if contract != "self" || f == nil || m.depth == 15 {
		return lang.Value{}, 0, lang.Refuse("there is no contract %s.%s", contract, function)
	}
	m.depth++
	defer func() { m.depth-- }()
	in := lang.Invocation{Function: f, Args: args, Steps: limit, Depth: m.depth}
	if !m.IsPredicting {
		return m.self.Run(m, in)
	}
	known, steps, err := m.self.(lang.Predictor).Predict(m, in)
	if !known {
		err = errUnpredictable
	}
	return lang.Value{}, steps, err
}

// Self implements lang.Ledger.
func (m *Ledger) Self() lang.Value { return lang.OfText("contract:self") }

// Block implements lang.Ledger.
func (m *Ledger) Block() (height, time lang.Value) {
	if m.IsPredicting {
		return lang.OfUnknown(), lang.OfUnknown()
	}
	return lang.OfInt(7), lang.OfInt(1_700_000_005_000)
}

// Member implements lang.Ledger.
func (m *Ledger) Member(name string) lang.Member {
	switch {
	case m.IsPredicting:
		return lang.Member{Key: lang.OfUnknown(), Roles: lang.OfUnknown(), Permission: lang.OfUnknown()}
	case name != "ada":
		return lang.Member{}
	}
	roles, _ := lang.OfList([]lang.Value{lang.OfText("auditor"), lang.OfText("teller")})
	return lang.Member{Key: lang.OfBytes("\xad\xa0"), Roles: roles, Permission: lang.OfText("write")}
}

// Mark implements lang.Ledger.
func (m *Ledger) Mark() lang.Mark {
	was := Ledger{rows: map[string][]memoryRow{}, Events: slices.Clone(m.Events)}
	for _, t := range m.tables {
		was.rows[t.Name] = slices.Clone(m.rows[t.Name])
	}
	m.marks = append(m.marks, was)
	return lang.Mark(len(m.marks) - 1)
}

// Keep implements lang.Ledger.
func (m *Ledger) Keep(at lang.Mark) (int, error) {
	for _, t := range m.tables {
		for _, r := range m.rows[t.Name] {
			if c := t.ColumnIndex("stock"); c >= 0 && r.values[c].Number().Sign() < 0 {
				return 5, lang.Refuse("%s: check (stock >= 0) does not hold", t.Name)
			}
		}
	}
	m.marks = m.marks[:at]
	return 5, nil
}

// Revert implements lang.Ledger.
func (m *Ledger) Revert(at lang.Mark) {
	m.rows, m.Events, m.marks = m.marks[at].rows, m.marks[at].Events, m.marks[:at]
}

// Caller implements lang.Ledger.
func (m *Ledger) Caller() (lang.Value, error) { return lang.OfText(m.By), nil }

// SignedAt implements lang.Ledger.
func (m *Ledger) SignedAt() lang.Value { return lang.OfInt(1_700_000_000_000) }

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

// Reach implements lang.Ledger.
func (m *Ledger) Reach(line, _ int) {
	if m.Reached != nil {
		m.Reached(line)
	}
}
