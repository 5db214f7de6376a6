package sheet

import (
	"bytes"
	"strings"

	"aergo/format/locale"
	"aergo/table"
	"aergo/table/normalize"
	"aergo/table/value"
)

type notation = locale.Style

// Column is a column of a sheet.
type Column struct {
	Name    string `json:"name"`
	Type    string `json:"type"`
	Key     bool   `json:"key,omitempty"`     // it is typed in new rows alone
	Counter bool   `json:"counter,omitempty"` // an edit adds its difference

	stated  table.Column
	field   string // as rows and drafts name it
	part    int    // of the key
	written notation
}

func isBlank(enc []byte) bool {
	kind := value.KindOf(enc)
	return len(enc) == 0 || kind == value.KindNull || kind == value.KindAbsent
}

// sameValue reports whether two cells hold the same. There is one way to be empty.
func sameValue(a, b []byte) bool {
	if isBlank(a) || isBlank(b) {
		return isBlank(a) && isBlank(b)
	}
	return bytes.Equal(a, b) || value.Equal(a, b)
}

// isTypable reports whether the text of a value is all of it.
func isTypable(enc []byte) bool {
	kind := value.KindOf(enc)
	return kind != value.KindLong && kind != value.KindFile && len(enc) <= MaxCellBytes+8
}

// appendText appends a value as the working file writes it.
func (c *Column) appendText(dst, enc []byte) []byte {
	var plain [40]byte
	text, isText := value.AsText(enc)
	switch {
	case isBlank(enc):
		return dst
	case isText && c.written.Date != "":
		return c.written.Date.Append(dst, text)
	case isText:
		return append(dst, text...)
	case value.IsNumber(enc) || value.KindOf(enc) == value.KindBool:
		return c.written.Append(dst, value.AppendPlain(plain[:0], enc))
	}
	return value.AppendPlain(dst, enc)
}

func (c *Column) text(enc []byte) string { return string(c.appendText(nil, enc)) }

// parse returns the value of a text that was typed over another value. A text stays one, whatever it looks
// like.
func (c *Column) parse(text string, before []byte) ([]byte, error) {
	if len(text) > MaxCellBytes {
		return nil, userErrorf("aergo put takes longer ones", "a cell of a sheet has at most %d bytes", MaxCellBytes)
	}
	t := c.stated.Type
	if t == value.TypeAny && value.KindOf(before) == value.KindText {
		t = value.TypeText
	}
	if t != value.TypeText && t != value.TypeAny {
		text = strings.TrimSpace(text)
	}

	switch {
	case text == "" && t != value.TypeText:
		return value.AppendNull(nil), nil
	case t.HasExceptions() && c.stated.Found && locale.IsGap([]byte(text)):
		return value.AppendText(nil, text), nil
	case t.IsNumber():
		return c.parseNumber(text)
	}

	plain := []byte(text)
	if t.IsDate() {
		plain = c.isoDate(plain)
	} else if word, ok := locale.Words.AppendPlain(nil, plain); ok && t == value.TypeBool {
		plain = word
	}

	enc, err := value.ParsePlain(nil, t, plain)
	if err != nil || value.CheckGiven(enc) != nil {
		return nil, userErrorf(c.example(), "%.60q does not fit %s, a column of type %s", text, c.Name, t)
	}
	return enc, nil
}

// parseNumber reads a number with the marks of the column.
func (c *Column) parseNumber(text string) ([]byte, error) {
	w, mark, other := c.written, byte('.'), ","
	if w.Decimal == "," {
		mark, other = ',', "."
	}
	typed := text
	if strings.Contains(w.After, "%") && !strings.Contains(text, "%") {
		typed += "%"
	}

	n, ok := locale.ReadNumeral([]byte(typed), mark)
	switch {
	case !ok || n.Cut:
		return nil, userErrorf(c.example(), "%.60q is not a number in the format of %s", text, c.Name)
	case w.Group != other && strings.Count(text, other) == 1 && strings.IndexByte(text, mark) < 0 && n.Group == rune(other[0]):
		return nil, userErrorf(c.example(), "%.60q can be read in two ways in %s", text, c.Name)
	case n.Unit != "" && w.Before+w.After != "" && !strings.Contains(w.Before+w.After, n.Unit):
		return nil, userErrorf(c.example(), "%.60q has another currency than %s", text, c.Name)
	}

	enc, err := value.ParsePlain(nil, value.TypeAny, n.AppendPlain(nil))
	if err != nil || !value.IsNumber(enc) {
		return nil, userErrorf(c.example(), "%.60q is too large for %s", text, c.Name)
	}
	if fitted, fits := normalize.Fit(enc, c.stated.Type, int(c.stated.Digits)); fits {
		return fitted, nil
	}
	if !c.stated.Found || c.Key { // else the commit makes the column one of decimals
		return nil, userErrorf(c.example(), "%s holds whole numbers, and %.60q is none", c.Name, text)
	}
	return enc, nil
}

// isoDate returns a date in ISO 8601, and the text itself if neither it nor the column says where the day
// stands.
func (c *Column) isoDate(text []byte) []byte {
	var seen locale.Dates
	if _, _, isISO := value.ParseDate(text); isISO {
		return text
	}

	order, known := c.written.Date.Order(), true
	if seen.Observe(0, text) && order == locale.NoOrder {
		order, known = seen.Order()
	}
	reading := locale.DateParser{Type: c.stated.Type, Order: order, Layout: c.written.Date}
	if iso, ok := reading.AppendISO(nil, text); ok && known {
		return iso
	}
	return text
}

// example is a hint with a value that the column would take.
func (c *Column) example() string {
	plain, known := map[value.Type]string{
		value.TypeInteger: "1234", value.TypeDecimal: "1234.56", value.TypeBool: "true", value.TypeList: `["a","b"]`,
		value.TypeDate: "2026-12-31", value.TypeTime: "23:59:00", value.TypeTimestamp: "2026-12-31T23:59:00",
		value.TypeTimestampZ: "2026-12-31T23:59:00Z",
	}[c.stated.Type]
	enc, err := value.ParsePlain(nil, c.stated.Type, []byte(plain))
	if !known || err != nil {
		return "aergo put takes values of every type"
	}
	return "write it like " + c.text(enc)
}
