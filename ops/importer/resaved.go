package importer

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/format"
	"aergo/format/autoconvert"
	"aergo/ops/importer/change"
	"aergo/repo/state/key"
	"aergo/repo/words"
	"aergo/table/normalize"
	"aergo/table/value"
)

// A spreadsheet reformats cells when it saves a file: 2024-01-13 becomes 13.01.2024, 00150 becomes 150, and
// 9783161484100 becomes 9.78316E+12. Such damage is kept apart from the user's edits, until the user
// takes it as it is or has it repaired. For dates and numeric codes, the new format of the column is recorded
// as its layout, and is used to read its edited and new cells as well.

// withoutDamage takes all changes from the copy to the file, and returns those that a spreadsheet does not
// explain. It describes the others in e.damage, and records in e.File the layouts that it detects.
func (e *Edits) withoutDamage(all change.List) (change.List, error) {
	a, b, tally := e.Copy, e.File, autoconvert.Tally{}
	if b.IsWorkbook() {
		all = all.Where(func(_ *format.Change, f *format.FieldChange) bool { return !differsInLineEnds(f.Before, f.After) })
	}
	if !e.asIs && (b.Reading.IsText() || b.IsWorkbook() || b.Reading.once != nil) {
		for i := range all {
			countChangedCells(tally, &all[i])
		}
	}
	if a.IsExcerpt() && len(tally.Kinds()) > 0 { // only the whole column shows whether it was reformatted
		return nil, ErrExcerpt
	}
	e.damage, e.centuryNotes = nil, map[string][]string{}
	for _, name := range b.Options.Key {
		if a.Reading.Dates[name] != b.Reading.Dates[name] {
			e.damage = append(e.damage, name+": the keys have lost their leading zeros")
		}
	}
	reformatted := map[string][]autoconvert.Conversion{}
	for _, kind := range tally.Kinds() {
		layout, is := detectReformatting(a, b, kind, tally[kind])
		// Programs differ in how many digits of a floating-point number they save in a workbook.
		isNoise := b.IsWorkbook() && (kind.Conversion == autoconvert.LongDecimal || kind.Conversion == autoconvert.Decimal)
		switch {
		case !is || isNoise && b.Reading.once == nil || a.Reading.Dates[kind.Column] != "" && kind.Conversion >= autoconvert.Code:
			continue
		case layout != "":
			b.Reading.Dates[kind.Column] = layout
		default:
			reformatted[kind.Column] = append(reformatted[kind.Column], kind.Conversion)
		}
		if isNoise {
			continue
		}
		e.damage = append(e.damage, fmt.Sprintf("%s: %s became %s", kind.Column, words.Clean(tally[kind].Before), words.Clean(tally[kind].After)))
	}
	if len(a.Reading.Dates)+len(b.Reading.Dates)+len(reformatted) == 0 {
		return all, nil
	}

	all = all.Where(func(_ *format.Change, f *format.FieldChange) bool {
		isReformatted := slices.ContainsFunc(reformatted[f.Name], func(m autoconvert.Conversion) bool {
			before := change.PlainText(f.Before)
			return slices.Contains(autoconvert.Conversions(before), m) && m.IsSame(before, change.PlainText(f.After))
		})
		f.Before, f.After = a.plainValue(f.Name, f.Before), b.plainValue(f.Name, f.After)
		return !isReformatted && !normalize.SamePlain(f.Before, f.After)
	})
	for name, conversions := range reformatted {
		if slices.Contains(conversions, autoconvert.Moment) && strings.Contains(string(b.Reading.Layouts[name]), "%y") {
			if err := e.restoreCenturies(all, name); err != nil {
				return nil, err
			}
		}
	}
	return all, nil
}

// differsInLineEnds reports whether two encoded texts differ only in that one has CRLF where the other has
// LF. In a workbook that is no edit: nobody can type it, and LibreOffice saves every line break as LF.
func differsInLineEnds(a, b []byte) bool {
	x, isText := value.AsText(a)
	y, isAlsoText := value.AsText(b)
	crlf, lf := []byte("\r\n"), []byte("\n")
	return isText && isAlsoText && len(x) != len(y) && bytes.Equal(bytes.ReplaceAll(x, crlf, lf), bytes.ReplaceAll(y, crlf, lf))
}

