package format

import (
	"fmt"
	"slices"

	"aergo/contract/table/format/arena"
	"aergo/contract/table/format/notation"
	"aergo/contract/value"
)

// suspect is a column that may hold numbers or booleans in another than the plain form, or which
// such a cell has made a text among numbers.
type suspect struct {
	notation.Column
	at      int  // in the order of a row's cells
	isText  bool // the sheet says that cells are texts
	plainly bool // all cells are in plain form; the question is whether they were meant so
}

// findNotations finds the columns that hold numbers or booleans in the forms that spreadsheets give them.
// It looks at those that would else be text, which it leaves after a few rows if they are.
func (c *csvReader) findNotations() error {
	var suspects []*suspect
	for i, col := range c.t.columns {
		s := &suspect{at: i, isText: c.texts != nil && c.texts[i], Column: notation.Column{Fits: [4]bool{notation.Point: c.decimal != ',', notation.Comma: c.decimal != '.', notation.Words: true}}}
		switch {
		case c.odd[i] > 0:
			s.Stated = col.Type
		case c.stated[i] || col.Type != value.TypeText || c.found[col.Name] == value.TypeText:
			continue
		}
		suspects = append(suspects, s)
	}
	if err := c.examine(suspects); err != nil {
		return err
	}
	evidence := c.evidence(suspects)
	if c.scanner.comma == ';' || c.decimal == ',' || evidence[notation.Comma] {
		// Columns like 1.234 look plain, and may have been meant as thousands.
		var plain []*suspect
		for i, col := range c.t.columns {
			if c.odd[i] == 0 && col.Type == value.TypeDecimal && !slices.ContainsFunc(suspects, func(s *suspect) bool { return s.at == i }) {
				s := &suspect{at: i, plainly: true, Column: notation.Column{Fits: [4]bool{notation.Point: c.decimal != ',', notation.Comma: c.decimal != '.'}}}
				if c.stated[i] {
					s.Stated = col.Type
				}
				plain = append(plain, s)
			}
		}
		if err := c.examine(plain); err != nil {
			return err
		}
		for i, more := range c.evidence(plain) {
			evidence[i] = evidence[i] || more
		}
		suspects = append(suspects, plain...)
		slices.SortFunc(suspects, func(a, b *suspect) int { return a.at - b.at })
	}
	for _, s := range suspects {
		if err := c.settle(s, evidence); err != nil {
			return err
		}
	}
	return c.checkTotal(suspects)
}

// evidence says which marks some column can only be read with.
func (c *csvReader) evidence(suspects []*suspect) (found [4]bool) {
	for _, s := range suspects {
		if s.Others == 0 && s.Numbers > 0 && s.Fits[notation.Point] != s.Fits[notation.Comma] {
			found[notation.Point] = found[notation.Point] || s.Fits[notation.Point]
			found[notation.Comma] = found[notation.Comma] || s.Fits[notation.Comma]
		}
	}
	return found
}

// examine shows the cells of the columns to the suspects, until none is left that could be anything else than text.
func (c *csvReader) examine(suspects []*suspect) error {
	open := slices.Clone(suspects)
	for row, ref := range c.t.rows.Starts {
		if len(open) == 0 {
			return nil
		}
		c.t.rows.Passed(row)
		line, rest := arena.TakeLine(c.t.rows.At(ref))
		next := 0
		for i := 0; next < len(open); i++ {
			var cell []byte
			var null bool
			cell, null, rest = arena.TakeCell(rest)
			if open[next].at != i {
				continue
			}
			s := open[next]
			if !null && (len(cell) > 0 || i < c.t.keys) { // an empty key is one, and no number
				s.Observe(line, cell)
			}
			switch {
			case s.Others > 0 && s.Stated != value.TypeAny && !s.plainly:
				return c.t.fault(line, i, misfit(s.Stated, cell))
			case s.done():
				open = slices.Delete(open, next, next+1)
			default:
				next++
			}
		}
	}
	return nil
}

