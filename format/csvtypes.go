package format

import (
	"bytes"
	"slices"

	"aergo/format/arena"
	"aergo/format/infer"
	"aergo/format/locale"
	"aergo/table/inputerr"
	"aergo/table/keytext"
	"aergo/table/value"
)

// csvColumn holds the results of the first pass over a column. If they do not settle the type, the column
// gets a columnGuess for a second pass.
type csvColumn struct {
	declared    bool
	guess       value.ColumnGuess
	needsSurvey bool // a cell is not in the plain form of the declared type
	hasPoint    bool // a cell of a declared integer column contains a point
	exact       bool // a sheet has a numeric cell with decimals in this column
	texts       int  // number of cells marked as text that look like numbers or bools
	errors      infer.CellList
}

// observe checks a cell against its column's declared type or, if there is none, uses the cell to infer the
// type.
func (c *csvReader) observe(i int, data []byte, null bool) error {
	if null {
		return NewError(ErrType, "a key cannot be null")
	}
	col, isKey := &c.observed[i], i < c.t.keys
	if !col.declared {
		if len(data) == 0 && isKey {
			data = []byte("''") // an empty key makes the column text; other columns ignore empty cells
		}
		col.guess.Observe(data)
		return nil
	}
	t := c.t.columns[i].Type
	if t == value.TypeText || t.IsDate() || col.needsSurvey {
		return nil
	}
	col.hasPoint = col.hasPoint || t == value.TypeInteger && bytes.IndexByte(data, '.') >= 0
	if isKey {
		if _, ok := keytext.ParseComponent(t, data); ok {
			return nil
		}
	}
	var err error
	if c.scratch, err = parseCell(c.scratch[:0], t, data); err == nil || isImplicitNull(t, data) && !isKey {
		return nil
	}
	// The cell may be a number in another notation, or a placeholder for no value. The second pass decides,
	// once the column's notation is known.
	col.needsSurvey = t == value.TypeBool || t.IsNumber() && (bytes.ContainsAny(data, "0123456789-#") || len(bytes.TrimSpace(data)) == 0)
	if col.needsSurvey {
		return nil
	}
	return inputerr.Misfit(t, data)
}

// observeTypeHint records the type that the file itself gives a cell of column i.
func (c *csvReader) observeTypeHint(i int, cell cell) {
	col := &c.observed[i]
	if cell.isText && !col.declared && (value.IsDecimal(cell.data) || value.IsBool(cell.data)) {
		col.texts++
	}
	col.exact = col.exact || !cell.isText && bytes.IndexByte(cell.data, '.') > 0 && value.IsDecimal(cell.data)
}

// isError reports whether a cell is a spreadsheet error such as #DIV/0!, whatever its column's type. A quoted
// cell is a text.
func (c *csvReader) isError(cell cell) bool {
	return c.opt.Typed && (cell.isError || !cell.quoted && !cell.isText && locale.IsFailure(cell.data))
}

// finish determines the column types, runs the checks that need all rows, and returns the table.
func (c *csvReader) finish() (*Table, error) {
	t := c.t
	t.notes, t.dialect = c.notes, c.detectDialect()
	var guesses, plain []*columnGuess
	for i := range t.columns {
		col, seen := &t.columns[i], &c.observed[i]
		if !seen.declared {
			col.Type = c.guessedType(i)
		}
		if col.Type == value.TypeDecimal {
			col.Digits = seen.guess.Digits()
		}
		known := infer.Column{Exact: seen.exact, Texts: seen.texts}
		hasPoints := seen.hasPoint || col.Type == value.TypeDecimal || col.Type == value.TypeInteger && seen.guess.Type() == value.TypeDecimal
		switch {
		case seen.needsSurvey, col.Type.IsDate(), !seen.declared && col.Type == value.TypeText && c.opt.Found[col.Name] != value.TypeText:
			guesses = append(guesses, t.newColumnGuess(i, &c.opt, known))
		case hasPoints && !seen.exact:
			known.Plain = true
			plain = append(plain, t.newColumnGuess(i, &c.opt, known))
		}
	}

	e := infer.Evidence{CommaLikely: c.scanner.comma == ';' || c.opt.Decimal == ','}
	t.surveyColumns(guesses, &e)
	if e.CommaLikely {
		t.surveyColumns(plain, &e) // 1.234 looks plain, and may have been meant as thousands
		guesses = append(guesses, plain...)
		slices.SortFunc(guesses, func(a, b *columnGuess) int { return a.index - b.index })
	}
	if err := t.misfits.endWith(t.resolveColumns(guesses, e)); err != nil {
		return nil, err
	}
	c.finishColumns(e)
	t.findTotalsLabel()
	return t, c.checkTotal(guesses)
}

// guessedType returns the type of a column without a declared type, assuming that its cells are written in
// aergo's standard notation (see [value.ParsePlain]).
func (c *csvReader) guessedType(i int) value.Type {
	seen := &c.observed[i]
	t := seen.guess.Type()
	if before, ok := c.opt.Found[c.t.columns[i].Name]; ok {
		t = seen.guess.TypeFrom(before)
	}
	if seen.texts > 0 || i < c.t.keys && t != value.TypeInteger && !t.IsDate() {
		return value.TypeText
	}
	return t
}

// finishColumns records the final column types. It also records which text columns pad their digits with
// leading zeros and which columns use a decimal comma, and adds notes on cells that hold spreadsheet errors.
func (c *csvReader) finishColumns(e infer.Evidence) {
	t := c.t
	for i, col := range t.columns {
		t.types = append(t.types, col.Type)
		if n := c.opt.Digits[col.Name]; n > 0 && col.Type == value.TypeText {
			t.setParser(i, infer.CellParser{Type: value.TypeText, Way: locale.Zeros(min(n, locale.MaxZeros))})
		}
		// A column of whole numbers shows no decimal mark, so it takes the file's mark for the decimals that
		// it may get later.
		if _, shown := t.dialect.Notations[col.Name]; !shown && e.HasComma() && col.Type.IsNumber() && !col.Key {
			t.setNotation(col.Name, locale.Style{Decimal: ","})
		}
		if errs := &c.observed[i].errors; errs.Len() > 0 {
			t.notes = append(t.notes, errs.AsErrors(col.Name))
		}
	}
}

// checkTotal checks whether the key of the last row looks like the label of a totals row. That is an error if
// all other keys are numbers and Lenient is not set, and otherwise adds a note.
func (c *csvReader) checkTotal(guesses []*columnGuess) error {
	t, n := c.t, c.t.Len()
	if n < 3 || t.keys != 1 {
		return nil
	}
	line, rest := arena.TakeLine(t.rows.At(t.rows.Starts[n-1]))
	cell, _, _ := arena.TakeCell(rest)
	if !locale.IsTotal(cell) {
		return nil
	}
	if len(guesses) > 0 && guesses[0].index == 0 && guesses[0].IsNumbersButOne() && !c.opt.Lenient {
		return t.cellError(line, 0, NewError(ErrLayout, "%q follows a column of numbers, and looks like a totals row", cell))
	}
	t.addNote("%s %q on line %d was imported as a row; if it is a totals row, the table should end on line %d", t.columns[0].Name, cell, line, line-1)
	return nil
}
