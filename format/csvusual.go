package format

import (
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"aergo/format/locale"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// This file is the fast path of csvLineEncoder, for exports of millions of rows.

// byteClass is a bit set of the properties of a byte, or their union over a text.
type byteClass uint8

const (
	specialByte  byteClass = 1 << iota // a cell with such a byte needs quotes
	nonASCIIByte                       // a text with such a byte needs UTF-8 validation
)

func (c *csvLineEncoder) classOf(text []byte) (class byteClass) {
	classes := c.classes
	for ; len(text) >= 4; text = text[4:] {
		class |= classes[text[0]] | classes[text[1]] | classes[text[2]] | classes[text[3]]
	}
	for _, b := range text {
		class |= classes[b]
	}
	return class
}

// initFastPath builds the table of byte classes, and decides whether the CSV dialect allows the fast path.
// That requires that every cell is written unformatted (see [value.AppendPlain]), that numbers never need
// quotes, and that no line is blank.
func (c *csvLineEncoder) initFastPath() {
	c.classes = &[256]byteClass{'"': specialByte, '\r': specialByte, '\n': specialByte}
	for b := utf8.RuneSelf; b < len(c.classes); b++ {
		c.classes[b] = nonASCIIByte
	}
	c.classes[c.comma] |= specialByte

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
		head, _ := object.ItemSize(enc)
		return c.appendFastText(dst, enc[head:])
	case value.KindInteger, value.KindDecimal, value.KindBool:
		return value.AppendPlain(dst, enc), true
	case value.KindNull:
		return dst, true
	}
	return dst, false
}

func (c *csvLineEncoder) appendFastText(dst, text []byte) ([]byte, bool) {
	class := c.classOf(text)
	switch {
	case len(text) > 0 && (text[0] == '#' || text[0] == byteOrderMark[0]), class&nonASCIIByte != 0 && !utf8.Valid(text):
		return dst, false
	case class&specialByte != 0:
		return appendQuoted(dst, text), true
	}
	return append(dst, text...), true
}
