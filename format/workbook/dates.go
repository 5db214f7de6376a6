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

// AsMoment parses an encoded ISO 8601 text as a Moment. It returns false for other values, and for times that
// spreadsheets cannot store: times with a time zone or a fraction of a millisecond.
func AsMoment(enc []byte) (Moment, bool) {
	text, _ := value.AsText(enc)
	at, t, ok := value.ParseDate(text)
	return Moment{at, t}, ok && t != value.TypeTimestampZ && at.Nanosecond()%int(time.Millisecond) == 0
}

// firstYear is the first year that every spreadsheet date system covers completely.
const firstYear = 1905

// findTextDates fills e.TextDates with the date columns in which most cells hold text, and with the layout of
// that text. known has layouts by column name, for dates that do not reveal the order of day and month.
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

// needsText reports whether text is a date that a cell can store only as text, because it is too early or too
// precise.
func needsText(text string) bool {
	m, ok := AsMoment(value.AppendText(nil, text))
	return m.Type.IsDate() && m.Type != value.TypeTimestampZ && (!ok || m.At.Year() < firstYear)
}

// FormatValue returns enc as it is to be written in the column. If the column stores dates as text, a date is
// converted to the column's layout; other values are unchanged. dates reports whether the value is to be
// written as a native date.
func (e *Edits) FormatValue(column int, enc []byte) (_ []byte, dates bool) {
	layout, asText := e.TextDates[column]
	if text, ok := value.AsText(enc); ok && asText {
		return value.AppendText(nil, string(layout.Append(nil, text))), false
	}
	return enc, e.Columns[column].Type.IsDate()
}

// isoOf returns the date in c in ISO 8601 if column is a date column and the date is unambiguous. Otherwise
// it returns the cell's text.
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

// Width returns the width, in characters, of a new date column of type t.
func Width(t value.Type) int {
	if t == value.TypeDate || t == value.TypeTime {
		return 13
	}
	return 26
}
