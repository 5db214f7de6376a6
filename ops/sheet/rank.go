package sheet

import (
	"strconv"

	"aergo/ops/columnar"
	"aergo/ops/fulltext"
	"aergo/table/value"
)

// A rank is a byte string that sorts a value as people expect: numbers by amount, dates by time, and texts
// ignoring case. The constants below are the possible first bytes of a rank.
const (
	rankOrdered = iota // numbers and dates
	rankText
	rankEmpty
)

// The values of the second byte in the sort key (rank) of a number or a date.
const (
	rankNegative = iota
	rankZero
	rankPositive
	rankDate
)

// appendRank appends a value's sort key (its rank).
func (rf *rowFilter) appendRank(dst []byte, c *Column, enc []byte) []byte {
	dst, isText := appendRankStart(dst, c.declared.Type, enc)
	if !isText {
		return dst
	}
	rf.text = c.formats.Format(nil).AppendText(rf.text[:0], enc)
	return fulltext.AppendFolded(dst, rf.text)
}

// appendRankStart appends the sort key (rank) of a value in a column of type t. If the value sorts as a text,
// it appends only the first byte, and the caller has to append the case-folded text.
func appendRankStart(dst []byte, t value.Type, enc []byte) (_ []byte, isText bool) {
	switch {
	case t != value.TypeText && value.IsNumber(enc):
		return appendNumberRank(dst, enc), false
	case isEmpty(enc):
		return append(dst, rankEmpty), false
	case t.IsDate() && t.Fits(enc):
		var buf [columnar.MaxDateBytes]byte
		text, _ := value.AsText(enc)
		return append(append(dst, rankOrdered, rankDate), columnar.SortableDate(buf[:0], text)...), false
	}
	return append(dst, rankText), true
}

// appendNumberRank appends the sign of a number, the decimal position of its first digit, and its digits
// without trailing zeros, two in a byte. So 12.5 and 12.50 both have the position 2 and the pairs 12, 50. For
// a negative number these bytes are inverted, and a final byte sorts -12 after -12.5.
func appendNumberRank(dst, enc []byte) []byte {
	var buf [20]byte
	coefficient, scale, isSmall := value.AsSmall(enc)
	digits := strconv.AppendInt(buf[:0], coefficient, 10)
	if !isSmall {
		n, _ := value.AsNumber(enc)
		digits, scale = []byte(n.Coefficient.String()), n.Scale
	}

	sign, invert := byte(rankPositive), byte(0)
	switch digits[0] {
	case '0':
		return append(dst, rankOrdered, rankZero)
	case '-':
		sign, invert, digits = rankNegative, 0xff, digits[1:]
	}
	place := value.MaxScale + len(digits) - scale // fits a byte, since a number has at most 155 digits
	dst = append(dst, rankOrdered, sign, byte(place)^invert)

	for digits[len(digits)-1] == '0' {
		digits = digits[:len(digits)-1]
	}
	for i := 0; i < len(digits); i += 2 {
		pair := 1 + 10*(digits[i]-'0')
		if i+1 < len(digits) {
			pair += digits[i+1] - '0'
		}
		dst = append(dst, pair^invert)
	}
	if sign == rankNegative {
		dst = append(dst, 0xff)
	}
	return dst
}
