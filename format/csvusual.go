package format

import (
	"bytes"
	"slices"
	"strconv"
	"strings"

	"aergo/format/locale"
	"aergo/repo/state/key"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// This file is the fast path of csvLineEncoder, for exports of millions of rows.

// hasSpecial reports whether a cell has a byte for which it needs quotes.
func (c *csvLineEncoder) hasSpecial(text []byte) bool {
	if len(text) >= 64 { // four vectorized searches are then quicker than one loop
		return bytes.IndexByte(text, c.comma) >= 0 || bytes.IndexByte(text, '"') >= 0 ||
			bytes.IndexByte(text, '\n') >= 0 || bytes.IndexByte(text, '\r') >= 0
	}
	special, found := c.special, byte(0)
	for ; len(text) >= 4; text = text[4:] {
		found |= special[text[0]] | special[text[1]] | special[text[2]] | special[text[3]]
	}
	for _, b := range text {
		found |= special[b]
	}
	return found != 0
}

// initFastPath builds the table of special bytes, and decides whether the CSV dialect allows the fast path.
// That requires that every cell is written unformatted (see [value.AppendPlain]), that numbers never need
// quotes, and that no line is blank.
func (c *csvLineEncoder) initFastPath() {
	c.special = &[256]byte{'"': 1, '\r': 1, '\n': 1}
	c.special[c.comma] = 1

	d := &c.dialect
	hasNotation := slices.ContainsFunc(c.notations, func(n *locale.Style) bool { return n != nil })
	hasKeyFirst := !slices.ContainsFunc(c.columns[c.keys:], func(col Column) bool { return col.Key })
	c.useFastPath = c.null == nil && !d.Guarded && !d.SpaceAfter && d.Quotes == QuoteNeeded && !hasNotation && hasKeyFirst &&
		strings.IndexByte(",;\t|", c.comma) >= 0 && len(c.order) > 1 && !slices.Contains(c.order, -1)
}

// appendFastLine is the fast path of appendLine. It returns false unless the dialect allows the fast path and
// the row fits the columns and holds only texts, numbers, bools and nulls.
func (c *csvLineEncoder) appendFastLine(dst, tuple, row []byte) (_ []byte, ok bool) {
	if !c.useFastPath || !c.loadValues(tuple, row) {
		return nil, false
	}
	for place, at := range c.order {
		if place > 0 {
			dst = append(dst, c.comma)
		}
		enc := c.values[at]
		switch {
		case at < c.keys:
			dst, ok = c.appendFastKey(dst, &c.key[at])
		case enc == nil:
			continue
		default:
			dst, ok = c.appendFastValue(dst, enc)
		}
		if !ok {
			return nil, false
		}
	}
	return dst, true
}

// loadValues sets c.key and c.values, and reports whether every key component and field has a column.
func (c *csvLineEncoder) loadValues(tuple, row []byte) bool {
	var err error
	if c.key, err = key.AppendDecoded(c.key[:0], tuple); err != nil || len(c.key) != c.keys {
		return false
	}
	field := rowcodec.CursorOf(row)
	more := field.Next()
	for _, i := range c.byName {
		c.values[i] = nil
		if more && string(field.Name) == c.columns[i].Name {
			c.values[i] = field.Value
			more = field.Next()
		}
	}
	return !more
}

func (c *csvLineEncoder) appendFastKey(dst []byte, part *key.Component) ([]byte, bool) {
	if n, ok := part.Int(); ok {
		return strconv.AppendInt(dst, n, 10), true
	}
	text, _ := part.Text()
	if text == "" {
		return dst, false
	}
	c.text = append(c.text[:0], text...)
	return c.appendFastText(dst, c.text)
}

func (c *csvLineEncoder) appendFastValue(dst, enc []byte) ([]byte, bool) {
	switch value.KindOf(enc) {
	case value.KindText:
		return c.appendFastText(dst, rowcodec.TextOf(enc))
	case value.KindInteger, value.KindDecimal, value.KindBool:
		return value.AppendPlain(dst, enc), true
	case value.KindNull:
		return dst, true
	}
	return dst, false
}

func (c *csvLineEncoder) appendFastText(dst, text []byte) ([]byte, bool) {
	switch {
	case len(text) > 0 && (text[0] == '#' || text[0] == byteOrderMark[0]):
		return dst, false
	case c.hasSpecial(text):
		return appendQuoted(dst, text), true
	}
	return append(dst, text...), true
}
