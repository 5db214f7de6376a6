package format

import (
	"errors"
	"slices"

	"aergo/format/arena"
	"aergo/format/infer"
	"aergo/format/locale"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/inputerr"
	"aergo/table/value"
)

// columnGuess is a column that needs a second pass, because its cells are not all in the plain form of one
// type, or may not be meant that way.
type columnGuess struct {
	*infer.Survey
	at int // among the table's columns

	exceptions, errors infer.CellList
}

// newColumnGuess returns the guess for column i, initialized from the options.
func (t *Table) newColumnGuess(i int, opt *Options, c infer.Column) *columnGuess {
	c.Name, c.Key, c.Layout = t.columns[i].Name, t.columns[i].Key, opt.Layouts[t.columns[i].Name]
	if c.Type, c.Stated = opt.Types[c.Name]; !c.Stated {
		c.Type = opt.Found[c.Name]
	}
	return &columnGuess{at: i, Survey: infer.NewSurvey(c, infer.Rules{Typed: opt.Typed, Decimal: opt.Decimal, Order: opt.DateOrder})}
}

// surveyColumns feeds each guess its cells, and adds the results to e. It stops early on a column of texts.
func (t *Table) surveyColumns(guesses []*columnGuess, e *infer.Evidence) {
	t.eachCell(guesses, func(s *columnGuess, line int, cell []byte) bool { return s.Observe(line, cell) })
	for _, s := range guesses {
		e.Add(s.Survey)
	}
}

// eachCell calls fn with the cells of some columns that are not null, row by row, until it has returned false
// for each column. The guesses are sorted by column.
func (t *Table) eachCell(guesses []*columnGuess, fn func(s *columnGuess, line int, cell []byte) (more bool)) {
	open := slices.Clone(guesses)
	var plain []byte
	for row := 0; row < t.Len() && len(open) > 0; row++ {
		t.rows.ReleaseBehind(row)
		line, rest := arena.TakeLine(t.rows.At(t.rows.Starts[row]))
		if t.bodied {
			open = slices.DeleteFunc(open, func(s *columnGuess) bool {
				var there bool
				plain, there = t.appendPlainOf(plain[:0], rest, s.at)
				return there && !fn(s, line, plain)
			})
			continue
		}
		for i, next := 0, 0; next < len(open); i++ {
			var cell []byte
			var null bool
			if cell, null, rest = arena.TakeCell(rest); open[next].at != i {
				continue
			}
			if null || fn(open[next], line, cell) {
				next++
			} else {
				open = slices.Delete(open, next, next+1)
			}
		}
	}
}

// appendPlainOf appends the plain form of column i in a row that has a body, and reports whether it has a
// value there.
func (t *Table) appendPlainOf(dst, row []byte, i int) ([]byte, bool) {
	tuple, _, rest := arena.TakeCell(row)
	if i < t.keys {
		comps, err := key.Decode(tuple)
		if err != nil || i >= len(comps) {
			return dst, false
		}
		return append(dst, comps[i].String()...), true
	}
	body, _, _ := arena.TakeCell(rest)
	enc, there := table.Lookup(body, t.columns[i].Name)
	return value.AppendPlain(dst, enc), there && value.KindOf(enc) != value.KindNull
}

// resolveColumns decides how the guessed columns are read. It names the cells that do not fit, or refuses the
// first where a column has no exceptions. A column of which nothing is decided keeps the type that it has.
func (t *Table) resolveColumns(guesses []*columnGuess, e infer.Evidence) error {
	var odd []*columnGuess
	for _, s := range guesses {
		d, q := s.Decide(e)
		if q != nil {
			return t.cellError(q.Line, s.at, NewError(sentinelOf(q), "%s", q.Text))
		}
		if s.Plain && d.Way != locale.Comma {
			continue
		}
		if t.notes = append(t.notes, d.Notes...); d.Type == value.TypeText {
			continue
		}
		t.setReading(s.at, d.CellParser)
		if t.columns[s.at].Type = d.Type; d.Blanks && d.Digits > 0 {
			t.columns[s.at].Digits = d.Digits
		}
		t.setNotation(s.Name, d.Written)
		if d.Odd {
			odd = append(odd, s)
		}
	}
	return t.noteMisfits(odd)
}

func sentinelOf(q *infer.Question) error {
	switch {
	case errors.Is(q.About, infer.ErrDecimal):
		return ErrDecimal
	case errors.Is(q.About, infer.ErrMarks):
		return ErrMarks
	case errors.Is(q.About, infer.ErrOrder):
		return ErrDateOrder
	}
	return ErrType
}

// noteMisfits notes the cells that are no values of their columns.
func (t *Table) noteMisfits(guesses []*columnGuess) (err error) {
	var e cellEncoder
	var enc []byte
	t.eachCell(guesses, func(s *columnGuess, line int, cell []byte) bool {
		r := &t.readings[s.at]
		var fits bool
		if enc, fits = e.appendFitting(enc[:0], r, cell); fits || err != nil {
			return err == nil
		}
		switch {
		case !s.Key && len(cell) == 0:
		case r.IsNothing(cell):
			if locale.IsError(cell) {
				s.errors.Add(line, cell)
			}
		case r.Lenient:
			s.exceptions.Add(line, cell)
		default:
			err = t.cellError(line, s.at, inputerr.Misfit(r.Type, cell))
		}
		return true
	})
	for _, s := range guesses {
		if s.exceptions.Len() > 0 {
			t.notes = append(t.notes, s.exceptions.AsExceptions(s.Name, t.columns[s.at].Type))
		}
		if s.errors.Len() > 0 {
			t.notes = append(t.notes, s.errors.AsErrors(s.Name))
		}
	}
	return err
}

func (t *Table) setReading(i int, r infer.CellParser) {
	if t.readings == nil {
		t.readings = make([]infer.CellParser, len(t.columns))
	}
	t.readings[i] = r
}

func (t *Table) setNotation(name string, w locale.Style) {
	if w == (locale.Style{}) {
		return
	}
	if t.dialect.Notations == nil {
		t.dialect.Notations = map[string]locale.Style{}
	}
	t.dialect.Notations[name] = w
}

// cellEncoder makes values of cells that are not in plain form, reusing its memory.
type cellEncoder struct{ plain []byte }

// appendFitting appends the value of a cell, and reports whether it has one of the column's type.
func (e *cellEncoder) appendFitting(dst []byte, r *infer.CellParser, cell []byte) ([]byte, bool) {
	if r.IsCanonical(cell) {
		return value.AppendText(dst, string(cell)), true
	}
	var ok bool
	if e.plain, ok = r.AppendPlain(e.plain[:0], cell); !ok {
		return dst, false
	}
	if r.Type.IsDate() {
		return value.AppendText(dst, string(e.plain)), true
	}
	out, err := parseCell(dst, r.Type, e.plain)
	return out, err == nil
}

// appendRead appends what a cell stands for: its value, null, or its text as an exception.
func (e *cellEncoder) appendRead(dst []byte, r *infer.CellParser, cell []byte) ([]byte, bool) {
	if len(cell) == 0 && r.Type != value.TypeText {
		return value.AppendNull(dst), true
	}
	out, ok := e.appendFitting(dst, r, cell)
	switch {
	case ok:
		return out, true
	case r.IsNothing(cell):
		return value.AppendNull(dst), true
	}
	out, err := value.ParsePlain(dst, value.TypeText, cell)
	return out, err == nil && (r.Lenient || r.Type == value.TypeText)
}
