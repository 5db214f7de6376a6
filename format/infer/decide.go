package infer

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"aergo/format/locale"
	"aergo/table/value"
)

// The values of Question.About.
var (
	// ErrDecimal means that a cell's value depends on whether the decimal mark is a point or a comma.
	ErrDecimal = errors.New("decimal mark")
	// ErrMarks says that some numbers of a column have a decimal point and others a decimal comma.
	ErrMarks = errors.New("two decimal marks")
	// ErrOrder says that nothing shows whether the day or the month comes first in a column of dates.
	ErrOrder = errors.New("order of day and month")
	// ErrRounded says that a spreadsheet has rounded a key.
	ErrRounded = errors.New("rounded key")
)

// Question is an ambiguity in a cell that only the user can resolve.
type Question struct {
	Line  int
	Text  string
	About error // one of the sentinels
}

func newQuestion(about error, line int, text string, args ...any) *Question {
	return &Question{Line: line, Text: fmt.Sprintf(text, args...), About: about}
}

// Decision describes how to parse a column.
type Decision struct {
	CellParser
	// Digits is the number of decimals that all numbers have, or 0 if they differ.
	Digits int
	// Written is the notation in which the column's values are written in the file.
	Written locale.Style
	// DoubtedYear is the latest year that has two digits in the file, if its century is in doubt.
	DoubtedYear int
	// Odd is set if some cells may not fit the type.
	Odd bool
	// Notes holds messages for the user. A note on how cells are read begins with the column's name and a
	// colon.
	Notes []string
}

func (d *Decision) addNote(text string, args ...any) {
	d.Notes = append(d.Notes, fmt.Sprintf(text, args...))
}

// Decide returns how to parse the column, or a question if the cells are ambiguous. Call it once Observe has
// seen every cell or has returned false.
func (s *Survey) Decide(e Evidence) (Decision, *Question) {
	d := Decision{CellParser: CellParser{Type: value.TypeText}}
	_, dates := s.dates.Type()
	var q *Question
	switch {
	case s.Type.IsDate() || dates > max(s.numbers.N, s.bools.N):
		q = s.decideDates(&d, e)
	case s.Type == value.TypeBool || s.bools.N > s.numbers.N:
		s.decideBooleans(&d)
	default:
		q = s.decideNumbers(&d, e)
	}
	d.Lenient = s.allowsExceptions() && d.Type != value.TypeText
	d.Blanks = s.rules.Typed && !s.Key && d.Type != value.TypeText
	return d, q
}

// acceptsType reports whether the column should get the type named typeName. The argument values is the
// number of the column's cells that fit this type. If the type is rejected and that may surprise the user,
// acceptsType adds a note with the reason.
func (s *Survey) acceptsType(d *Decision, values int, typeName string) bool {
	switch {
	case !s.tolerates(values):
		if s.others.N > 0 && values >= 2*(s.cells-values) && !s.codes {
			d.addNote("%s is read as text, not as %s, because line %d has %s", s.Name, typeName, s.others.First.Line, quoteCell(s.others.First.Text))
		}
		return false
	case s.Texts > 0 && !s.keepsType() && !(s.allowsExceptions() && s.tolerates(values-s.Texts)):
		d.addNote("%s is read as text: its cells look like numbers, but are stored as text", s.Name)
		return false
	}
	d.Odd = values < s.cells
	return true
}

func (s *Survey) decideBooleans(d *Decision) {
	if s.Key && !s.Stated || !s.acceptsType(d, s.bools.N, "true or false") {
		return
	}
	d.Type, d.Way = value.TypeBool, locale.Words
	if yes, no := locale.WordsOf(s.words); yes != "true" {
		d.Written = locale.Style{True: yes, False: no}
	}
	if first := s.bools.First.Text; s.bools.N > 0 && !value.IsBool([]byte(first)) {
		plain, _ := d.AppendPlain(nil, []byte(first))
		d.addNote("%s: %s is read as %s", s.Name, quoteCell(first), plain)
	}
}

func (s *Survey) decideNumbers(d *Decision, e Evidence) *Question {
	c := &s.numbers
	unit, foreign := c.Unit()
	if foreign > 0 && !s.keepsType() || !s.tolerates(c.N) {
		s.acceptsType(d, c.N-foreign, "a number")
		return nil
	}
	way, q := s.numberNotation(e)
	if q != nil {
		return q
	}
	either := way == locale.Comma && s.rules.Decimal == ',' && s.rules.Typed
	values := c.N - foreign
	if !either {
		values -= c.Only[locale.Point+locale.Comma-way].N
	}
	if !s.Plain && !s.acceptsType(d, values, "a number") {
		return nil
	}

	typ, q := s.numberType(d, way)
	if typ == value.TypeText {
		return q
	}
	d.CellParser = CellParser{Type: typ, Way: way, Unit: unit, Exact: s.Exact, Either: either}
	d.Written = c.Style(way)
	if typ == value.TypeDecimal {
		_, _, d.Digits = c.Decimals(way)
	}
	s.noteNumbers(d)
	return nil
}

