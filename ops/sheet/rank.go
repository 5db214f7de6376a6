package sheet

import (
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
		return (&columnar.Field{Type: value.TypeDecimal}).AppendKey(append(dst, rankOrdered), enc), false
	case isEmpty(enc):
		return append(dst, rankEmpty), false
	case t.IsDate() && t.Fits(enc):
		return (&columnar.Field{Type: t}).AppendKey(append(dst, rankOrdered), enc), false
	}
	return append(dst, rankText), true
}
