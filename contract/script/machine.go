package script

import "aergo/contract/engine"

// Steps are what a run costs: one for each part of an expression, and more for what takes longer.
const (
	stepsRow      = 20 // to look at a row
	stepsWrite    = 40
	bytesForAStep = 64 // of a text that is made
	MaxCheckSteps = 10_000
)

// maxCalls bounds how deep functions call each other.
const maxCalls = 16

// machine runs a function.
type machine struct {
	ledger  engine.Ledger
	program *Program
	steps   int
	limit   int
	calls   int // it is in
	// foresees says that the run only tells what it touches: rows and what follows from them are unknown.
	foresees bool
	look     func(name string) (Value, error) // of a condition on rows, in place of scopes
	given    any                              // to the functions of a formula

	variables  []Value
	scopes     []scope
	aggregates []Value // of the group that is answered
	result     Value
}

// scope is a table that a query reads, at one of its rows.
type scope struct {
	name    string
	table   *engine.Table
	row     engine.Row
	level   int  // of the query
	partial bool // its columns are found by the scope's name alone
}

// spend counts steps.
func (m *machine) spend(steps int) error {
	if m.steps += steps; m.steps > m.limit {
		return refuse(engine.TooManySteps+" %d steps", m.limit)
	}
	return nil
}

// fails says whether an error ends a run that only foresees: what may not be reached may be wrong.
func (m *machine) fails(err error) bool {
	if err == nil {
		return false
	}
	refused := &engine.Refusal{}
	return !m.foresees || !asRefusal(err, &refused) || m.steps > m.limit
}

func asRefusal(err error, to **engine.Refusal) bool {
	r, ok := err.(*engine.Refusal) //nolint:errorlint // nobody wraps it below here
	if ok {
		*to = r
	}
	return ok
}

// perhaps evaluates what may not be reached: where that is only foreseen, a refusal says nothing.
func (m *machine) perhaps(x expr, uncertain bool) (Value, error) {
	v, err := x.eval(m)
	if uncertain && err != nil && !m.fails(err) {
		return engine.OfUnknown(), nil
	}
	return v, err
}

func (x *literal) eval(m *machine) (Value, error)  { return x.value, m.spend(1) }
func (x *variable) eval(m *machine) (Value, error) { return m.variables[x.slot], m.spend(1) }

func (x *columnRef) eval(m *machine) (Value, error) {
	if err := m.spend(1); err != nil {
		return Value{}, err
	}
	if m.look != nil {
		return m.look(x.name)
	}
	s, place, err := m.find(x)
	if err != nil {
		return Value{}, err
	}
	if s.row == nil {
		return Value{}, nil // of a LEFT JOIN
	}
	return s.row.Value(place)
}

// find returns the table that a column is of, and the column's place.
func (m *machine) find(x *columnRef) (*scope, int, error) {
	var found *scope
	place := -1
	for i := len(m.scopes) - 1; i >= 0; i-- {
		s := &m.scopes[i]
		if found != nil && s.level != found.level {
			break
		}
		if x.table == "" && s.partial || x.table != "" && x.table != s.name {
			continue
		}
		at := s.table.Place(x.name)
		switch {
		case at < 0 && x.table != "":
			return nil, 0, refuse("table %s has no column %s", s.table.Name, x.name)
		case at < 0:
		case found != nil:
			return nil, 0, refuse("%s is a column of %s and of %s", x.name, s.name, found.name)
		default:
			found, place = s, at
		}
	}
	if found == nil && x.table != "" {
		return nil, 0, refuse("there is no table or row %s here", x.table)
	}
	if found == nil {
		return nil, 0, refuse("there is no variable or column %s here", x.name)
	}
	return found, place, nil
}

// table returns a table that a statement names.
func (m *machine) table(name string) (*engine.Table, error) {
	t, err := m.ledger.Table(name)
	if err == nil && t == nil {
		err = refuse("there is no table %s", name)
	}
	return t, err
}

// answer is what a query is about to give, as a row for FOR and for what is found by its columns.
type answer struct {
	values []Value
}

// Value implements Row.
func (a answer) Value(column int) (Value, error) { return a.values[column], nil }
