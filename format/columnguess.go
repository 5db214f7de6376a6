package format

import (
	"errors"
	"slices"

	"aergo/format/arena"
	"aergo/format/infer"
	"aergo/format/locale"
	"aergo/internal/lists"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/inputerr"
	"aergo/table/value"
)

// columnGuess is a column whose type needs a second pass over its cells. That is the case if the cells are
// not all in the plain form of one type (see [value.ParsePlain]), or if they seem to be in plain form but may
// be in another notation.
type columnGuess struct {
	*infer.Survey
	index     int  // index into Table.columns
	mayBeText bool // the column is new, and stays text if its numbers are ambiguous

	exceptions, errors infer.CellList
}

// newColumnGuess returns a [columnGuess], which infers the type of column i from its cells. It starts from
// the column's type and layout in opt.
func (t *Table) newColumnGuess(i int, opt *Options, c infer.Column) *columnGuess {
	c.Name, c.Key, c.Layout = t.columns[i].Name, t.columns[i].Key, opt.Layouts[t.columns[i].Name]
	c.Type, c.Stated = opt.Types[c.Name]
	if !c.Stated {
		c.Type = opt.Found[c.Name]
	}
	survey := infer.NewSurvey(c, infer.Rules{Typed: opt.Typed, Decimal: opt.Decimal, Order: opt.DateOrder})
	return &columnGuess{index: i, Survey: survey, mayBeText: opt.Lenient && !opt.isKnown(c.Name) && !c.Key}
}

// surveyColumns passes the cells of each column in guesses to that column's [infer.Survey], which collects
// evidence of the column's type, and adds the surveys to e. It stops reading a column once the column has
// turned out to hold texts.
func (t *Table) surveyColumns(guesses []*columnGuess, e *infer.Evidence) {
	t.eachCell(guesses, func(s *columnGuess, line int, cell []byte) bool { return s.Observe(line, cell) })
	for _, s := range guesses {
		e.Add(s.Survey)
	}
}

// eachCell calls fn, row by row, with each non-null cell of the columns in guesses, whose types are still
// being inferred. Once fn returns false for a column, that column is skipped. guesses must be sorted by
// column.
func (t *Table) eachCell(guesses []*columnGuess, fn func(s *columnGuess, line int, cell []byte) (more bool)) {
	if t.encoded {
		t.eachField(guesses, fn)
		return
	}
	open := slices.Clone(guesses)
	for row := 0; row < t.Len() && len(open) > 0; row++ {
		t.rows.ReleaseBehind(row)
		line, rest := arena.TakeLine(t.rows.At(t.rows.Starts[row]))
		for i, next := 0, 0; next < len(open); i++ {
			var cell []byte
			var null bool
			cell, null, rest = arena.TakeCell(rest)
			if open[next].index != i {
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

// eachField is eachCell for encoded rows (see Table.encoded). It goes by the fields that a row has, which may
// be few of many columns.
func (t *Table) eachField(guesses []*columnGuess, fn func(s *columnGuess, line int, cell []byte) (more bool)) {
	keys, fields := map[int]*columnGuess{}, map[string]*columnGuess{}
	for _, s := range guesses {
		if s.index < t.keys {
			keys[s.index] = s
		} else {
			fields[t.columns[s.index].Name] = s
		}
	}

	var plain []byte
	for row := 0; row < t.Len() && len(keys)+len(fields) > 0; row++ {
		t.rows.ReleaseBehind(row)
		line, rest := arena.TakeLine(t.rows.At(t.rows.Starts[row]))
		tuple, _, rest := arena.TakeCell(rest)
		for i, s := range keys {
			comps, _ := key.Decode(tuple) // a damaged key has no components
			if i < len(comps) && !fn(s, line, []byte(comps[i].String())) {
				delete(keys, i)
			}
		}
		body, _, _ := arena.TakeCell(rest)
		for name, enc := range table.Fields(body) {
			if s := fields[string(name)]; s != nil && value.KindOf(enc) != value.KindNull {
				plain = value.AppendPlain(plain[:0], enc)
				if !fn(s, line, plain) {
					delete(fields, string(name))
				}
			}
		}
	}
}

// resolveColumns decides how to parse the guessed columns. Cells that do not fit are listed in the table's
// notes, or cause an error if their column allows no exceptions. A column without a decision keeps its type.
func (t *Table) resolveColumns(guesses []*columnGuess, e infer.Evidence) error {
	var odd []*columnGuess
	for _, s := range guesses {
		d, q := s.Decide(e)
		if q != nil && s.mayBeText {
			t.addNote("%s is read as text, not as a number: on line %d, %s; to choose, run aergo undo, then aergo add FILE --decimal MARK",
				s.Name, q.Line, q.Text)
			t.columns[s.index].Type, t.columns[s.index].Digits = value.TypeText, 0
			continue
		}
		if q != nil {
			return t.cellError(q.Line, s.index, NewError(sentinelOf(q), "%s", q.Text))
		}
		if s.Plain && d.Way != locale.Comma {
			continue
		}
		t.notes = append(t.notes, d.Notes...)
		if d.Type == value.TypeText {
			continue
		}
		if d.DoubtedYear > 0 {
			t.doubts = append(t.doubts, CenturyDoubt{s.Name, d.DoubtedYear})
		}
		t.setParser(s.index, d.CellParser)
		t.columns[s.index].Type = d.Type
		if d.Blanks && d.Digits > 0 {
			t.columns[s.index].Digits = d.Digits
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

// noteMisfits adds notes on the cells that do not fit their column's type. In a column that allows no
// exceptions, it adds them to t.misfits instead.
func (t *Table) noteMisfits(guesses []*columnGuess) (err error) {
	var e cellEncoder
	var enc []byte
	t.eachCell(guesses, func(s *columnGuess, line int, cell []byte) bool {
		r := &t.parsers[s.index]
		var fits bool
		enc, fits = e.appendFitting(enc[:0], r, cell)
		if fits || err != nil {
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
			err = t.misfits.add(t.cellError(line, s.index, inputerr.Misfit(r.Type, cell)))
		}
		return true
	})
	for _, s := range guesses {
		if s.exceptions.Len() > 0 {
			t.notes = append(t.notes, s.exceptions.AsExceptions(s.Name, t.columns[s.index].Type))
		}
		if s.errors.Len() > 0 {
			t.notes = append(t.notes, s.errors.AsErrors(s.Name))
		}
	}
	return err
}

func (t *Table) setParser(i int, r infer.CellParser) {
	if t.parsers == nil {
		t.parsers = make([]infer.CellParser, len(t.columns))
	}
	t.parsers[i] = r
}

func (t *Table) setNotation(name string, w locale.Style) {
	if w == (locale.Style{}) {
		return
	}
	lists.Put(&t.dialect.Notations, name, w)
}

// cellEncoder encodes cells that are not written in aergo's default notation, such as numbers with a decimal
// comma. It reuses its buffer.
type cellEncoder struct{ plain []byte }

// appendFitting appends the encoded value of a cell, and reports whether the cell fits the column's type.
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

// appendValue appends a cell as a value of the column's type, as null, or as a text if it is an exception. It
// returns false if the column cannot hold the cell.
func (e *cellEncoder) appendValue(dst []byte, r *infer.CellParser, cell []byte) ([]byte, bool) {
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
