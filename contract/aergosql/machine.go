package aergosql

import (
	"slices"
	"sync"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
)

// Steps are what a run costs: one for each part of an expression, and more for what takes longer.
// docs/reference/aergosql.md has all.
const (
	stepsBuiltin  = 2
	stepsRow      = 20 // to look at a row
	stepsWrite    = 40
	stepsTry      = 10
	stepsCall     = 20 // of another contract, in the second edition
	bytesForAStep = 64 // of a text that is made
	partsForAStep = 8  // elements, variables or parts of a condition that are passed over
	MaxCheckSteps = 10_000
)

// maxCalls bounds how deep functions call each other.
const maxCalls = 16

// machine executes code.
type machine struct {
	settings
	*frame
	steps      int
	aggregates []lang.Value // of the group that is answered

	// Frames outlive a run, for their memory. A register or an argument is always written before it is read,
	// so only variables are cleared: the steps of a call do not pay for clearing more.
	stack      [maxCalls + 1]frame // by the depth of the call
	arguments  []lang.Value
	spareScans []*tableScan
}

// settings are fixed for a run.
type settings struct {
	ledger   lang.Ledger
	edition  syntax.Edition
	limit    int
	isTraced bool // the ledger is told the line of each statement
	// predicting is set if the run only predicts its accesses: rows, and values computed from them, are
	// unknown.
	predicting bool
	cautious   bool                                  // prediction does not assume that a search finds a row
	look       func(name string) (lang.Value, error) // of a condition on rows, in place of scopes
	own        map[string]FormulaFunction            // of a formula
	given      any                                   // to those
}

// frame is the state of one running function.
type frame struct {
	registers []lang.Value
	function  *function // nil for a condition or a formula
	code      *code
	calls     int // its index in the stack
	scopes    []scope
	result    lang.Value
}

// at returns the value of an operand, which the caller must not change.
func (f *frame) at(x operand) *lang.Value {
	if x < 0 {
		return &f.code.constants[^x]
	}
	return &f.registers[x]
}

// machines holds idle machines.
var machines = sync.Pool{New: func() any {
	m := new(machine)
	for i := range m.stack {
		m.stack[i].calls = i
	}
	return m
}}

// newMachine returns a machine that runs no function yet. The caller releases it.
func newMachine(s settings) *machine {
	m := machines.Get().(*machine)
	m.settings, m.steps = s, 0
	m.frame = &m.stack[0]
	return m
}

func (m *machine) release() {
	m.settings, m.aggregates = settings{}, nil
	machines.Put(m)
}

// newFrame prepares the frame at a depth of calls for some code. Its variables are NULL.
func (m *machine) newFrame(fn *function, c *code, calls int) *frame {
	f := &m.stack[calls]
	if len(f.registers) < c.registers {
		f.registers = make([]lang.Value, c.registers)
	}
	for i := range c.variables {
		f.registers[i] = lang.Value{}
	}
	f.function, f.code = fn, c
	f.scopes, f.result = f.scopes[:0], lang.Value{}
	return f
}

func (m *machine) variables() []lang.Value { return m.registers[:m.code.variables] }

// appendList appends the values of a list of operands.
func (m *machine) appendList(dst []lang.Value, list int32) []lang.Value {
	operands := m.code.lists[list]
	dst = slices.Grow(dst, len(operands))
	for _, x := range operands {
		dst = append(dst, *m.at(x))
	}
	return dst
}

// borrowList returns the values of a list of operands. They are valid until the next instruction.
func (m *machine) borrowList(list int32) []lang.Value {
	m.arguments = m.appendList(m.arguments[:0], list)
	return m.arguments
}

// scope is a table that a query reads, at one of its rows.
type scope struct {
	name    string
	table   *lang.Table
	row     lang.Row
	level   int  // of the query
	partial bool // its columns are found by the scope's name alone
}

// isSecondEdition reports whether the machine runs by the rules of the second edition.
func (m *machine) isSecondEdition() bool { return m.edition >= syntax.Second }

// queryLevel returns that of a query that begins here.
func (m *machine) queryLevel() int {
	if n := len(m.scopes); n > 0 {
		return m.scopes[n-1].level + 1
	}
	return 1
}

// charge counts steps.
func (m *machine) charge(steps int) error {
	if m.steps += steps; m.steps > m.limit {
		return m.errTooManySteps()
	}
	return nil
}

func (m *machine) errTooManySteps() error { return lang.Refuse(lang.TooManySteps+" %d steps", m.limit) }

// column returns the content of a column at the present rows.
func (m *machine) column(x *syntax.Column) (lang.Value, error) {
	if m.look != nil {
		return m.look(x.Name)
	}
	s, pos, err := m.findColumn(x)
	if err != nil {
		return lang.Value{}, err
	}
	return m.field(s, pos)
}

// field returns the content of a column, by its index, at the row of a scope.
func (m *machine) field(s *scope, pos int) (lang.Value, error) {
	if s.row == nil {
		return lang.Value{}, nil // of a LEFT JOIN
	}
	v, err := s.row.Value(pos)
	if err != nil {
		return v, err
	}
	return v, m.chargeValues(v)
}

// findColumn returns the table that a column is of, and the column's index.
func (m *machine) findColumn(x *syntax.Column) (*scope, int, error) {
	var found *scope
	pos := -1
	for i := len(m.scopes) - 1; i >= 0; i-- {
		s := &m.scopes[i]
		if found != nil && s.level != found.level {
			break
		}
		if x.Table == "" && s.partial || x.Table != "" && x.Table != s.name {
			continue
		}
		at := s.table.ColumnIndex(x.Name)
		switch {
		case at < 0 && x.Table != "":
			return nil, 0, lang.Refuse("table %s has no column %s", s.table.Name, x.Name)
		case at < 0:
		case found != nil:
			return nil, 0, lang.Refuse("%s is a column of %s and of %s", x.Name, s.name, found.name)
		default:
			found, pos = s, at
		}
	}
	if found == nil && x.Table != "" {
		return nil, 0, lang.Refuse("there is no table or row %s here", x.Table)
	}
	if found == nil {
		return nil, 0, lang.Refuse("there is no variable or column %s here", x.Name)
	}
	return found, pos, nil
}

// openTable returns a table that a statement names.
func (m *machine) openTable(name string) (*lang.Table, error) {
	t, err := m.ledger.Table(name)
	if err == nil && t == nil {
		err = lang.Refuse("there is no table %s", name)
	}
	return t, err
}

// resultRow is what a query is about to give, as a row for FOR and for what is found by its columns.
type resultRow struct {
	values []lang.Value
}

// Value implements Row.
func (a *resultRow) Value(column int) (lang.Value, error) { return a.values[column], nil }
