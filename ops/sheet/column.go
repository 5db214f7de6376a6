package sheet

import (
	"bytes"
	"errors"
	"strings"

	"aergo/format/locale"
	"aergo/ops/display"
	"aergo/table"
	"aergo/table/normalize"
	"aergo/table/value"
)

// Column is a column of a sheet.
type Column struct {
	Name    string `json:"name"`
	Type    string `json:"type"`
	Key     bool   `json:"key,omitempty"`
	Counter bool   `json:"counter,omitempty"` // an edit is applied as an increment
	// Checkbox holds the texts for false and true, if the column holds booleans.
	Checkbox []string `json:"checkbox,omitempty"`
	// Title is set for the column whose texts name the rows for people.
	Title      bool   `json:"title,omitempty"`
	References string `json:"references,omitempty"` // the table whose keys the column holds
	Next       string `json:"next,omitempty"`       // the key that the action Number would give a new row
	// Formula is set if a formula of the table's workbook fills the column.
	Formula string `json:"formula,omitempty"`
	// List is set if the workbook has a drop-down list for the column: "only" if it takes no other values,
	// and otherwise "open".
	List string `json:"list,omitempty"`

	declared table.Column
	field    string // the field name in stored rows and drafts
	keyIndex int    // position in the key
	formats  display.Column
	// hasFormats caches formats.HasFormats, which a scan would otherwise compute for each cell.
	hasFormats bool
	// givesWay decides on a text that is not of the column's type, as edit.TypeGivesWay does. It may be nil.
	givesWay func(text []byte) (bool, error)
}

// misfitError says that a text is not of its column's type.
type misfitError struct{ error }

func (e misfitError) Unwrap() error { return e.error }

// sameValue reports whether two cells hold equal values. All blank values count as equal.
func sameValue(a, b []byte) bool {
	if display.IsBlank(a) || display.IsBlank(b) {
		return display.IsBlank(a) && display.IsBlank(b)
	}
	return bytes.Equal(a, b) || value.Equal(a, b)
}

// isTypable reports whether a value is fully represented by its text, so that it can be edited as text.
func isTypable(enc []byte) bool {
	kind := value.KindOf(enc)
	return kind != value.KindLong && kind != value.KindFile && len(enc) <= MaxCellBytes+8
}

// text returns the plain text of a value, as programs read and write it; see display.Format.
func (c *Column) text(enc []byte) string { return c.formats.Format(nil).Text(enc) }

// typingFormat returns the format in which to parse input for the row with the key tuple.
func (c *Column) typingFormat(tuple []byte, isFormatted bool) display.Format {
	if isFormatted {
		return c.formats.Format(tuple)
	}
	return c.formats.Format(nil).Plain()
}

// parse converts input text to the value that replaces before. A guessed type takes any other text as it is.
func (c *Column) parse(f display.Format, text string, before []byte) ([]byte, error) {
	if length, ok := f.Number.ReadDuration(strings.TrimSpace(text)); ok {
		text = length
	}
	enc, err := c.parseTyped(f, text, before)
	text = strings.TrimSpace(text)
	if !errors.As(err, new(misfitError)) || c.givesWay == nil || c.isMistypedNumber(text) {
		return enc, err
	}
	if ok, _ := c.givesWay([]byte(text)); !ok { // err has an example in the column's format
		return nil, err
	}
	enc = value.AppendText(nil, text)
	return enc, value.CheckGiven(enc)
}

// isMistypedNumber reports whether a text is a number in another notation than the cell's, or a counter's
// sum. Kept as a text, it would look like a number, and count in no sum.
func (c *Column) isMistypedNumber(text string) bool {
	_, hasPoint := locale.ReadNumeral([]byte(text), '.')
	_, hasComma := locale.ReadNumeral([]byte(text), ',')
	return c.declared.Type.IsNumber() && (hasPoint || hasComma || c.Counter && hasDigit(text) && strings.ContainsAny(text, "+-"))
}

