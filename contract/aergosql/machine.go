package aergosql

import (
	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
)

// Steps are what a run costs: one for each part of an expression, and more for what takes longer.
// docs/aergosql.md has all.
const (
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

// machine runs a function.
type machine struct {
	ledger  lang.Ledger
	program *Program
	edition syntax.Edition
	steps   int
	limit   int
	// foresees says that the run only tells what it touches: rows and what follows from them are unknown.
	foresees bool
	wary     bool                                  // it foresees, and takes no row for real
	look     func(name string) (lang.Value, error) // of a condition on rows, in place of scopes
	own      map[string]FormulaFunction            // of a formula
	given    any                                   // to those

	frame
	aggregates []lang.Value // of the group that is answered
}

// frame is what a function that runs has for itself.
type frame struct {
	function  *syntax.Function
	calls     int // how deep it is
	variables []lang.Value
	scopes    []scope
	result    lang.Value
}

// scope is a table that a query reads, at one of its rows.
type scope struct {
	name    string
	table   *lang.Table
	row     lang.Row
	level   int  // of the query
	partial bool // its columns are found by the scope's name alone
}

// isSecond says whether the machine runs by the rules of the second edition.
func (m *machine) isSecond() bool { return m.edition >= syntax.Second }

// level returns that of a query that begins here.
func (m *machine) level() int {
	if n := len(m.scopes); n > 0 {
		return m.scopes[n-1].level + 1
	}
	return 1
}

// spend counts steps.
func (m *machine) spend(steps int) error {
	if m.steps += steps; m.steps > m.limit {
		return lang.Refuse(lang.TooManySteps+" %d steps", m.limit)
	}
	return nil
}

func (m *machine) column(x *syntax.Column) (lang.Value, error) {
	if err := m.spend(1); err != nil {
		return lang.Value{}, err
	}
	if m.look != nil {
		return m.look(x.Name)
	}
	s, place, err := m.find(x)
	if err != nil {
		return lang.Value{}, err
	}
	return m.field(s, place)
}

// field returns the content of a column, by its place, at the row of a scope.
func (m *machine) field(s *scope, place int) (lang.Value, error) {
	if s.row == nil {
		return lang.Value{}, nil // of a LEFT JOIN
	}
	v, err := s.row.Value(place)
	if err != nil {
		return v, err
	}
	return v, m.carry(v)
}

// find returns the table that a column is of, and the column's place.
func (m *machine) find(x *syntax.Column) (*scope, int, error) {
	var found *scope
	place := -1
	for i := len(m.scopes) - 1; i >= 0; i-- {
		s := &m.scopes[i]
		if found != nil && s.level != found.level {
			break
		}
		if x.Table == "" && s.partial || x.Table != "" && x.Table != s.name {
			continue
		}
		at := s.table.Place(x.Name)
		switch {
		case at < 0 && x.Table != "":
			return nil, 0, lang.Refuse("table %s has no column %s", s.table.Name, x.Name)
		case at < 0:
		case found != nil:
			return nil, 0, lang.Refuse("%s is a column of %s and of %s", x.Name, s.name, found.name)
		default:
			found, place = s, at
		}
	}
	if found == nil && x.Table != "" {
		return nil, 0, lang.Refuse("there is no table or row %s here", x.Table)
	}
	if found == nil {
		return nil, 0, lang.Refuse("there is no variable or column %s here", x.Name)
	}
	return found, place, nil
}

// table returns a table that a statement names.
func (m *machine) table(name string) (*lang.Table, error) {
	t, err := m.ledger.Table(name)
	if err == nil && t == nil {
		err = lang.Refuse("there is no table %s", name)
	}
	return t, err
}

// answer is what a query is about to give, as a row for FOR and for what is found by its columns.
type answer struct {
	values []lang.Value
}

// Value implements Row.
func (a answer) Value(column int) (lang.Value, error) { return a.values[column], nil }
