package worktree

import (
	"fmt"
	"slices"
	"strings"

	"aergo/contract/table/format"
	"aergo/contract/table/manner"
	"aergo/contract/table/spelling"
	"aergo/contract/value"
	"aergo/repo/state/key"
)

// A spreadsheet writes a file anew in its own manner when it saves it: 2024-01-13 becomes 13.01.2024, 00150
// becomes 150, and 9783161484100 becomes 9.78316E+12. What most cells of a column undergo so is no edit. Of
// dates and codes a column gets a layout, by which what is edited or new there is read as well.

// edited returns the changes from a to b that people have made, and notes on those of a spreadsheet alone.
// It gives b the layouts that it finds.
func edited(a, b content, all changes) (changes, []string) {
	tally := manner.Tally{}
	for i := range all {
		for _, f := range all[i].Fields {
			if f.Before != nil {
				tally.See(f.Name, plainText(f.Before), plainText(f.After))
			}
		}
	}
	var notes []string
	spoilt := map[string][]manner.Manner{}
	for _, kind := range tally.Kinds() {
		layout, is := judge(a, b, kind, tally[kind])
		switch {
		case !is || b.reading.Dates[kind.Column] != "" && kind.Manner >= manner.Code:
		case layout != "":
			b.reading.Dates[kind.Column] = layout
		default:
			spoilt[kind.Column] = append(spoilt[kind.Column], kind.Manner)
			notes = append(notes, fmt.Sprintf("%s: %s is read as %s, which it was", kind.Column, tally[kind].After, tally[kind].Before))
		}
	}
	if len(a.reading.Dates)+len(b.reading.Dates)+len(spoilt) == 0 {
		return all, nil
	}

	return all.where(func(_ *format.Change, f *format.FieldChange) bool {
		isSpoilt := slices.ContainsFunc(spoilt[f.Name], func(m manner.Manner) bool {
			before := plainText(f.Before)
			return slices.Contains(manner.All(before), m) && m.IsSame(before, plainText(f.After))
		})
		f.Before, f.After = a.plain(f.Name, f.Before), b.plain(f.Name, f.After)
		return !isSpoilt && !spelling.SamePlain(f.Before, f.After)
	}), notes
}

// judge says whether a spreadsheet has written a kind of texts anew between a and b, and in which layout.
func judge(a, b content, kind manner.Kind, c *manner.Count) (layout string, is bool) {
	isOfKind := func(text string) bool { return slices.Contains(manner.All(text), kind.Manner) }
	switch kind.Manner {
	case manner.Date:
		layout = c.Layout()
		return layout, layout != "" && 2*c.Touched > a.countTexts(kind.Column, isOfKind)
	case manner.Code:
		var width manner.Width
		codes := a.countTexts(kind.Column, func(text string) bool { width.See(text); return spelling.IsCode(text) })
		layout = width.Layout()
		return layout, (c.Same > 1 || layout != "" && codes > 2) && spelling.FewKept*b.countTexts(kind.Column, isOfKind) <= c.Same
	}
	telling := c.Same > 1 || slices.Contains([]manner.Manner{manner.LongNumber, manner.LongDecimal, manner.Formula}, kind.Manner)
	if kind.Manner == manner.Moment { // only where the file has no place for what is lost
		written := string(b.reading.Layouts[kind.Column])
		telling = strings.Contains(written, "%y") || strings.Contains(written, "%M") && !strings.Contains(written, "%S")
	}
	return "", telling && 2*(a.countTexts(kind.Column, isOfKind)-c.Touched) <= c.Same
}

// countTexts counts the cells of a column whose plain forms are of some kind.
func (c content) countTexts(name string, is func(text string) bool) (n int) {
	_ = c.rows.Each(func(_ int, _, row []byte) error { // which Sort has read before
		if is(plainText(cellIn(row, name))) {
			n++
		}
		return nil
	})
	return n
}

// plain returns a value of a column as the table has it.
func (c content) plain(column string, enc []byte) []byte {
	if layout := c.reading.Dates[column]; layout != "" && enc != nil {
		if text, ok := manner.Plain(layout, plainText(enc)); ok {
			return value.AppendText(nil, text)
		}
	}
	return enc
}

