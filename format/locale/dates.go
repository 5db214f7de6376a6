package locale

import (
	"cmp"
	"slices"
	"strings"

	"aergo/table/value"
)

// Cell is the text of a cell, with its line number.
type Cell struct {
	Line int
	Text string
}

// Tally counts cells of some kind, and keeps the first.
type Tally struct {
	N     int
	First Cell
}

// Add counts a cell. It does not retain the slice.
func (t *Tally) Add(line int, cell []byte) {
	t.N++
	if t.N == 1 {
		t.First = Cell{line, string(cell)}
	}
}

// Dates collects evidence from a column's cells on how the column writes dates and times. The zero value is
// ready to use.
type Dates struct {
	// Only[o] counts the cells that are valid dates only if day and month are read in the order o.
	// Only[NoOrder] counts the cells that are different dates in the two orders, such as 01/02/2024.
	Only [3]Tally
	// First is the first observed cell that holds a date.
	First Cell

	// Latest is the cell with the latest two-digit year, and LatestYear is that year with its century.
	Latest     Cell
	LatestYear int

	types         [4]int // number of cells of each type, counted from value.TypeDate
	canonical     int    // number of cells known to be in canonical form
	timed         bool   // some timestamp is not at midnight
	undotted      bool   // some ambiguous cell does not separate day and month with a point
	numberLayouts map[Layout]int
	forms         []layoutCount
	padded, bare  partSet
}

// layoutCount is a layout with %1 and %2 for day and month, and how many cells have it.
type layoutCount struct {
	text  string
	order Order
	n     int
}

// sampleDates is the number of cells from which a column's layout is inferred.
const sampleDates = 200

// Observe records a cell, and reports whether it is a date, a time or both. It does not retain the slice.
func (d *Dates) Observe(line int, cell []byte) bool {
	var s dateScanner
	if d.Len() < sampleDates {
		s.form = []byte{}
	}
	if !s.scan(cell) {
		return false
	}
	_, _, dayFirst := s.dayAndMonth(DayFirst)
	_, _, monthFirst := s.dayAndMonth(MonthFirst)
	switch {
	case !dayFirst && !monthFirst:
		return false
	case !monthFirst:
		d.Only[DayFirst].Add(line, cell)
	case !dayFirst:
		d.Only[MonthFirst].Add(line, cell)
	case s.order == NoOrder && s.pair[0] != s.pair[1]:
		d.Only[NoOrder].Add(line, cell)
		d.undotted = d.undotted || !s.dotted
	}

	if d.First.Text == "" {
		d.First = Cell{line, string(cell)}
	}
	if s.shortYear && s.year > d.LatestYear {
		d.Latest, d.LatestYear = Cell{line, string(cell)}, s.year
	}
	d.types[s.typ-value.TypeDate]++
	if s.bare == 0 && isCanonical(cell) {
		d.canonical++
	}
	d.timed = d.timed || s.typ == value.TypeTimestamp && s.clock != 0
	if s.form != nil {
		at := slices.IndexFunc(d.forms, func(f layoutCount) bool { return f.text == string(s.form) })
		if at < 0 {
			at, d.forms = len(d.forms), append(d.forms, layoutCount{text: string(s.form), order: s.order})
		}
		d.forms[at].n++
	}
	d.padded, d.bare = d.padded|s.padded, d.bare|s.bare
	return true
}

// isCanonical reports whether c is written like 2024-01-13, 2024-01-13T08:30:00 or 2024-01-13T08:30:00Z. c
// must already be known to be a date with two digits for each part.
func isCanonical(c []byte) bool {
	const day, stamp = len("2024-01-13"), len("2024-01-13T08:30:00")
	if len(c) < day || c[4] != '-' {
		return false
	}
	return len(c) == day || (len(c) == stamp || len(c) == stamp+1 && c[stamp] == 'Z') && c[day] == 'T' && c[stamp-3] == ':'
}

// AllCanonical reports whether all observed dates are known to be canonical texts of type t.
func (d *Dates) AllCanonical(t value.Type) bool {
	return t.IsDate() && d.canonical == d.Len() && d.types[t-value.TypeDate] == d.Len()
}

