package locale

import (
	"bytes"
	"maps"
	"slices"
	"strings"

	"aergo/table/value"
)

// Numbers collects evidence from a column's cells on how the column writes numbers. The zero value is ready
// to use.
type Numbers struct {
	// Whole is set if the column accepts only whole numbers, so that the comma in 1,234 must separate
	// thousands.
	Whole bool
	// Exact is set if a number that [value.IsDecimal] accepts, such as -1.234, is taken literally, as in JSON
	// and workbooks.
	Exact bool

	N int // cells that are numbers under at least one decimal mark
	// Only[Point] and Only[Comma] count the cells that are numbers only if read with that decimal mark.
	// Only[Plain] counts the cells that are different numbers under the two marks, such as 1,234.
	Only    [3]Tally
	Unusual Tally // not in plain form
	Rounded Tally // see Numeral
	Cut     Tally
	Signed  int // numbers with a plus, a trailing minus, or a percent sign

	scales             [3]scaleStats // indexed by Point and Comma
	units              map[string]Tally
	group              rune
	grouped, ungrouped int // numbers of four or more digits, with and without separators
	percent            Tally
	minus              Tally // negative numbers in brackets or with a trailing minus
	dash               Tally
	brackets, plus     int
	positive, negative int
}

// scaleStats summarizes the counts of decimals in a set of numbers.
type scaleStats struct {
	n, least, most int
	fraction       bool // some number is not whole
}

func (s *scaleStats) add(scale int, fraction bool) {
	s.n++
	if s.n == 1 || scale < s.least {
		s.least = scale
	}
	s.most, s.fraction = max(s.most, scale), s.fraction || fraction
}

// Observe records a cell, and reports whether it is a number. It does not retain the slice.
func (c *Numbers) Observe(line int, cell []byte) bool {
	isPlain := value.IsDecimal(cell)
	if isPlain && c.observePlain(line, cell) {
		return true
	}
	typed := cell
	if bytes.IndexByte(cell, 0xef) >= 0 {
		cell = []byte(halfWidth(string(cell)))
	}
	point, isPoint := c.read(cell, Point)
	comma, isComma := point, isPoint
	marked := bytes.ContainsAny(cell, ".,")
	if marked {
		comma, isComma = c.read(cell, Comma)
	}
	switch {
	case !isPoint && !isComma:
		return false
	case !isComma:
		c.Only[Point].Add(line, cell)
		comma = point
	case !isPoint:
		c.Only[Comma].Add(line, cell)
		point = comma
	case marked:
		c.Only[Plain].Add(line, cell)
	}
	c.N++
	c.scales[Point].add(point.Scale, !point.IsWhole())
	c.scales[Comma].add(comma.Scale, !comma.IsWhole())
	if !isPlain {
		c.Unusual.Add(line, typed)
	}
	if point.Group == 0 { // for an ambiguous cell, use the reading with a thousands separator
		point = comma
	}
	c.observeForm(line, cell, &point)
	return true
}

// observePlain is the fast path of Observe for a cell that value.IsDecimal accepts, such as -12.5. It returns
// false if the decimal point may be a thousands separator instead.
func (c *Numbers) observePlain(line int, cell []byte) bool {
	whole, decimals, marked := bytes.Cut(cell, []byte("."))
	fraction := len(bytes.TrimLeft(decimals, "0")) > 0
	if len(decimals) == 3 && !c.Exact || c.Whole && fraction {
		return false
	}
	c.N++
	if marked {
		c.Only[Point].Add(line, cell)
	}
	c.scales[Point].add(len(decimals), fraction)
	c.scales[Comma].add(len(decimals), fraction)
	switch {
	case cell[0] == '-':
		whole = whole[1:]
		c.negative++
	case cell[0] != '0' || fraction:
		c.positive++
	}
	if len(whole) > 3 {
		c.ungrouped++
	}
	return true
}

// read parses a cell in the given notation, and reports whether it is a number that this column can hold.
func (c *Numbers) read(cell []byte, way Notation) (Numeral, bool) {
	const usual = 60
	n, ok := ReadNumeral(cell, way.Mark())
	if ok && c.Whole && (!n.IsWhole() || n.Scale == 3) {
		return n, false
	}
	return n, ok && (max(len(n.Digits), n.Scale) < usual || value.IsDecimal(n.AppendPlain(nil)))
}

