package locale

import (
	"slices"
	"strings"

	"aergo/table/value"
)

// Cell is a cell of a column, and the line that it stands on.
type Cell struct {
	Line int
	Text string
}

// Tally counts cells of some kind, and keeps the first.
type Tally struct {
	N     int
	First Cell
}

// Add counts a cell. It keeps no reference to it.
func (t *Tally) Add(line int, cell []byte) {
	if t.N++; t.N == 1 {
		t.First = Cell{line, string(cell)}
	}
}

// Dates is what the cells of a column tell of how it writes dates and times. The zero value has seen none.
type Dates struct {
	// Only are the cells that are dates in one order alone, by that order. Only[NoOrder] are those that are
	// two different dates, such as 01/02/2024.
	Only [3]Tally
	// First is the first date.
	First Cell

	// Latest is the cell with the latest year among those without a century, and LatestYear that year.
	Latest     Cell
	LatestYear int

	types        [4]int // cells, by their type from value.TypeDate on
	canonical    int    // cells that surely are in the canonical form
	timed        bool   // a timestamp is not at midnight
	undotted     bool   // one of Only[NoOrder] has no points between day and month
	counted      map[Layout]int
	forms        []layoutCount
	padded, bare partSet
}

// layoutCount is a layout with %1 and %2 for day and month, and how many cells have it.
type layoutCount struct {
	text  string
	order Order
	n     int
}

// someDates is how many cells show the layout of their column.
const someDates = 200

// Observe takes a cell into account, and reports whether it is a date, a time or both. It keeps no reference
// to it.
func (d *Dates) Observe(line int, cell []byte) bool {
	var s dateScanner
	if d.Len() < someDates {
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

// isCanonical reports whether a cell that is a date, with two digits for each part, is in a canonical form
// without fractions.
func isCanonical(c []byte) bool {
	const day, stamp = len("2024-01-13"), len("2024-01-13T08:30:00")
	if len(c) < day || c[4] != '-' {
		return false
	}
	return len(c) == day || (len(c) == stamp || len(c) == stamp+1 && c[stamp] == 'Z') && c[day] == 'T' && c[stamp-3] == ':'
}

// AllCanonical reports whether all dates surely are canonical texts of a type as they stand.
func (d *Dates) AllCanonical(t value.Type) bool {
	return t.IsDate() && d.canonical == d.Len() && d.types[t-value.TypeDate] == d.Len()
}

// ObserveNumber is Observe for a cell that may be a date in the layout Days or Compact. Only a column that
// is known to hold dates should be asked.
func (d *Dates) ObserveNumber(line int, cell []byte) bool {
	_, layout := parseDayNumber(cell)
	if layout == "" {
		return false
	}
	if d.counted == nil {
		d.counted = map[Layout]int{}
	}
	if d.counted[layout]++; d.First.Text == "" {
		d.First = Cell{line, string(cell)}
	}
	return true
}

// Parser returns how the cells are read as dates of a type, in an order.
func (d *Dates) Parser(t value.Type, order Order) DateParser {
	return DateParser{Type: t, Order: order, Layout: d.Layout(order)}
}

// Len returns how many cells Observe has taken for dates or times.
func (d *Dates) Len() int { return d.types[0] + d.types[1] + d.types[2] + d.types[3] }

// Type returns the type that most of them fit, and how many do; text and 0 if there are none.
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

// HasTimes reports whether a timestamp without a zone is not at midnight, so that a column of dates cannot
// hold it.
func (d *Dates) HasTimes() bool { return d.timed }

// Order returns the order on which all cells agree. It returns false if they contradict each other, or if all
// that depend on it can be read in both. Where points stand between them, the day comes first unless a cell
// shows the contrary: no country writes the month first so.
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

// Layout returns the layout of most cells, read in an order; empty if that is the canonical form.
func (d *Dates) Layout(order Order) Layout {
	for _, layout := range []Layout{Days, Compact} {
		if d.counted[layout] > d.Len() {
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
	// Where one of day and month has been seen with one digit, the other may have one as well.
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
		return "" // 01/01/2024 does not show how the next date is to be written
	}
	return Layout(text)
}
