package aergosql

import (
	"slices"
	"sync"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
)

// The cost of a run is counted in steps: one for each part of an expression, and more for slower operations.
// docs/reference/aergosql.md lists all costs.
const (
	stepsBuiltin  = 2
	stepsRow      = 20 // reading a row
	stepsWrite    = 40
	stepsTry      = 10
	stepsCall     = 20 // calling another contract, from the second edition on
	bytesPerStep  = 64 // bytes of text that are built or scanned
	partsPerStep  = 8  // elements, variables or parts of a condition that are scanned
	MaxCheckSteps = 10_000
)

// maxCallDepth is the maximum depth of nested function calls.
const maxCallDepth = 16

// machine is the interpreter that executes the compiled bytecode of a contract.
type machine struct {
	settings
	*frame
	steps      int
	failures   int          // counts the instructions that have failed
	aggregates []lang.Value // results of the aggregates for the current group

	// Frames are reused across runs, to save allocations. A register or an argument is always written before
	// it is read, so only variables are cleared. Clearing more would be work for which the call is not
	// charged.
	stack      [maxCallDepth + 1]frame // indexed by call depth
	arguments  []lang.Value
	spareScans []*tableScan
}

// settings are the parameters of a machine that are fixed for a run.
type settings struct {
	ledger   lang.Ledger
	edition  syntax.Edition
	limit    int
	isTraced bool       // report the line of each statement to the ledger
	loops    lang.Loops // may be nil; see loop.go
	// predicting is set if the run only predicts its accesses: rows, and values computed from them, are
	// unknown.
	predicting       bool
	cautious         bool                                  // prediction does not assume that a search finds a row
	lookup           func(name string) (lang.Value, error) // reads the columns for a Check, in place of scopes
	formulaFunctions map[string]FormulaFunction            // the functions that a formula's Vocabulary adds
	given            any                                   // passed to formulaFunctions
}

// frame is the state of one running function.
type frame struct {
	registers []lang.Value
	function  *function // nil for a condition or a formula
	code      *code
	depth     int // index of the frame in machine.stack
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

// machines holds idle bytecode interpreters for reuse.
var machines = sync.Pool{New: func() any {
	m := new(machine)
	for i := range m.stack {
		m.stack[i].depth = i
	}
	return m
}}

// newMachine returns a bytecode interpreter ([machine]) that is not running any function yet. The caller must
// release it.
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

// newFrame prepares the frame at the given call depth to run c, and sets its variables to NULL.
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

// scope is a table that a query reads, positioned at its current row.
type scope struct {
	name          string
	table         *lang.Table
	row           lang.Row
	level         int  // nesting level of the query
	qualifiedOnly bool // its columns must be qualified with the scope's name
}

// isSecondEdition reports whether the machine runs by the rules of the second edition.
func (m *machine) isSecondEdition() bool { return m.edition >= syntax.Second }

// queryLevel returns the nesting level for a query that starts in the current scopes.
func (m *machine) queryLevel() int {
	if n := len(m.scopes); n > 0 {
		return m.scopes[n-1].level + 1
	}
	return 1
}

// charge adds steps to the cost of the run, and returns a refusal if the limit is exceeded.
func (m *machine) charge(steps int) error {
	m.steps += steps
	if m.steps > m.limit {
		return m.errTooManySteps()
	}
	return nil
}

func (m *machine) errTooManySteps() error { return lang.Refuse(lang.TooManySteps+" %d steps", m.limit) }

// column returns the value of the column x in the current rows.
func (m *machine) column(x *syntax.Column) (lang.Value, error) {
	if m.lookup != nil {
		return m.lookup(x.Name)
	}
	s, pos, err := m.findColumn(x)
	if err != nil {
		return lang.Value{}, err
	}
	return m.field(s, pos)
}

// field returns the value of the column with index pos in the current row of s.
func (m *machine) field(s *scope, pos int) (lang.Value, error) {
	if s.row == nil {
		return lang.Value{}, nil // a LEFT JOIN found no row
	}
	v, err := s.row.Value(pos)
	if err != nil {
		return v, err
	}
	return v, m.chargeValues(v)
}

// findColumn resolves a column reference, and returns its scope and its index in that scope's table.
func (m *machine) findColumn(x *syntax.Column) (*scope, int, error) {
	var found *scope
	pos := -1
	for i := len(m.scopes) - 1; i >= 0; i-- {
		s := &m.scopes[i]
		if found != nil && s.level != found.level {
			break
		}
		if x.Table == "" && s.qualifiedOnly || x.Table != "" && x.Table != s.name {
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

// openTable returns the table with the given name, or a refusal if there is no such table.
func (m *machine) openTable(name string) (*lang.Table, error) {
	t, err := m.ledger.Table(name)
	if err == nil && t == nil {
		err = lang.Refuse("there is no table %s", name)
	}
	return t, err
}

// resultRow adapts a row of a query's result to lang.Row, so that a FOR loop can read its columns.
type resultRow []lang.Value

// Value implements Row.
func (a *resultRow) Value(column int) (lang.Value, error) { return (*a)[column], nil }