// restoreCenturies corrects the edited dates of a column from whose years a spreadsheet has dropped the
// century. A year that the user has typed with four digits stays.
func (e *Edits) restoreCenturies(all change.List, column string) error {
	texts := e.File
	texts.Options.Types = maps.Collect(maps.All(texts.Options.Types))
	texts.Options.Types[column] = value.TypeText
	texts, err := texts.Reread(texts.Data)
	if err != nil {
		return err
	}
	// Without a key column the two readings may sort their rows differently.
	textRows, order := map[int]int{}, texts.Rows.InputOrder()
	if len(order) != e.File.Rows.Len() {
		return nil // the notes of the first reading then say how its years are taken
	}
	for place, i := range e.File.Rows.InputOrder() {
		textRows[i] = order[place]
	}

	e.centuryNotes[column] = nil
	for _, c := range all {
		at := slices.IndexFunc(c.Fields, func(f format.FieldChange) bool { return f.Name == column })
		i, found := e.File.Rows.Find(c.Tuple)
		saved := texts.rowAt(textRows[i], found)
		if at < 0 || saved == nil {
			continue
		}
		f, written := &c.Fields[at], change.PlainText(cellIn(saved.data, column))
		if year, _, _ := strings.Cut(change.PlainText(f.After), "-"); strings.Contains(written, year) {
			continue
		}
		date, isMoved := autoconvert.WithCentury(change.PlainText(f.Before), change.PlainText(f.After))
		if isMoved {
			f.After = value.AppendText(nil, date)
		}
		if notes := e.centuryNotes[column]; len(notes) < maxCenturyNotes {
			const note = "%s: %s is read as %s; for another century, write the year with four digits"
			e.centuryNotes[column] = append(notes, fmt.Sprintf(note, column, words.Clean(written), date))
		}
	}
	return nil
}

const maxCenturyNotes = 5 // for each column

// countChangedCells adds to tally the old and the new text of each cell that c changes. It skips cells that
// had no value before.
func countChangedCells(tally autoconvert.Tally, c *format.Change) {
	for _, f := range c.Fields {
		if f.Before != nil {
			tally.Observe(f.Name, change.PlainText(f.Before), change.PlainText(f.After))
		}
	}
}

// detectReformatting reports whether a spreadsheet has reformatted one kind of text in a column, such as
// dates, between the versions a and b of a file. For dates and numeric codes it also returns the detected
// format.
func detectReformatting(a, b File, kind autoconvert.Kind, c *autoconvert.Count) (layout string, isReformatted bool) {
	isOfKind := func(text string) bool { return slices.Contains(autoconvert.Conversions(text), kind.Conversion) }
	switch kind.Conversion {
	case autoconvert.Date:
		layout = c.Layout()
		return layout, layout != "" && 2*c.Touched > a.countTexts(kind.Column, isOfKind)
	case autoconvert.Code:
		var width autoconvert.Width
		codes := a.countTexts(kind.Column, func(text string) bool { width.Observe(text); return normalize.IsCode(text) })
		layout = width.Layout()
		return layout, (c.Same > 1 || layout != "" && codes > 2) && normalize.FewKept*b.countTexts(kind.Column, isOfKind) <= c.Same
	}
	if kind.Conversion.IsNeverTyped() {
		return "", true
	}
	isSignificant := c.Same > 1 ||
		slices.Contains([]autoconvert.Conversion{autoconvert.LongNumber, autoconvert.LongDecimal, autoconvert.Formula}, kind.Conversion)
	if kind.Conversion == autoconvert.Moment { // only if the file's date format drops the century or seconds
		written := string(b.Reading.Layouts[kind.Column])
		isSignificant = strings.Contains(written, "%y") || strings.Contains(written, "%M") && !strings.Contains(written, "%S")
	}
	return "", isSignificant && 2*(a.countTexts(kind.Column, isOfKind)-c.Touched) <= c.Same
}

// countTexts counts the cells of a column whose plain text satisfies matches.
func (f File) countTexts(name string, matches func(text string) bool) (n int) {
	_ = f.Rows.Each(func(_ int, _, row []byte) error { // cannot fail: Sort has already read the rows
		if matches(change.PlainText(cellIn(row, name))) {
			n++
		}
		return nil
	})
	return n
}

// plainValue converts a date, or a code with leading zeros, from the way that the file writes it in the given
// column to the form that tables store, such as 2024-01-13 or 00150.
func (f File) plainValue(column string, enc []byte) []byte {
	if layout := f.Reading.Dates[column]; layout != "" && enc != nil {
		if text, ok := autoconvert.Plain(layout, change.PlainText(enc)); ok {
			return value.AppendText(nil, text)
		}
	}
	return enc
}

