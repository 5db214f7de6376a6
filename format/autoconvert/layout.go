package autoconvert

import (
	"strconv"
	"strings"
	"time"

	"aergo/format/locale"
	"aergo/table/normalize"
)

// A layout describes how a file writes all texts of a column. For dates it is a layout of package time, or
// inDays. For codes that are written without their leading zeros, it is a string of zeros as long as the
// codes.

// inDays is the layout of dates that are written as serial day numbers.
const inDays = "days"

// IsCodes reports whether a layout, such as 00000, describes fixed-width numbers with leading zeros rather
// than dates.
func IsCodes(layout string) bool { return layout != "" && strings.Trim(layout, "0") == "" }

// Plain converts a text in a layout to the form that tables store, such as 2024-01-13 or 00150. It returns
// false if the text does not match the layout.
func Plain(layout, text string) (string, bool) {
	switch {
	case IsCodes(layout):
		whole, ok := locale.Zeros(len(layout)).AppendPlain(nil, []byte(text))
		return string(whole), ok
	case layout == inDays:
		n, err := strconv.Atoi(text)
		return locale.DayZero().AddDate(0, 0, n).Format(time.DateOnly), err == nil && n > 60
	}
	at, err := time.Parse(layout, text)
	return at.Format(time.DateOnly), err == nil
}

// Format writes the text plain as a spreadsheet would: a date in the given date layout or, if the layout
// describes codes such as postal codes, a code without its leading zeros. Any other text is returned
// unchanged.
func Format(layout, plain string) string {
	at, err := time.Parse(time.DateOnly, plain)
	switch {
	case IsCodes(layout):
		plain, _ = normalize.StripZeros(plain)
		return plain
	case err != nil:
		return plain
	case layout == inDays:
		return strconv.Itoa(int(at.Sub(locale.DayZero()).Hours() / 24))
	}
	return at.Format(layout)
}

// Width is the number of digits that a column's codes have: 0 before any is seen, and -1 if they differ.
type Width int

// Observe records the length of text in w, if text is a numeric code such as 00150. w becomes -1 once it has
// seen codes of different lengths.
func (w *Width) Observe(text string) {
	switch {
	case !normalize.IsCode(text):
	case *w == 0:
		*w = Width(len(text))
	case int(*w) != len(text):
		*w = -1
	}
}

// Layout returns a number format with one zero for each digit of a column's codes, such as 00000 for postal
// codes. It returns "" if the codes have no common width that such a format can describe.
func (w Width) Layout() string {
	if w < 2 || int(w) > locale.MaxZeros {
		return ""
	}
	return strings.Repeat("0", int(w))
}