// styled returns changes with dates and codes as the file writes them.
func (c content) styled(all changes) changes {
	return all.where(func(_ *format.Change, f *format.FieldChange) bool {
		if text, ok := value.AsText(f.After); ok && c.reading.Dates[f.Name] != "" {
			f.After = value.AppendText(nil, manner.In(c.reading.Dates[f.Name], string(text)))
		}
		return true
	})
}

// styles says how a file writes columns in another way than their table.
func (c content) styles() (notes []string) {
	for _, name := range paths(c.reading.Dates) {
		layout, plain := c.reading.Dates[name], "2024-01-13"
		if manner.IsCodes(layout) {
			plain, _ = manner.Plain(layout, "1")
		}
		notes = append(notes, fmt.Sprintf("%s: %s is read as %s", name, manner.In(layout, plain), plain))
	}
	return notes
}

// notesOnEdits returns what is to be known of how the file was read, but for columns in which nothing is edited: what a spreadsheet alone has
// written there is not taken over.
func (e *edits) notesOnEdits() []string {
	edited := map[string]bool{}
	for i := range e.changes {
		if e.changes[i].Added {
			return e.file.rows.Notes()
		}
		for _, f := range e.changes[i].Fields {
			edited[f.Name] = true
		}
	}
	return slices.DeleteFunc(e.file.rows.Notes(), func(note string) bool {
		return slices.ContainsFunc(e.file.rows.Columns(), func(c format.Column) bool {
			return !edited[e.file.names[c.Name]] && strings.HasPrefix(note, c.Name+": ")
		})
	})
}

// notesOnDates names dates that somebody has written in another way than the rest of their column, as spreadsheets do in new rows.
func (e *edits) notesOnDates() (notes []string) {
	seen := map[string]bool{}
	for i := range e.changes {
		for _, f := range e.changes[i].Fields {
			text := plainText(f.After)
			if seen[f.Name] || e.file.reading.Dates[f.Name] != "" || !manner.IsOtherDate(text) {
				continue
			}
			seen[f.Name] = true
			dates, others, example := 0, 0, ""
			e.copy.countTexts(f.Name, func(text string) bool {
				if manner.IsDate(text) {
					dates, example = dates+1, text
				} else if text != "" {
					others++
				}
				return false
			})
			if dates > others {
				notes = append(notes, fmt.Sprintf("%s: %s stays as it is written, and the column has dates such as %s", f.Name, text, example))
			}
		}
	}
	return notes
}

// digits returns how many digits the codes of columns have that the file writes without zeros in front.
func (r Reading) digits(columns []string) map[string]int {
	digits := map[string]int{}
	for _, name := range columns {
		if layout := r.Dates[name]; manner.IsCodes(layout) {
			digits[name] = len(layout)
		}
	}
	return digits
}

// resaved returns c, what a file is, with the zeros that a spreadsheet has taken in front of its keys since it
// was a. They come back only where all codes of a column had as many digits.
func (c content) resaved(a content) content {
	lost := spelling.FindLostZeros(2, a.keys, a.hasRow, c.hasRow)
	if lost == nil {
		return c
	}
	as := c
	as.reading.Dates = cloned(c.reading.Dates)
	for _, i := range lost.Columns {
		var width manner.Width
		for tuple := range a.keys {
			if comps, err := key.Decode(tuple); err == nil && i < len(comps) {
				width.See(comps[i].String())
			}
		}
		if as.reading.Dates[c.opt.Key[i]] = width.Layout(); width.Layout() == "" {
			return c
		}
	}
	as.opt.Digits = as.reading.digits(c.opt.Key)
	if again, err := as.again(c.data, as.opt); err == nil { // else two rows would have one key
		return again
	}
	return c
}

// keys yields the encoded keys, ascending.
func (c content) keys(yield func([]byte) bool) {
	for i := 0; i < c.rows.Len() && yield(c.rowAt(i, true).tuple); i++ {
	}
}

func (c content) hasRow(tuple []byte) bool {
	_, there := c.rows.Find(tuple)
	return there
}
