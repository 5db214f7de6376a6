package workbook

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"aergo/table/value"
)

// digits is the number of significant digits that spreadsheets keep.
const digits = 15

// Number returns a stored number in plain decimal notation, as spreadsheets display it. They calculate with
// 15 digits but write more to the file, so the extra digits are rounded off.
func Number(raw string) (string, error) {
	raw = strings.TrimSpace(raw)
	n, err := strconv.ParseFloat(raw, 64)
	if err != nil || math.IsNaN(n) || math.IsInf(n, 0) {
		return "", fmt.Errorf("%q is not a number", raw)
	}
	if n == math.Trunc(n) && !strings.ContainsAny(raw, ".eE") {
		return raw, nil
	}
	if len(raw) > digits {
		if n, err = strconv.ParseFloat(strconv.FormatFloat(n, 'g', digits, 64), 64); err != nil {
			return raw, nil //nolint:nilerr // it is as long as it is
		}
	}
	if n == 0 {
		return "0", nil
	}
	return strconv.FormatFloat(n, 'f', -1, 64), nil
}

// IsExact reports whether a spreadsheet would keep all significant digits of a number. plain is the number's
// unformatted decimal text.
func IsExact(plain string) bool {
	return len(strings.Trim(strings.Replace(plain, ".", "", 1), "-0")) <= digits
}

// AsNumber returns enc in plain decimal notation if it is to be written to a cell as a number, and ""
// otherwise. All numbers are, except for integers of more than 15 digits, which are codes that a spreadsheet
// would round, and numbers outside the range of spreadsheets.
func AsNumber(enc []byte) string {
	if kind := value.KindOf(enc); kind != value.KindInteger && kind != value.KindDecimal {
		return ""
	}
	plain := string(value.AppendPlain(nil, enc))
	if len(plain) <= digits {
		return plain
	}
	n, err := strconv.ParseFloat(plain, 64)
	if err != nil || n == 0 && strings.Trim(plain, "-0.") != "" || !strings.Contains(plain, ".") && !IsExact(plain) {
		return ""
	}
	return plain
}

// IsNothing reports whether a value leaves its cell empty.
func IsNothing(enc []byte) bool {
	kind := value.KindOf(enc)
	return kind == value.KindInvalid || kind == value.KindAbsent || kind == value.KindNull
}

// Holds reports whether the value of c equals the encoded value enc, to the precision that a spreadsheet can
// store.
func (c *Cell) Holds(enc []byte) bool {
	plain := string(value.AppendPlain(nil, enc))
	switch number := AsNumber(enc); {
	case IsNothing(enc) || plain == "":
		return c.Text == "" || c.IsError
	case number != "":
		want, err := Number(number)
		has, other := Number(c.Text)
		return err == nil && other == nil && !c.IsText && has == want
	case c.IsMoment && c.Text != plain:
		has, a, ok := value.ParseDate([]byte(c.Text))
		want, b, isDate := value.ParseDate([]byte(plain))
		return ok && isDate && has.Equal(want) && a.Join(b).IsDate()
	}
	return c.Text == plain
}
