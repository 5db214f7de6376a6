package format

import (
	"bytes"

	"aergo/format/formulaguard"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// IsFormula reports whether a spreadsheet may run an encoded value that is written to CSV without a guard.
func IsFormula(enc []byte) bool {
	switch value.KindOf(enc) {
	case value.KindText:
		return formulaguard.IsFormula(rowcodec.TextOf(enc))
	case value.KindInteger, value.KindDecimal, value.KindBool, value.KindNull:
		return false
	}
	return formulaguard.IsFormula(value.AppendPlain(nil, enc))
}

// FormulaError returns the error for such a text at a place in the output.
func FormulaError(place string, text []byte) error {
	return NewError(ErrRefused, "%s: in CSV, a spreadsheet would run %.40q as a formula", place, text)
}

// GuardCalls returns a CSV file in which no cell can call a function or a program, except for the cells that
// the reader's own version of the file has too. t is the result of ReadCSV for file.
func GuardCalls(file []byte, t *Table, own []byte) ([]byte, error) {
	e, mine := newCSVEditor(file, t), newCSVEditor(own, t)
	isOwn := map[string]bool{}
	mine.eachGuard(formulaguard.AddToCalls, func(x edit) { isOwn[string(x.with)] = true })
	e.eachGuard(formulaguard.AddToCalls, func(x edit) {
		if !isOwn[string(x.with)] {
			e.edits = append(e.edits, x)
		}
	})
	if len(e.edits) == 0 {
		return file, nil
	}
	return e.encode(), nil
}

// LacksGuard reports whether a CSV file has a cell that aergo would write with a guard.
func LacksGuard(file []byte, t *Table) bool {
	e := newCSVEditor(file, t)
	lacks := false
	e.eachGuard(formulaguard.Add, func(x edit) { lacks = lacks || formulaguard.IsFormula(x.at.of(e.text)) })
	return lacks
}

// eachGuard calls fn with the edit for each cell, in the table or around it, whose text guard changes.
func (e *csvEditor) eachGuard(guard func([]byte) []byte, fn func(edit)) {
	for at := (span{0, -1}); at.to < len(e.text); {
		at = span{at.to + 1, e.cellEnd(at.to + 1)}
		cell := bytes.TrimSuffix(at.of(e.text), []byte("\r"))
		if !formulaguard.HasSign(cell) {
			continue
		}
		inner, unpadded := span{at.from, at.from + len(cell)}, bytes.TrimLeft(cell, " \t")
		if text, isQuoted := bytes.CutPrefix(unpadded, quoteMark); isQuoted {
			inner.from = inner.to - len(text)
			inner.to = inner.from + len(bytes.TrimSuffix(text, quoteMark))
		} else if e.t.dialect.SpaceAfter {
			inner.from = inner.to - len(unpadded)
		}
		if guarded := guard(inner.of(e.text)); len(guarded) != inner.to-inner.from {
			fn(edit{inner, guarded})
		}
	}
}