// AsWritten converts changes of the table to the way in which the file writes them. It uses the file's keys
// and column names, and the file's formats for dates and for fixed-width numbers such as postal codes.
func (f File) AsWritten(all change.List) change.List {
	return f.Keyed(all).Named(f.Names.Reversed()).Where(func(_ *format.Change, cell *format.FieldChange) bool {
		if text, ok := value.AsText(cell.After); ok && f.Reading.Dates[cell.Name] != "" {
			cell.After = value.AppendText(nil, autoconvert.Format(f.Reading.Dates[cell.Name], string(text)))
		}
		return true
	})
}

// formatNotes returns a note for each column whose dates or codes the file formats differently from the
// table.
func (f File) formatNotes() (notes []string) {
	for _, name := range slices.Sorted(maps.Keys(f.Reading.Dates)) {
		layout, plain := f.Reading.Dates[name], "2024-01-13"
		if autoconvert.IsCodes(layout) {
			plain, _ = autoconvert.Plain(layout, "1")
		}
		notes = append(notes, fmt.Sprintf("%s: %s is read as %s", name, autoconvert.Format(layout, plain), plain))
	}
	return notes
}

// notesOnEdits returns the notes on how the file was read. It omits the notes on unedited columns, since none
// of their values are imported.
func (e *Edits) notesOnEdits() []string {
	edited := map[string]bool{}
	for i := range e.Changes {
		if e.Changes[i].Added {
			return e.File.notes()
		}
		for _, f := range e.Changes[i].Fields {
			edited[f.Name] = true
		}
	}
	return slices.DeleteFunc(e.File.notes(), func(note string) bool {
		return slices.ContainsFunc(e.File.Rows.Columns(), func(c format.Column) bool {
			return !edited[e.File.Names[c.Name]] && strings.HasPrefix(note, c.Name+": ")
		})
	})
}

// notesOnDates returns notes on dates that are formatted differently from the rest of their column, as
// spreadsheets do in new rows.
func (e *Edits) notesOnDates() (notes []string) {
	seen := map[string]bool{}
	for i := range e.Changes {
		for _, f := range e.Changes[i].Fields {
			text := change.PlainText(f.After)
			if seen[f.Name] || e.File.Reading.Dates[f.Name] != "" || !autoconvert.IsOtherDate(text) {
				continue
			}
			seen[f.Name] = true
			dates, others, example := 0, 0, ""
			e.Copy.countTexts(f.Name, func(text string) bool {
				if autoconvert.IsDate(text) {
					dates, example = dates+1, text
				} else if text != "" {
					others++
				}
				return false
			})
			if dates > others {
				notes = append(notes, fmt.Sprintf("%s: %s is kept as written, although the column has dates such as %s", f.Name, text, example))
			}
		}
	}
	return notes
}

// codeWidths finds, among the given columns, the columns of fixed-width codes, such as postal codes, that the
// file writes without their leading zeros. It returns the full number of digits for each such column.
func (r ReadSettings) codeWidths(columns []string) map[string]int {
	digits := map[string]int{}
	for _, name := range columns {
		if layout := r.Dates[name]; autoconvert.IsCodes(layout) {
			digits[name] = len(layout)
		}
	}
	return digits
}

// restoreKeyZeros restores the leading zeros that a spreadsheet has dropped from the keys in f since the
// earlier version of the file, the argument a. It does so only where all keys in a column had the same
// length.
func (f File) restoreKeyZeros(a File) File {
	lost := normalize.FindLostZeros(2, a.Rows.Keys, a.hasRow, f.hasRow)
	if lost == nil {
		return f
	}
	as := f
	as.Reading.Dates = maps.Clone(f.Reading.Dates)
	for _, i := range lost.Columns {
		var width autoconvert.Width
		for tuple := range a.Rows.Keys {
			if comps, err := key.Decode(tuple); err == nil && i < len(comps) {
				width.Observe(comps[i].String())
			}
		}
		as.Reading.Dates[f.Options.Key[i]] = width.Layout()
		if width.Layout() == "" {
			return f
		}
	}
	as.Options.Digits = as.Reading.codeWidths(f.Options.Key)
	if again, err := as.Reread(f.Data); err == nil { // fails if two rows would get the same key
		return again
	}
	return f
}
