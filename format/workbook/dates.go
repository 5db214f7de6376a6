package workbook

import (
	"time"

	"aergo/format/locale"
	"aergo/table/value"
)

// Moment is a date, a time or both, as a spreadsheet holds it.
type Moment struct {
	At   time.Time
	Type value.Type // TypeDate, TypeTime or TypeTimestamp
}

// AsMoment returns the moment that a value in ISO 8601 is. It returns false for one that spreadsheets do not
// hold: with a zone, or with parts of a millisecond.
func AsMoment(enc []byte) (Moment, bool) {
	text, _ := value.AsText(enc)
	at, t, ok := value.ParseDate(text)
	return Moment{at, t}, ok && t != value.TypeTimestampZ && at.Nanosecond()%int(time.Millisecond) == 0
}

// firstYear is the first that all calendars of spreadsheets have as a whole.
const firstYear = 1905

// findTextDates finds the columns of dates in which most cells are texts, and how those are written. known
// are layouts by the columns' names, for texts that do not show the order of day and month.
func (e *Edits) findTextDates(s Sheet, known map[string]locale.Layout) error {
	type tally struct {
		texts   locale.Dates
		moments int
	}
	columns := map[int]*tally{}
	for at, c := range e.Columns {
		if c.Type.IsDate() {
			columns[at] = &tally{}
		}
	}
	if len(columns) == 0 {
		return nil
	}
	_, err := e.eachRow(s, func(n int, cells []Cell) (bool, error) {
		for column, t := range columns {
			switch c := cellAt(cells, column); {
			case n <= e.Header || c.IsFormula || !c.IsText:
			case c.IsMoment:
				t.moments++
			case !needsText(c.Text):
				t.texts.Observe(n, []byte(c.Text))
			}
		}
		return true, nil
	})

	for column, t := range columns {
		order, agreed := t.texts.Order()
		if layout, ok := known[e.Columns[column].Name]; ok && t.texts.Len() > t.moments {
			e.TextDates[column] = layout
		} else if agreed && t.texts.Len() > t.moments {
			e.TextDates[column] = t.texts.Layout(order)
		}
	}
	return err
}

// needsText reports whether a text is a date that no cell holds in another way.
func needsText(text string) bool {
	m, ok := AsMoment(value.AppendText(nil, text))
	return m.Type.IsDate() && m.Type != value.TypeTimestampZ && (!ok || m.At.Year() < firstYear)
}

// FormatValue returns a value as its column writes it, and whether that has real dates.
func (e *Edits) FormatValue(column int, enc []byte) (_ []byte, dates bool) {
	layout, asText := e.TextDates[column]
	if text, ok := value.AsText(enc); ok && asText {
		return value.AppendText(nil, string(layout.Append(nil, text))), false
	}
	return enc, e.Columns[column].Type.IsDate()
}

// isoOf returns the date that a cell of a column of dates has in ISO 8601, and the text of any other cell.
func (e *Edits) isoOf(column int, c Cell) string {
	t := e.Columns[column].Type
	if !t.IsDate() || !c.IsText {
		return c.Text
	}
	if iso, ok := value.CanonicalDate(nil, t, []byte(c.Text)); ok {
		return string(iso)
	}
	var one locale.Dates
	one.Observe(0, []byte(c.Text))
	order, agreed := one.Order()
	if layout, ok := e.TextDates[column]; ok && !agreed {
		order, agreed = layout.Order(), true
	}
	reading := one.Parser(t, order)
	if iso, ok := reading.AppendISO(nil, []byte(c.Text)); ok && agreed {
		return string(iso)
	}
	return c.Text
}

// Width returns how many characters wide a new column of dates is.
func Width(t value.Type) int {
	if t == value.TypeDate || t == value.TypeTime {
		return 13
	}
	return 26
}