// ObserveNumber is like Observe for a cell that may be a date in the layout Days or Compact. Use it only for
// a column that is known to hold dates.
func (d *Dates) ObserveNumber(line int, cell []byte) bool {
	_, layout := parseDayNumber(cell)
	if layout == "" {
		return false
	}
	if d.numberLayouts == nil {
		d.numberLayouts = map[Layout]int{}
	}
	d.numberLayouts[layout]++
	if d.First.Text == "" {
		d.First = Cell{line, string(cell)}
	}
	return true
}

// Parser returns a parser for the column's cells as dates of type t in the given order. Without an order,
// it takes that of its layout, so that it reads every date that the layout writes.
func (d *Dates) Parser(t value.Type, order Order) DateParser {
	layout := d.Layout(order)
	return DateParser{Type: t, Order: cmp.Or(order, layout.Order()), Layout: layout}
}

// Len returns the number of cells that Observe has accepted as dates or times.
func (d *Dates) Len() int { return d.types[0] + d.types[1] + d.types[2] + d.types[3] }

// Type returns the type that most of the dates fit, and how many fit it. It returns text and 0 if there are
// no dates.
func (d *Dates) Type() (value.Type, int) {
	days, times, stamps, zoned := d.types[0], d.types[1], d.types[2], d.types[3]
	switch most := max(days+stamps, times, zoned); {
	case most == 0:
		return value.TypeText, 0
	case most == days:
		return value.TypeDate, most
	case most == days+stamps:
		return value.TypeTimestamp, most
	case most == zoned:
		return value.TypeTimestampZ, most
	}
	return value.TypeTime, times
}

// HasTimes reports whether any observed cell is a timestamp without a zone at a time other than midnight. A
// column of dates cannot hold such a cell.
func (d *Dates) HasTimes() bool { return d.timed }

// Order returns the order on which all cells agree. It returns false if the cells contradict each other, or
// if every cell that depends on the order is ambiguous. If day and month are separated by points, the day
// comes first unless a cell shows otherwise, since no country writes the month first that way.
func (d *Dates) Order() (Order, bool) {
	switch day, month := d.Only[DayFirst].N > 0, d.Only[MonthFirst].N > 0; {
	case day && month:
		return NoOrder, false
	case month:
		return MonthFirst, true
	case day, d.Only[NoOrder].N > 0 && !d.undotted:
		return DayFirst, true
	}
	return NoOrder, d.Only[NoOrder].N == 0
}

// Layout returns the most common date format among the observed cells, assuming the given order of day and
// month. It returns "" if that format is aergo's standard one, ISO 8601.
func (d *Dates) Layout(order Order) Layout {
	for _, layout := range []Layout{Days, Compact} {
		if d.numberLayouts[layout] > d.Len() {
			return layout
		}
	}
	if len(d.forms) == 0 {
		return ""
	}
	f := slices.MaxFunc(d.forms, func(a, b layoutCount) int { return a.n - b.n })
	if f.order != NoOrder {
		order = f.order
	}
	pair := []string{"d", "m"}
	if order == MonthFirst {
		slices.Reverse(pair)
	}
	// If the day or the month has been seen with a single digit, assume the same of the other.
	pad := func(part, like partSet) string {
		if d.bare&part != 0 && d.padded&part == 0 || d.padded&like == 0 && d.bare&like != 0 {
			return "%-"
		}
		return "%"
	}
	both := firstPart | secondPart
	text := strings.NewReplacer("%1f", "%1f", "%2f", "%2f", "%1", pad(firstPart, both)+pair[0], "%2", pad(secondPart, both)+pair[1],
		"%H", pad(hourPart, hourPart)+"H").Replace(f.text)
	if slices.Contains([]string{"%Y-%m-%d", "%H:%M:%S", "%Y-%m-%dT%H:%M:%S", "%Y-%m-%dT%H:%M:%S%Ez"}, text) {
		return ""
	}
	if order == NoOrder && f.order == NoOrder && d.types[1] == 0 && !strings.Contains(f.text, "%1.") {
		return "" // 01/01/2024 does not show the order for other dates
	}
	return Layout(text)
}