// observeForm records a number's formatting: its currency, grouping and signs.
func (c *Numbers) observeForm(line int, cell []byte, n *Numeral) {
	if n.Unit != "" && !n.Dash {
		if c.units == nil {
			c.units = map[string]Tally{}
		}
		t := c.units[n.Unit]
		t.Add(line, cell)
		c.units[n.Unit] = t
	}
	if n.Group != 0 {
		c.group, c.grouped = n.Group, c.grouped+1
	} else if len(n.Digits)-n.Scale > 3 && !n.Rounded {
		c.ungrouped++
	}
	tallyIf := func(applies bool, t *Tally) {
		if applies {
			t.Add(line, cell)
		}
	}
	tallyIf(n.Rounded, &c.Rounded)
	tallyIf(n.Cut, &c.Cut)
	tallyIf(n.Percent, &c.percent)
	tallyIf(n.Dash, &c.dash)
	tallyIf(n.Brackets || n.Behind, &c.minus)
	c.brackets += count(n.Brackets)
	c.plus += count(n.Plus)
	c.Signed += count(n.Plus || n.Behind || n.Percent)
	c.negative += count(n.Negative)
	c.positive += count(!n.Negative && len(bytes.Trim(n.Digits, "0")) > 0)
}

func count(yes bool) int {
	if yes {
		return 1
	}
	return 0
}

// Unit returns the most frequent currency among the numbers, and how many numbers have a different currency.
func (c *Numbers) Unit() (unit string, others int) {
	for _, u := range slices.Sorted(maps.Keys(c.units)) {
		others += c.units[u].N
		if c.units[u].N > c.units[unit].N {
			unit = u
		}
	}
	return unit, others - c.units[unit].N
}

// Decimals describes the numbers as read in the given notation: whether any has decimals, whether any is not
// whole, and their common count of decimals, which is 0 if the counts differ.
func (c *Numbers) Decimals(way Notation) (some, fraction bool, digits int) {
	s := c.scales[way]
	return s.most > 0 || s.fraction, s.fraction, s.most * count(s.least == s.most)
}

// MayBeTexts reports whether a column's cells parse as integers but may be texts, such as 030 123 456, (1)
// and (2), +44 and +49, or 2019-.
func (c *Numbers) MayBeTexts() bool {
	return len(c.units) == 0 && (c.group == ' ' || c.minus.N > c.brackets) || c.brackets == c.N || c.plus == c.N
}

// Style returns the style of most of the numbers, when they are read in the given notation.
func (c *Numbers) Style(way Notation) Style {
	w := Style{Plus: 2*c.plus > c.positive, Zero: c.dash.First.Text}
	if way == Comma {
		w.Decimal = ","
	}
	if c.grouped > 0 && c.grouped >= c.ungrouped && c.group != rune(way.Mark()) {
		w.Group = string(c.group)
	}
	unit, foreign := c.Unit()
	with := c.units[unit]
	if c.percent.N > with.N && foreign == 0 {
		unit, with = "%", c.percent
	}
	if with.N > 0 && (foreign > 0 || 2*with.N >= c.positive+c.negative) {
		before, after, _ := strings.Cut(with.First.Text, unit)
		if strings.ContainsAny(after, digits) {
			w.Before = unit + after[:len(after)-len(strings.TrimLeft(after, spaces))]
		} else {
			w.After = before[len(strings.TrimRight(before, spaces)):] + unit
		}
	}
	if c.minus.N > 0 && 2*c.minus.N >= c.negative {
		text := strings.Trim(c.minus.First.Text, spaces)
		minus := text[:strings.IndexAny(text, digits+".,")] + "0" + text[strings.LastIndexAny(text, digits)+1:]
		if strings.Trim(minus, "0()-"+spaces) == strings.Trim(w.Before+w.After, spaces) { // the cell has the column's unit
			w.Minus = minus
		}
	}
	return w
}

const digits = "0123456789"
