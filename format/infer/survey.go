// Package infer determines the types of a file's columns from their cells, and how to parse the cells: as
// numbers in some notation, booleans, dates in some layout, or exceptions (texts that do not fit the type).
//
// An existing column keeps its type. A new column gets the type of most of its cells, if the others are few:
// see Survey.tolerates. Where a number or date is ambiguous, the package asks or leaves it a text instead of
// guessing. It reads no files.
package infer

import (
	"bytes"

	"aergo/format/locale"
	"aergo/table/value"
)

// Rules are what holds for all columns of a file.
type Rules struct {
	// Typed lets new columns be dates, and columns whose type is not stated have exceptions.
	Typed bool
	// Decimal is the mark before decimals, 0 if the cells are to tell.
	Decimal byte
	// Order is that of day and month, NoOrder if the cells are to tell.
	Order locale.Order
}

// Column is what is known of a column before its cells are looked at.
type Column struct {
	Name string
	Key  bool
	// Type is the one that the column has so far, TypeAny if it is new. Stated says that it cannot change.
	Type   value.Type
	Stated bool
	// Layout is how the file wrote its dates before. It is dropped if the cells contradict it.
	Layout locale.Layout

	// Exact says that numbers in plain form are what they seem, since the file has them as numbers.
	Exact bool
	// Texts is how many cells look like numbers or booleans, and are texts by the file's own word.
	Texts int
	// OnlyDates says that the cells are texts unless they are dates.
	OnlyDates bool
	// Plain says that all cells are numbers in plain form; the question is whether they were meant so.
	Plain bool
}

// Survey is what the cells of a column have shown.
type Survey struct {
	Column
	rules Rules

	numbers locale.Numbers
	dates   locale.Dates
	counted int // numbers that may be dates
	truths  locale.Tally
	words   map[string]bool

	cells  int
	gaps   int          // n/a and its like
	others locale.Tally // cells that are no value of any type, gaps included
	codes  bool         // some have zeros in front, as postal codes do
}

// NewSurvey returns a survey without cells.
func NewSurvey(c Column, rules Rules) *Survey {
	s := &Survey{Column: c, rules: rules}
	s.numbers.Whole, s.numbers.Exact = c.Stated && !c.Plain && c.Type == value.TypeInteger, c.Exact
	return s
}

// keepsType reports whether the column keeps its type, or grows within its kind, whatever its cells are.
func (s *Survey) keepsType() bool { return s.Stated || s.allowsExceptions() && s.Type.HasExceptions() }

// allowsExceptions reports whether the column can have exceptions.
func (s *Survey) allowsExceptions() bool { return s.rules.Typed && !s.Stated && !s.Key }

// Observe takes a cell into account, and reports whether another one can change what is known. It keeps no
// reference to the cell. An empty one says nothing, but in a key.
func (s *Survey) Observe(line int, cell []byte) (more bool) {
	if !s.Key && (len(cell) == 0 || s.rules.Typed && isBlank(cell)) {
		return true
	}
	s.cells++
	if s.observeValue(line, cell) {
		return !s.Plain || s.numbers.Only[locale.Point].N == 0
	}
	s.others.Add(line, cell)
	s.codes = s.codes || locale.IsCode(cell)
	if s.allowsExceptions() && (locale.IsGap(cell) || locale.IsError(cell)) {
		s.gaps++
	}

	// A column may begin with its odd cells, but hardly with a hundred.
	const some = 100
	odd, values := s.others.N-s.gaps, s.cells-s.others.N
	return s.keepsType() || !s.codes && (odd <= values+1 || s.allowsExceptions() && odd <= some)
}

func isBlank(cell []byte) bool {
	return len(cell) == 0 || cell[0] <= ' ' && len(bytes.Trim(cell, " \t")) == 0
}

// observeValue reports whether a cell is a date, a number or a boolean that the column may hold.
func (s *Survey) observeValue(line int, cell []byte) bool {
	if s.Type.IsDate() {
		if s.dates.Observe(line, cell) {
			return true
		}
		isCounted := s.Type.Join(value.TypeDate) == s.Type && s.dates.ObserveNumber(line, cell)
		if isCounted {
			s.counted++
		}
		return isCounted
	}
	// What most cells were so far is tried first.
	mayBeDate := s.rules.Typed && s.Type == value.TypeAny
	datesFirst := s.dates.Len() > s.numbers.N || s.OnlyDates
	switch {
	case mayBeDate && datesFirst && s.dates.Observe(line, cell):
		return true
	case s.OnlyDates:
		return false
	case s.Type != value.TypeBool && s.numbers.Observe(line, cell):
		return true
	case mayBeDate && !datesFirst && s.dates.Observe(line, cell):
		return true
	}
	_, isTruth := locale.ParseBool(cell)
	if !isTruth || s.Type.IsNumber() {
		return false
	}
	if s.truths.Add(line, cell); s.words == nil {
		s.words = map[string]bool{}
	}
	if word := bytes.TrimSpace(cell); !s.words[string(word)] {
		s.words[string(word)] = true
	}
	return true
}

// tolerates reports whether the column has a type that so many of its cells fit. Gaps such as n/a do not
// count against it. Of other cells a new column may have one for ten values, and a single one beside two.
func (s *Survey) tolerates(values int) bool {
	odd := s.cells - values - s.gaps
	if !s.allowsExceptions() {
		return s.Stated || odd == 0 && (values > 0 || s.Type.IsDate())
	}
	return s.keepsType() || values > 0 && !s.codes && (odd <= values/10 || odd == 1 && values >= 2)
}

// IsNumbersButOne reports whether all cells but one are numbers.
func (s *Survey) IsNumbersButOne() bool { return s.cells-s.numbers.N == 1 }

// Evidence is what the columns of a file show together.
type Evidence struct {
	// CommaLikely says that 1.234 may have thousands even where no cell of its column shows a decimal comma.
	CommaLikely bool

	marks  [3]bool // some column can be read only so, by locale.Point and Comma
	orders [3]bool // by locale.DayFirst and MonthFirst
}

// Add takes a column into account, after all its cells.
func (e *Evidence) Add(s *Survey) {
	point, comma := s.numbers.Only[locale.Point].N > 0, s.numbers.Only[locale.Comma].N > 0
	if point != comma && s.tolerates(s.numbers.N) {
		e.marks[locale.Point], e.marks[locale.Comma] = e.marks[locale.Point] || point, e.marks[locale.Comma] || comma
		e.CommaLikely = e.CommaLikely || comma
	}
	if order, agreed := s.dates.Order(); agreed && s.dates.Only[order].N > 0 && s.tolerates(s.dates.Len()) {
		e.orders[order] = true
	}
}

// HasComma reports whether the file writes a comma before decimals, and never a point.
func (e *Evidence) HasComma() bool { return e.marks[locale.Comma] && !e.marks[locale.Point] }
