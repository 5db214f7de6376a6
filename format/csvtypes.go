package format

import (
	"bytes"
	"slices"

	"aergo/format/arena"
	"aergo/format/infer"
	"aergo/format/locale"
	"aergo/table"
	"aergo/table/inputerr"
	"aergo/table/keytext"
	"aergo/table/value"
)

// csvColumn is what the first pass over the rows learns of a column. Where that is not enough, it becomes a
// columnGuess.
type csvColumn struct {
	stated bool
	guess  table.ColumnGuess
	odd    bool // a cell is not in the plain form of the stated type
	marked bool // a cell of a stated integer has a point
	exact  bool // a sheet has a number with decimals in it
	texts  int  // cells that the file says are texts, though they look like numbers
	errors infer.CellList
}

// observe checks a cell of a stated type, or learns from one whose type is to be inferred.
func (c *csvReader) observe(i int, data []byte, null bool) error {
	if null {
		return NewError(ErrType, "a key cannot be null")
	}
	col, isKey := &c.seen[i], i < c.t.keys
	if !col.stated {
		if len(data) == 0 && isKey {
			data = []byte("''") // nothing is no number in a key, though it says nothing of other columns
		}
		col.guess.Observe(data)
		return nil
	}
	t := c.t.columns[i].Type
	if t == value.TypeText || t.IsDate() || col.odd {
		return nil
	}
	col.marked = col.marked || t == value.TypeInteger && bytes.IndexByte(data, '.') >= 0
	if isKey {
		if _, ok := keytext.ParseComponent(t, data); ok {
			return nil
		}
	}
	var err error
	if c.checked, err = parseCell(c.checked[:0], t, data); err == nil || isImplicitNull(t, data) && !isKey {
		return nil
	}
	// What may be a number in another notation, or no value, waits until the column has shown its own.
	if col.odd = t == value.TypeBool || t.IsNumber() && (bytes.ContainsAny(data, "0123456789-#") || len(bytes.TrimSpace(data)) == 0); col.odd {
		return nil
	}
	return inputerr.Misfit(t, data)
}

// observeTypeHint learns from what the file says of a cell of column i, beside its text, and returns whether
// it is null.
func (c *csvReader) observeTypeHint(i int, cell cell) bool {
	col := &c.seen[i]
	if cell.isText && !col.stated && (value.IsDecimal(cell.data) || value.IsBool(cell.data)) {
		col.texts++
	}
	col.exact = col.exact || !cell.isText && bytes.IndexByte(cell.data, '.') > 0 && value.IsDecimal(cell.data)
	return cell.isEmpty && c.blanks
}

// isError reports whether a cell is an error of a spreadsheet, whatever its column holds. In quotes it is a
// text.
func (c *csvReader) isError(cell cell) bool {
	return c.opt.Typed && (cell.isError || !cell.quoted && !cell.isText && locale.IsFailure(cell.data))
}

// finish determines the types and checks what could not be checked before.
func (c *csvReader) finish() (*Table, error) {
	t := c.t
	t.notes, t.dialect = c.notes, c.detectDialect()
	var guesses, plain []*columnGuess
	for i := range t.columns {
		col, seen := &t.columns[i], &c.seen[i]
		if !seen.stated {
			col.Type = c.guessedType(i)
		}
		if col.Type == value.TypeDecimal {
			col.Digits = seen.guess.Digits()
		}
		known := infer.Column{Exact: seen.exact, Texts: seen.texts}
		hasPoints := seen.marked || col.Type == value.TypeDecimal || col.Type == value.TypeInteger && seen.guess.Type() == value.TypeDecimal
		switch {
		case seen.odd, col.Type.IsDate(), !seen.stated && col.Type == value.TypeText && c.opt.Found[col.Name] != value.TypeText:
			guesses = append(guesses, t.newColumnGuess(i, &c.opt, known))
		case hasPoints && !seen.exact:
			known.Plain = true
			plain = append(plain, t.newColumnGuess(i, &c.opt, known))
		}
	}

	e := infer.Evidence{CommaLikely: c.scanner.comma == ';' || c.opt.Decimal == ','}
	if t.surveyColumns(guesses, &e); e.CommaLikely {
		t.surveyColumns(plain, &e) // 1.234 looks plain, and may have been meant as thousands
		guesses = append(guesses, plain...)
		slices.SortFunc(guesses, func(a, b *columnGuess) int { return a.at - b.at })
	}
	if err := t.resolveColumns(guesses, e); err != nil {
		return nil, err
	}
	c.finishColumns(e)
	return t, c.checkTotal(guesses)
}

// guessedType returns the type of a column that is not stated, if its cells are in plain form.
func (c *csvReader) guessedType(i int) value.Type {
	seen := &c.seen[i]
	t := seen.guess.Type()
	if before, ok := c.opt.Found[c.t.columns[i].Name]; ok {
		t = seen.guess.TypeFrom(before)
	}
	if seen.texts > 0 || i < c.t.keys && t != value.TypeInteger && !t.IsDate() {
		return value.TypeText
	}
	return t
}

// finishColumns does what is left when the types are known.
func (c *csvReader) finishColumns(e infer.Evidence) {
	t := c.t
	for i, col := range t.columns {
		t.types = append(t.types, col.Type)
		if n := c.opt.Digits[col.Name]; n > 0 && col.Type == value.TypeText {
			t.setReading(i, infer.CellParser{Type: value.TypeText, Way: locale.Zeros(min(n, locale.MaxZeros))})
		}
		// Whole numbers do not show the mark that the first one with decimals is to get.
		if _, shown := t.dialect.Notations[col.Name]; !shown && e.HasComma() && col.Type.IsNumber() && !col.Key {
			t.setNotation(col.Name, locale.Style{Decimal: ","})
		}
		if errs := &c.seen[i].errors; errs.Len() > 0 {
			t.notes = append(t.notes, errs.AsErrors(col.Name))
		}
	}
}

// checkTotal looks at the key of the last row, which may sum up the others.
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
	if len(guesses) > 0 && guesses[0].at == 0 && guesses[0].IsNumbersButOne() {
		return t.cellError(line, 0, NewError(ErrLayout, "%q follows a column of numbers, and looks like a totals row", cell))
	}
	t.addNote("%s %q on line %d was imported as a row; if it is a totals row, the table should end on line %d", t.columns[0].Name, cell, line, line-1)
	return nil
}
