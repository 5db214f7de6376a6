package formats

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"aergo/format"
	"aergo/format/locale"
	"aergo/table"
	"aergo/table/value"
)

// firstDay and lastDay bound the spreadsheet serial numbers that are plausible dates, from 1954 to 2064.
// sampleRows is the number of rows to check.
const (
	firstDay   = 20000
	lastDay    = 60000
	sampleRows = 200
)

// DateWarnings returns notes on columns that are named like dates and hold numbers, which may be a
// spreadsheet's serial days.
func DateWarnings(t *format.Table) (notes []string) {
	for _, c := range t.Columns() {
		if !c.Key && isDateName(c.Name) {
			if days, ok := hasOnlyDays(t, c.Name); ok {
				at := locale.DayZero().AddDate(0, 0, days)
				notes = append(notes, fmt.Sprintf("%s: %d may be the date %s; spreadsheets save dates as numbers unless the cells are formatted as dates", c.Name, days, at.Format(time.DateOnly)))
			}
		}
	}
	return notes
}

// isDateName reports whether a column's name suggests dates.
func isDateName(name string) bool {
	name = strings.ToLower(name)
	for _, part := range []string{"date", "datum", "fecha", "birth", "since", "until"} {
		if strings.Contains(name, part) {
			return true
		}
	}
	for _, word := range strings.FieldsFunc(name, func(r rune) bool { return r == ' ' || r == '_' || r == '-' || r == '.' }) {
		switch word {
		case "day", "at", "on", "from", "to", "start", "end", "due", "born", "created", "updated", "expires", "when", "timestamp":
			return true
		}
	}
	return false
}

var errNotSerialDay = errors.New("value is no day")

// hasOnlyDays reports whether the first rows of a column hold only numbers that could be a spreadsheet's
// dates (serial day numbers), and returns the first such number.
func hasOnlyDays(t *format.Table, name string) (first int, ok bool) {
	err := t.EachIn(0, min(t.Len(), sampleRows), func(_ int, _, row []byte) error {
		enc, there := table.Lookup(row, name)
		if plain := string(value.AppendPlain(nil, enc)); there && plain != "" && value.KindOf(enc) != value.KindNull {
			days, _, _ := strings.Cut(plain, ".") // the fraction is the time of day
			n, err := strconv.Atoi(days)
			if err != nil || n < firstDay || n > lastDay {
				return errNotSerialDay
			}
			first = cmp.Or(first, n)
		}
		return nil
	})
	return first, err == nil && first > 0
}
