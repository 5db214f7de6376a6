package recalc

import (
	"math"
	"strconv"
	"strings"
	"time"

	"aergo/format"
	"aergo/format/formula/eval"
	"aergo/format/numfmt"
	"aergo/format/workbook"
	"aergo/table/value"
)

// valueOf returns the value of a cell as a formula sees it.
func valueOf(c *workbook.Cell) eval.Value {
	switch {
	case c.IsError:
		return eval.Value{Kind: eval.Error, Text: c.Text}
	case c.IsEmpty || c.Text == "": // a table does not tell the two apart
		return eval.Value{}
	case c.IsMoment:
		if days, ok := daysOf(c.Text); ok {
			return eval.Value{Kind: eval.Number, Number: days}
		}
	case c.IsText:
	case c.Text == "true":
		return eval.Value{Kind: eval.Truth, Number: 1}
	case c.Text == "false":
		return eval.Value{Kind: eval.Truth}
	default:
		if n, err := strconv.ParseFloat(c.Text, 64); err == nil {
			return eval.Value{Kind: eval.Number, Number: n}
		}
	}
	return eval.Value{Kind: eval.Text, Text: c.Text}
}

// firstYear is the first year in which all spreadsheets have the same dates.
const firstYear = 1905

// cellOf returns the cell that a workbook has for a value of the column, in a row with the given trait. It is
// a guess if that depends on the cell's format or its neighbors: the text 1010 may be stored as a number.
func (c *column) cellOf(enc []byte, trait workbook.Trait) (out format.SheetCell, isMoment, isGuess bool) {
	out.Text = string(value.AppendPlain(nil, enc))
	layout, hasTextDates := c.table.gap.TextDates[c.number]
	switch {
	case workbook.IsNothing(enc) || out.Text == "":
		out.Text, out.IsError = trait.Error, trait.Error != ""
	case trait.Text:
		out.IsText = true
	case value.KindOf(enc) == value.KindBool: // its text tells
	case workbook.AsNumber(enc) != "":
		isGuess = !workbook.IsExact(out.Text)
		out.Text, _ = workbook.Number(out.Text) // AsNumber has checked it
	case hasTextDates:
		out.Text, out.IsText, isGuess = string(layout.Append(nil, []byte(out.Text))), true, true
	case c.Type.IsDate():
		m, ok := workbook.AsMoment(enc)
		isGuess = !ok || m.At.Nanosecond() != 0 || m.Type != value.TypeTime && m.At.Year() < firstYear
		out.Text, isMoment = strings.Replace(out.Text, "T", " ", 1), true
	default:
		out.IsText, isGuess = true, trait.Bool
		if first := out.Text[0]; first == '-' || first >= '0' && first <= '9' {
			_, isDays := daysOf(out.Text)
			isGuess = isDays || workbook.IsPlainNumber(out.Text)
		}
	}
	return out, isMoment, isGuess
}

// daysOf returns the number by which a spreadsheet stores a date, a time or a duration.
func daysOf(text string) (float64, bool) {
	if length, ok := numfmt.ParseDuration(text); ok {
		return length.Hours() / 24, true
	}
	at, _, ok := value.ParseDate([]byte(text))
	return eval.Days(at), ok
}

// resultType returns the type of a cell's result in a column of type t. A column of mixed values may have
// dates and durations, which only an earlier result tells from numbers.
func resultType(t value.Type, earlier string) value.Type {
	if _, found, isDate := value.ParseDate([]byte(earlier)); isDate && !t.IsDate() {
		return found
	}
	if _, ok := numfmt.ParseDuration(earlier); ok {
		return value.TypeTime
	}
	return t
}

// maxDurationDays is about the most that a time.Duration holds.
const maxDurationDays = 100_000

// encodeResult returns a result as a value of a column of type t.
func encodeResult(v eval.Value, t value.Type) []byte {
	text := v.String()
	switch {
	case text == "":
		return value.AppendNull(nil)
	case v.Kind == eval.Truth:
		return value.AppendBool(nil, v.Number != 0)
	case v.Kind != eval.Number:
		return value.AppendText(nil, text)
	}

	switch at, ok := eval.Time(v.Number); {
	case t == value.TypeTime && v.Number >= 0 && v.Number < maxDurationDays:
		return value.AppendText(nil, numfmt.FormatDuration(time.Duration(v.Number*float64(24*time.Hour)).Round(time.Second)))
	case !ok || !t.IsDate() || t == value.TypeTime || v.Number < 1: // it stays a number
	case t == value.TypeDate && v.Number == math.Trunc(v.Number):
		return value.AppendText(nil, at.Format(time.DateOnly))
	default:
		return value.AppendText(nil, at.Format("2006-01-02T15:04:05"))
	}
	enc, err := value.ParsePlain(nil, value.TypeAny, []byte(text))
	if err != nil {
		return value.AppendText(nil, text)
	}
	return enc
}

// isSameResult reports whether the evaluator has reproduced the result that a spreadsheet has saved. A column
// of mixed values stores numbers and dates as texts.
func isSameResult(v eval.Value, saved *cell) bool {
	if v.Kind != eval.Number {
		return strings.EqualFold(strings.TrimSpace(v.String()), strings.TrimSpace(saved.Text))
	}
	const second = 1.0 / (24 * 60 * 60)
	if days, ok := daysOf(saved.Text); ok {
		return math.Abs(v.Number-days) <= second
	}
	const precision = 1e-9
	n, err := strconv.ParseFloat(saved.Text, 64)
	return err == nil && math.Abs(v.Number-n) <= precision*max(1, math.Abs(n))
}