// numberNotation returns the decimal mark, a point or a comma, with which the column's numbers are parsed. If
// the mark is ambiguous, it returns a [Question] for the user instead.
func (s *Survey) numberNotation(e Evidence) (locale.Notation, *Question) {
	only := &s.numbers.Only
	most, fewest := locale.Point, locale.Comma
	if only[fewest].N > only[most].N {
		most, fewest = fewest, most
	}
	switch doubt := only[locale.Plain].First; {
	case s.Plain && only[locale.Point].N > 0, s.rules.Decimal == '.':
		return locale.Point, nil
	case s.rules.Decimal == ',':
		return locale.Comma, nil
	case only[fewest].N > 0 && s.rules.Typed && !s.Key:
		odd, names := only[fewest].First, map[locale.Notation]string{locale.Point: "point", locale.Comma: "comma"}
		return 0, newQuestion(ErrMarks, odd.Line, "%q has a decimal %s, but %q on line %d has a decimal %s",
			odd.Text, names[fewest], only[most].First.Text, only[most].First.Line, names[most])
	case only[most].N > 0:
		return most, nil
	case e.HasComma() && !s.Key, e.HasComma() && doubt.Line > 0:
		return locale.Comma, nil
	case doubt.Line == 0, e.marks[locale.Point] && !e.marks[locale.Comma], s.numbers.Unusual.N == 0 && !e.CommaLikely:
		return locale.Point, nil
	default:
		point, _ := locale.Point.AppendPlain(nil, []byte(doubt.Text))
		comma, _ := locale.Comma.AppendPlain(nil, []byte(doubt.Text))
		return 0, newQuestion(ErrDecimal, doubt.Line, "%q could be %s or %s, depending on the decimal separator", doubt.Text, point, comma)
	}
}

// numberType returns the type of a column of numbers. It returns text if the cells are better kept as
// written, like codes.
func (s *Survey) numberType(d *Decision, way locale.Notation) (value.Type, *Question) {
	c := &s.numbers
	decimals, fraction, _ := c.Decimals(way)
	switch {
	case s.Stated:
		return s.Type, nil
	case s.Key && c.Rounded.N > 0:
		return value.TypeText, newQuestion(ErrRounded, c.Rounded.First.Line,
			"key looks like a long number that a spreadsheet has rounded: %s", c.Rounded.First.Text)
	case s.Key && decimals && c.Unusual.N == 0:
		d.addNote("%s is read as text, because keys cannot be decimals", s.Name)
		return value.TypeText, nil
	case s.Key && (decimals || c.Signed > 0):
		return value.TypeText, nil
	case !decimals && !s.keepsType() && c.MayBeTexts():
		if c.Signed > 0 {
			d.addNote("%s is read as text, because %s may be a code; aergo import --type %s=integer reads it as a number",
				s.Name, quoteCell(c.Unusual.First.Text), s.Name)
		}
		return value.TypeText, nil
	case s.Type == value.TypeDecimal, fraction, decimals && s.Type != value.TypeInteger:
		return value.TypeDecimal, nil
	}
	return value.TypeInteger, nil
}

// noteNumbers adds notes on numbers whose parsed value differs from their text.
func (s *Survey) noteNumbers(d *Decision) {
	// roundedDigits is the smallest number of digits for which spreadsheets write a whole number with an
	// exponent.
	const roundedDigits = 12
	c := &s.numbers
	example := c.Unusual.First.Text
	if example == "" && d.Way == locale.Comma {
		example = c.Only[locale.Plain].First.Text
	}
	if plain, ok := d.AppendPlain(nil, []byte(example)); ok && example != c.Cut.First.Text {
		doubt := ""
		if c.Rounded.N > 0 && len(plain) >= roundedDigits {
			doubt = "; if it had more digits, a spreadsheet has rounded it"
		}
		d.addNote("%s: %s is read as %s%s", s.Name, quoteCell(example), plain, doubt)
	}
	if c.Cut.N > 0 {
		d.addNote("%s: %s", s.Name, CutNote(c.Cut))
	}
}

// CutNote returns a note that numbers were rounded because they had more decimals than a value can hold.
func CutNote(cut locale.Tally) string {
	more := " is"
	if cut.N > 1 {
		more = fmt.Sprintf(" and %d more are", cut.N-1)
	}
	return fmt.Sprintf("%s on line %d%s rounded to the limit of %d decimal places",
		quoteCell(cut.First.Text), cut.First.Line, more, value.MaxScale)
}

