package dialect

import (
	"slices"
	"strconv"
	"strings"

	"aergo/sql/lexer"
	"aergo/table/decimal"
)

// SQLite measures the distances of RANGE n PRECEDING only between its native numbers. aergo's exact numbers
// are texts to SQLite, so the frame of a row would contain only the rows with the same value. Therefore such
// a window is sorted by its values in millionths, as integers, and its offsets are written in millionths too.
// Floats would lose rows at the edge of a frame: 0.8-0.1 is above 0.7.

// RangePlaces is how many decimal places the values of a RANGE frame can have.
const RangePlaces = 6

// RangeFunction is the SQL function that converts an exact number to millionths, or fails.
const RangeFunction = "range_units"

// resolveRange decides whether the sort values and the offsets of a window's RANGE frame are converted to
// integers that count millionths; see [RangeFunction].
func (r *resolver) resolveRange(w *window, sc *scope) {
	w.scaled = nil
	offset := slices.IndexFunc(w.frame, func(t token) bool { return t.Kind == lexer.Number })
	if offset < 0 || w.frame[0].Word != "range" {
		return
	}

	whole := w.withBases(sc.windows)
	if len(whole.order) != 1 {
		return // SQLite will report the error
	}
	if w.base != nil { // the WINDOW clause has not been resolved yet
		r.resolveAll(whole.partition, sc)
		r.resolveTerms(whole.order, sc, nil)
	}
	switch kind := whole.order[0].value.kind; {
	case kind.isDate():
		r.refuse(w.frame[offset], "order by julianday(day) to count days, or by unixepoch(day) to count seconds",
			"RANGE with an offset needs numbers in ORDER BY, not dates")
	case !kind.isExact() && !whole.order[0].value.odd:
		return
	}

	whole.frame = slices.Clone(w.frame)
	for i, t := range w.frame {
		if t.Kind != lexer.Number {
			continue
		}
		n, isNumber := decimal.ParseLenient([]byte(strings.ReplaceAll(t.Text, "_", "")))
		units, fits := RangeUnits(n)
		if !isNumber || !fits {
			r.refuse(t, "round the offset, or use ROWS", "the offset of RANGE can have at most 12 digits and %d decimal places", RangePlaces)
		}
		whole.frame[i].Text = strconv.FormatInt(units, 10)
	}
	w.scaled = whole
}

// RangeUnits returns n multiplied by one million. It returns false if the result is not an integer, or is so
// large that adding the offset of a window frame's RANGE bound could overflow.
func RangeUnits(n decimal.Number) (int64, bool) {
	const most = 1e18
	units, ok := n.Mul(decimal.Int(1e6)).Int64()
	return units, ok && -most < units && units < most
}

// withBases returns a window with the PARTITION BY and ORDER BY of the named windows that it extends.
func (w *window) withBases(named []*window) *window {
	out := &window{partition: w.partition, order: w.order}
	for w.base != nil {
		at := slices.IndexFunc(named, func(other *window) bool { return strings.EqualFold(other.name.Unquoted(), w.base.Unquoted()) })
		if at < 0 {
			return &window{} // unknown base; SQLite will report the error
		}
		w, named = named[at], named[:at]
		out.partition, out.order = slices.Concat(w.partition, out.partition), slices.Concat(w.order, out.order)
	}
	return out
}
