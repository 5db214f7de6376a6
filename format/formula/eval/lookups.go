package eval

import (
	"errors"
	"math"
)

func addLookups(all map[string]function) {
	all["VLOOKUP"] = function{3, 4, func(e *Evaluator, x []*expression) (Value, error) { return e.lookUp(x, false) }}
	all["HLOOKUP"] = function{3, 4, func(e *Evaluator, x []*expression) (Value, error) { return e.lookUp(x, true) }}
	all["XLOOKUP"] = function{3, 4, (*Evaluator).lookUpBeside}
	all["MATCH"] = function{2, 3, (*Evaluator).match}
	all["INDEX"] = function{2, 3, (*Evaluator).index}
	all["ROW"], all["COLUMN"] = locating(func(at Place) int { return at.Row }), locating(func(at Place) int { return at.Column })
	all["ROWS"] = function{1, 1, func(e *Evaluator, x []*expression) (Value, error) {
		a, err := e.areaOf(x[0])
		return numberOf(float64(a.height)), err
	}}
}

func locating(coordinate func(Place) int) function {
	return function{0, 1, func(e *Evaluator, x []*expression) (Value, error) {
		if len(x) == 0 {
			return numberOf(float64(coordinate(e.at))), nil
		}
		a, err := e.areaOf(x[0])
		if err == nil && coordinate(a.first) != coordinate(a.place(a.width-1, a.height-1)) {
			err = unsupported("with whole ranges")
		}
		return numberOf(float64(coordinate(a.first))), err
	}}
}

// along returns the cell at a position of an area that is one row or one column.
func (a area) along(i int) Place {
	if a.height == 1 {
		return a.place(i, 0)
	}
	return a.place(0, i)
}

// searchKind is the way in which a function searches a row or a column.
type searchKind int

const (
	exactly searchKind = iota
	withWildcards
	inOrder // for the last value that is not greater
)

// search returns the position of a value in a row or a column, counted from 0.
func (e *Evaluator) search(x *expression, line area, kind searchKind) (int, error) {
	wanted, err := e.scalar(x)
	switch {
	case err != nil:
		return 0, err
	case line.width > 1 && line.height > 1, wanted.Kind == Empty && kind != withWildcards, wanted == textOf(""):
		return 0, errArguments()
	case wanted.Kind == Truth:
		return 0, errTruthAsNumber()
	case wanted.Kind == Empty:
		return 0, errMissing
	}

	width, height := e.filled(line)
	matches, found, previous := textMatcher(wanted.Text), -1, Value{}
	for i := range width * height {
		v, err := e.Cell(line.along(i))
		if err != nil {
			return 0, err
		}
		if v.Kind == Number && wanted.Kind == Text && v.String() == wanted.Text { // only LibreOffice finds it
			return 0, unsupported("with a number that is stored as text")
		}
		if v.Kind != wanted.Kind {
			continue
		}
		order, err := compare(v, wanted, kind != inOrder)
		switch {
		case err != nil:
			return 0, err
		case kind == withWildcards && v.Kind == Text && matches(v.Text), kind != inOrder && order == 0:
			return i, nil
		case kind != inOrder:
			continue
		case order <= 0:
			found = i
		}
		if step, err := compare(previous, v, false); previous.Kind != Empty && (err != nil || step > 0) {
			return 0, unsupported("an approximate search in values that are not sorted") // it depends on how a program bisects
		}
		previous = v
	}
	if found < 0 {
		return 0, errMissing
	}
	return found, nil
}

// lookUp is VLOOKUP, or HLOOKUP if isAcross is set.
func (e *Evaluator) lookUp(x []*expression, isAcross bool) (Value, error) {
	a, err := e.areaOf(x[1])
	if err != nil {
		return Value{}, err
	}
	n, err := e.number(x[2])
	if err != nil {
		return Value{}, err
	}
	kind := inOrder
	if len(x) == 4 {
		isSorted, err := e.truth(x[3])
		if err != nil {
			return Value{}, err
		}
		if !isSorted {
			kind = withWildcards
		}
	}

	line, lines := area{a.first, 1, a.height}, a.width
	if isAcross {
		line, lines = area{a.first, a.width, 1}, a.height
	}
	if n < 1 || math.Trunc(n) > float64(lines) {
		return Value{}, errArguments()
	}
	i, err := e.search(x[0], line, kind)
	if err != nil {
		return Value{}, err
	}
	if isAcross {
		return e.read(a.place(i, int(n)-1))
	}
	return e.read(a.place(int(n)-1, i))
}

// lookUpBeside is XLOOKUP, for exact matches.
func (e *Evaluator) lookUpBeside(x []*expression) (Value, error) {
	keys, err := e.areaOf(x[1])
	if err != nil {
		return Value{}, err
	}
	values, err := e.areaOf(x[2])
	if err != nil {
		return Value{}, err
	}
	if keys.width != values.width || keys.height != values.height {
		return Value{}, errArguments()
	}
	if _, err := e.scalar(x[0]); err != nil { // the fourth argument does not replace this error
		return Value{}, err
	}

	i, err := e.search(x[0], keys, exactly)
	if errors.Is(err, errMissing) && len(x) == 4 {
		return e.scalar(x[3])
	}
	if err != nil {
		return Value{}, err
	}
	return e.read(values.along(i))
}

func (e *Evaluator) match(x []*expression) (Value, error) {
	line, err := e.areaOf(x[1])
	if err != nil {
		return Value{}, err
	}
	mode := 1.0
	if len(x) == 3 {
		if mode, err = e.number(x[2]); err != nil {
			return Value{}, err
		}
	}
	kind, ok := map[float64]searchKind{0: withWildcards, 1: inOrder}[mode]
	if !ok {
		return Value{}, errArguments()
	}
	i, err := e.search(x[0], line, kind)
	return numberOf(float64(i + 1)), err
}

func (e *Evaluator) index(x []*expression) (Value, error) {
	a, err := e.areaOf(x[0])
	if err != nil {
		return Value{}, err
	}
	row, err := e.number(x[1])
	if err != nil {
		return Value{}, err
	}
	column := 1.0
	switch {
	case len(x) == 3:
		if column, err = e.number(x[2]); err != nil {
			return Value{}, err
		}
	case a.height == 1:
		row, column = 1, row
	case a.width > 1:
		return Value{}, errArguments()
	}
	if min(row, column) < 1 || math.Trunc(row) > float64(a.height) || math.Trunc(column) > float64(a.width) {
		return Value{}, errArguments() // a whole row or column, or an error that differs between spreadsheets
	}
	return e.read(a.place(int(column)-1, int(row)-1))
}