// done says whether no other cell can change what is known.
func (s *suspect) done() bool {
	return s.Codes || s.Others > s.Numbers+1 || s.plainly && !s.Fits[notation.Comma]
}

// settle decides how a column is read, and says so if that is not what its cells look like.
func (c *csvReader) settle(s *suspect, evidence [4]bool) error {
	col := &c.t.columns[s.at]
	if s.Others > 0 || s.Numbers == 0 {
		if s.Numbers >= 2*s.Others && s.Numbers > 0 && !s.Codes {
			c.note("%s is text, not a number, as line %d has %s", col.Name, s.OtherLine, short(fmt.Sprintf("%q", s.Other)))
		}
		return nil
	}
	if s.isText {
		c.note("%s is text, as its cells are, though they look like numbers", col.Name)
		return nil
	}
	way := notation.Words
	switch point, comma := s.Fits[notation.Point], s.Fits[notation.Comma]; {
	case point && comma && s.Unsure > 0 && evidence[notation.Point] == evidence[notation.Comma]:
		point, _ := notation.Point.AppendPlain(nil, s.Doubt)
		comma, _ := notation.Comma.AppendPlain(nil, s.Doubt)
		return c.t.fault(s.Unsure, s.at, because(ErrDecimal, "%q is %s or %s, by the mark before decimals", s.Doubt, point, comma))
	case point && comma && s.Unsure > 0 && evidence[notation.Comma], comma && !point:
		way = notation.Comma
	case point:
		way = notation.Point
	}
	if way == notation.Point && s.Example == nil { // all cells are in plain form
		if col.Key && s.Decimals[way] {
			c.note("%s is text, as keys with decimals are", col.Name)
		}
		return nil
	}
	if s.Stated == value.TypeAny {
		typ := value.TypeInteger
		switch {
		case way == notation.Words:
			typ = value.TypeBool
		case s.Decimals[way]:
			typ = value.TypeDecimal
		case s.Loose && s.Unit == "", !s.Bare:
			return nil
		}
		if col.Key {
			if s.Rounded > 0 {
				return c.t.fault(s.Rounded, s.at, because(ErrType, "key has been rounded, as spreadsheets do with long numbers: %s", s.Example))
			}
			if typ != value.TypeInteger {
				return nil // as are keys like 1.50 in plain form
			}
		}
		if before, ok := c.found[col.Name]; ok {
			typ = before.Join(typ)
		}
		col.Type, c.t.types[s.at] = typ, typ
	}
	c.t.setNotation(s.at, way)
	if c.dialect.Notations == nil {
		c.dialect.Notations = map[string]notation.Written{}
	}
	c.dialect.Notations[col.Name] = s.Written(way)
	if s.Example == nil {
		s.Example = s.Doubt
	}
	plain, _ := way.AppendPlain(nil, s.Example)
	doubt := ""
	if s.Rounded > 0 && len(plain) >= roundedDigits {
		doubt = "; a spreadsheet has rounded it if it had other digits there"
	}
	c.note("%s: %s is read as %s%s", col.Name, short(fmt.Sprintf("%q", s.Example)), plain, doubt)
	return nil
}

// roundedDigits is from how many digits on spreadsheets write whole numbers with an exponent.
const roundedDigits = 12

// checkTotal looks at the key of the last row, which may sum up the others.
func (c *csvReader) checkTotal(suspects []*suspect) error {
	n := c.t.Len()
	if n < 3 || c.t.keys != 1 {
		return nil
	}
	line, rest := arena.TakeLine(c.t.rows.At(c.t.rows.Starts[n-1]))
	cell, _, _ := arena.TakeCell(rest)
	if !notation.IsTotal(cell) {
		return nil
	}
	if i := slices.IndexFunc(suspects, func(s *suspect) bool { return s.at == 0 }); i >= 0 && suspects[i].Others == 1 {
		return c.t.fault(line, 0, because(ErrLayout, "%q stands below numbers, and seems to sum them up", cell))
	}
	c.note("%s %q on line %d is a row of the table; if it sums up the others, line %d is the last", c.t.columns[0].Name, cell, line, line-1)
	return nil
}
