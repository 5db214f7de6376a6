package pgquery

import (
	"cmp"
	"slices"

	"aergo/sql/pgtype"
	"aergo/table/decimal"
)

// Columns such as before and after of aergo_diff have values of any type, which clients see as texts. They
// are loose (see additions.go), and more: two numbers compare by value even if only one of them is such a
// text, as in after > '9'. An expression that only passes on such a value, as COALESCE does, is one too.
// A cast to text ends that.

// inheritAny marks x as a value of any type if one of the expressions whose values it takes is.
func inheritAny(x *expr, from ...*expr) *expr {
	if x.typ == pgtype.Text && slices.ContainsFunc(from, func(e *expr) bool { return e.isAny }) {
		x.isAny, x.isLoose = true, true
	}
	return x
}

// isAnyOrder reports whether an operator orders two texts of which one is a value of any type.
func isAnyOrder(operator string, left, right *expr) bool {
	isTextual := func(x *expr) bool { return isText(x.typ) || x.typ == pgtype.Unknown }
	return operator != "=" && mirrored(operator) != "" && (left.isAny || right.isAny) && isTextual(left) && isTextual(right)
}

// compareAny compares two texts by value if both are numbers, and otherwise by their bytes.
func compareAny(a, b value) int {
	x, isNumber := decimal.Parse([]byte(a.(string)))
	y, isAlsoNumber := decimal.Parse([]byte(b.(string)))
	if isNumber && isAlsoNumber {
		return x.Cmp(y)
	}
	return cmp.Compare(a.(string), b.(string))
}