// parseTyped converts input text to a value of the column's type. In an untyped column, a text stays a text
// even if the input looks like a number or a date.
func (c *Column) parseTyped(f display.Format, text string, before []byte) ([]byte, error) {
	if len(text) > MaxCellBytes {
		return nil, userErrorf("use aergo put for longer texts", "a cell can hold at most %d bytes here", MaxCellBytes)
	}
	t := c.declared.Type
	if t == value.TypeAny && value.KindOf(before) == value.KindText {
		t = value.TypeText
	}
	if t != value.TypeText && t != value.TypeAny {
		text = strings.TrimSpace(text)
	} else if f.AmongTexts {
		text = unformatText(f, text)
	}

	switch {
	case text == "":
		return value.AppendNull(nil), nil
	case t.HasExceptions() && c.declared.Found && locale.IsGap([]byte(text)):
		return value.AppendText(nil, text), nil
	case t.IsNumber() && c.Counter:
		return c.parseSum(f, text)
	case t.IsNumber():
		return c.parseNumber(f, text)
	}

	plain := []byte(text)
	if t.IsDate() {
		plain = c.isoDate(f, text)
	} else if word, ok := locale.Words.AppendPlain(nil, plain); ok && t == value.TypeBool {
		plain = word
	}

	enc, err := value.ParsePlain(nil, t, plain)
	if err != nil || value.CheckGiven(enc) != nil {
		return nil, misfitError{userErrorf(c.example(f), "%.60q is not a valid %s for column %s", text, t, c.Name)}
	}
	return enc, nil
}

// parseNumber parses a number with the decimal and grouping separators of f. It never rounds.
func (c *Column) parseNumber(f display.Format, text string) ([]byte, error) {
	typed, w := f.Unformat(text, c.declared.Type)
	mark, other := byte('.'), ","
	if w.Decimal == "," {
		mark, other = ',', "."
	}
	if strings.Contains(w.After, "%") && !strings.Contains(typed, "%") {
		typed += "%"
	}

	n, ok := locale.ReadNumeral([]byte(typed), mark)
	switch {
	case !ok:
		return nil, misfitError{userErrorf(c.example(f), "%.60q is not a valid number for column %s", text, c.Name)}
	case n.Cut:
		return nil, userErrorf(c.example(f), "%.60q is not a valid number for column %s", text, c.Name)
	case w.Group != other && strings.Count(typed, other) == 1 && strings.IndexByte(typed, mark) < 0 && n.Group == rune(other[0]):
		return nil, userErrorf(c.example(f), "%.60q is ambiguous: %q could separate thousands or decimals", text, other)
	case n.Unit != "" && w.Before+w.After != "" && !strings.Contains(w.Before+w.After, n.Unit):
		return nil, userErrorf(c.example(f), "%.60q is not in the currency of column %s", text, c.Name)
	}

	enc, err := value.ParsePlain(nil, value.TypeAny, n.AppendPlain(nil))
	if err != nil || !value.IsNumber(enc) {
		return nil, userErrorf(c.example(f), "%.60q is too large for column %s", text, c.Name)
	}
	if fitted, fits := normalize.Fit(enc, c.declared.Type, int(c.declared.Digits)); fits {
		return fitted, nil
	}
	if !c.declared.Found || c.Key && c.givesWay == nil { // an inferred type is widened to decimal by the commit instead
		return nil, userErrorf(c.example(f), "%.60q is not a whole number, which column %s requires", text, c.Name)
	}
	return enc, nil
}

// isoDate converts a date to ISO 8601. It returns the text unchanged if neither the text nor the format
// determines the order of day and month.
func (c *Column) isoDate(f display.Format, typed string) []byte {
	typed, style := f.Unformat(typed, c.declared.Type)
	text := []byte(typed)
	var seen locale.Dates
	if _, _, isISO := value.ParseDate(text); isISO {
		return text
	}

	order, known := style.Date.Order(), true
	if seen.Observe(0, text) && order == locale.NoOrder {
		order, known = seen.Order()
	}
	reading := locale.DateParser{Type: c.declared.Type, Order: order, Layout: style.Date}
	if iso, ok := reading.AppendISO(nil, text); ok && known {
		return iso
	}
	return text
}

// example returns a hint with a value that the column accepts.
func (c *Column) example(f display.Format) string {
	plain, known := map[value.Type]string{
		value.TypeInteger: "1234", value.TypeDecimal: "1234.56", value.TypeBool: "true", value.TypeList: `["a","b"]`,
		value.TypeDate: "2026-12-31", value.TypeTime: "23:59:00", value.TypeTimestamp: "2026-12-31T23:59:00",
		value.TypeTimestampZ: "2026-12-31T23:59:00Z",
	}[c.declared.Type]
	enc, err := value.ParsePlain(nil, c.declared.Type, []byte(plain))
	if !known || err != nil {
		return "use aergo put to enter a value of any type"
	}
	return "for example, type " + f.Exact(enc)
}