func (s *Survey) decideDates(d *Decision, e Evidence) *Question {
	typ, values := s.dates.Type()
	if s.Type.IsDate() {
		// Observe has counted the cells that hold any type of date or time. The cells that do not fit the
		// column's type are found later, when they are parsed.
		grows := !s.Stated && s.Type == value.TypeDate && s.dates.HasTimes()
		values = s.dates.Len() + s.serialDates
		if !s.keepsType() && s.dates.Len() > 0 && s.Type.Join(typ) == value.TypeText {
			return nil
		}
		typ = s.Type
		if grows && s.Key {
			return nil // widening to timestamps would change the rows' keys
		} else if grows {
			typ = value.TypeTimestamp
		}
	}
	if !s.tolerates(values) {
		s.acceptsType(d, values, "a date")
		return nil
	}
	if latest := s.dates.Latest; s.isCenturyInDoubt() && !s.Type.IsDate() {
		d.addNote("%s is read as text, not as a date: %s on line %d could be in %d or in %d; write the years with four digits",
			s.Name, quoteCell(latest.Text), latest.Line, s.dates.LatestYear-100, s.dates.LatestYear)
		return nil
	} else if s.isCenturyInDoubt() {
		d.DoubtedYear = s.dates.LatestYear
	}
	order, agreed := s.dateOrder(e)
	if !agreed {
		return s.askOrder(d)
	}
	if order != locale.NoOrder {
		values -= s.dates.Only[locale.DayFirst+locale.MonthFirst-order].N
	}
	if !s.acceptsType(d, values, "a date") {
		return nil
	}

	d.Type, d.Dates = typ, s.dates.Parser(typ, order)
	d.Canonical = !d.Odd && s.serialDates == 0 && s.dates.AllCanonical(typ)
	d.Odd = d.Odd || s.Type.IsDate() && !d.Canonical
	d.Written.Date = d.Dates.Layout
	if values == 0 {
		d.Written.Date = s.Layout
	}
	example := cmp.Or(s.dates.Only[locale.NoOrder].First.Text, s.dates.First.Text)
	iso, ok := d.AppendPlain(nil, []byte(example))
	if ok && d.Written.Date != s.Layout && string(iso) != strings.Replace(example, " ", "T", 1) {
		d.addNote("%s: %s is read as %s", s.Name, quoteCell(example), iso)
	}
	return nil
}

func (s *Survey) isCenturyInDoubt() bool { return IsCenturyInDoubt(s.Name, s.dates.LatestYear) }

// IsCenturyInDoubt reports whether a two-digit year would be so far in the future that the previous century
// is as likely. Deadlines may be some years ahead, but birth dates never are.
func IsCenturyInDoubt(column string, year int) bool {
	const yearsAhead = 15
	ahead, name := year-time.Now().Year(), strings.ToLower(column)
	isBirth := slices.ContainsFunc([]string{"birth", "born", "dob", "geb", "naiss", "nacim"}, func(word string) bool {
		return strings.Contains(name, word)
	})
	return ahead > yearsAhead || ahead > 0 && isBirth
}

// dateOrder returns the order of day and month, and false if it is ambiguous. In order of precedence, it uses
// the requested order, the column's previous layout, the column's cells, and the file's other columns. A
// single cell does not override the previous layout.
func (s *Survey) dateOrder(e Evidence) (locale.Order, bool) {
	only, before := &s.dates.Only, s.Layout.Order()
	day, month := only[locale.DayFirst].N, only[locale.MonthFirst].N
	own, agreed := s.dates.Order()
	if doubt := only[locale.NoOrder].First.Text; doubt != "" && !s.Layout.Resembles(doubt) {
		before = locale.NoOrder // another program has saved the file
	}
	switch {
	case s.rules.Order != locale.NoOrder:
		return s.rules.Order, true
	case before != locale.NoOrder && only[locale.DayFirst+locale.MonthFirst-before].N <= max(only[before].N, 1) &&
		(day+month == 0 || s.dates.Len() > 1):
		return before, true
	case agreed && own != locale.NoOrder:
		return own, true
	case day != month && s.keepsType():
		if day > month {
			return locale.DayFirst, true
		}
		return locale.MonthFirst, true
	case day == 0 && e.orders[locale.DayFirst] != e.orders[locale.MonthFirst]:
		if e.orders[locale.DayFirst] {
			return locale.DayFirst, true
		}
		return locale.MonthFirst, true
	}
	return own, agreed
}

// askOrder handles a column of dates whose order of day and month is ambiguous. If the column already has a
// date type, it returns a [Question] for the user. Any other column stays text, and a note is added to d.
func (s *Survey) askOrder(d *Decision) *Question {
	only := &s.dates.Only
	doubt := only[locale.NoOrder].First
	why := fmt.Sprintf("%q could have the day or the month first", doubt.Text)
	if day, month := only[locale.DayFirst].First, only[locale.MonthFirst].First; day.Text != "" {
		doubt, why = month, fmt.Sprintf("%q has the month first, but %q on line %d has the day first", month.Text, day.Text, day.Line)
	}
	if s.Type.IsDate() {
		return newQuestion(ErrOrder, doubt.Line, "%s", why)
	}
	d.addNote("%s is read as text, not as a date: on line %d, %s; give aergo add or aergo import --dates dmy or --dates mdy",
		s.Name, doubt.Line, why)
	return nil
}
