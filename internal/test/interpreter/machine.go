package interpreter

import (
	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
)

// A run's cost is counted in steps: one for each node of an expression, and more for slower operations.
// docs/reference/aergosql.md has the full list.
const (
	stepsRow     = 20 // to read a row
	stepsWrite   = 40
	stepsTry     = 10
	stepsCall    = 20 // to call another contract, in the second edition
	bytesPerStep = 64 // bytes of text that are processed
	partsPerStep = 8  // list elements, variables or nodes of a condition that are visited
)

// maxCalls limits the depth of nested function calls.
const maxCalls = 16

// machine runs a function.
type machine struct {
	ledger  lang.Ledger
	program *Program
	edition syntax.Edition
	steps   int
	limit   int
	// predicting is set if the run only predicts its accesses: rows, and values computed from them, are
	// unknown.
	predicting bool
	cautious   bool // prediction does not assume that a search finds a row

	frame
	aggregates []lang.Value // the results for the current group
}

// frame holds the state of one running function.
type frame struct {
	function  *syntax.Function
	calls     int // the call depth
	variables []lang.Value
	scopes    []scope
	result    lang.Value
}

// scope is a table that a query reads, positioned at one of its rows.
type scope struct {
	name           string
	table          *lang.Table
	row            lang.Row
	level          int  // the nesting level of the query
	needsQualifier bool // its columns must be qualified with the scope's name
}

// isSecondEdition reports whether the machine runs by the rules of the second edition.
func (m *machine) isSecondEdition() bool { return m.edition >= syntax.Second }

// queryLevel returns the nesting level for a new query.
func (m *machine) queryLevel() int {
	if n := len(m.scopes); n > 0 {
		return m.scopes[n-1].level + 1
	}
	return 1
}

// charge adds steps to the count, and returns a refusal if the count exceeds the limit.
func (m *machine) charge(steps int) error {
	m.steps += steps
	if m.steps > m.limit {
		return lang.Refuse(lang.TooManySteps+" %d steps", m.limit)
	}
	return nil
}

func (m *machine) evalColumn(x *syntax.Column) (lang.Value, error) {
	if err := m.charge(1); err != nil {
		return lang.Value{}, err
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
		return lang.Value{}, nil // the NULL row of a LEFT JOIN
	}
	v, err := s.row.Value(pos)
	if err != nil {
		return v, err
	}
	return v, m.chargeValues(v)
}

// findColumn returns the scope that x refers to, and the column's index in its table.
func (m *machine) findColumn(x *syntax.Column) (*scope, int, error) {
	var found *scope
	pos := -1
	for i := len(m.scopes) - 1; i >= 0; i-- {
		s := &m.scopes[i]
		if found != nil && s.level != found.level {
			break
		}
		if x.Table == "" && s.needsQualifier || x.Table != "" && x.Table != s.name {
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

// resultRow presents a row of a query's result as a lang.Row, for FOR loops.
type resultRow struct {
	values []lang.Value
}

// Value implements Row.
func (a resultRow) Value(column int) (lang.Value, error) { return a.values[column], nil }
