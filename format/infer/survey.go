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

// Rules holds the settings that apply to all columns of a file.
type Rules struct {
	// Typed allows new columns to be dates, and columns without a declared type to have exceptions.
	Typed bool
	// Decimal is the decimal mark, or 0 to infer it from the cells.
	Decimal byte
	// Order is the order of day and month, or NoOrder to infer it from the cells.
	Order locale.Order
}

// Column holds the prior knowledge about a column, before its cells are observed.
type Column struct {
	Name string
	Key  bool
	// Type is the column's type so far, or TypeAny if the column is new. Stated is set if the type is
	// declared and cannot change.
	Type   value.Type
	Stated bool
	// Layout is the column's date layout in an earlier version of the file. It is dropped if the cells
	// contradict it.
	Layout locale.Layout

	// Exact is set if the file stores the column's numbers as numbers rather than as text. A cell in ordinary
	// decimal notation, such as 1.234, is then taken literally.
	Exact bool
	// Texts is the number of cells that look like numbers or booleans, but that the file marks as text.
	Texts int
	// OnlyDates is set if the column may be inferred as dates or as text, but not as numbers or booleans.
	OnlyDates bool
	// Plain is set if all cells are known to be numbers in ordinary decimal notation, such as 1.234. The
	// [Survey] of the column then only checks whether the dots in the numbers are thousands separators.
	Plain bool
}

// Survey counts how many of a column's cells look like numbers, dates, bools or other text, so that the
// column's type can be inferred.
type Survey struct {
	Column
	rules Rules

	numbers     locale.Numbers
	dates       locale.Dates
	serialDates int // numbers that may be serial dates
	bools       locale.Tally
	words       map[string]bool

	cells  int
	gaps   int          // placeholders such as n/a
	others locale.Tally // cells that fit no type, including gaps
	codes  bool         // some cells have leading zeros, like postal codes
}

// NewSurvey returns a [Survey] of the column c that has not observed any cells yet.
func NewSurvey(c Column, rules Rules) *Survey {
	s := &Survey{Column: c, rules: rules}
	s.numbers.Whole, s.numbers.Exact = c.Stated && !c.Plain && c.Type == value.TypeInteger, c.Exact
	return s
}

// keepsType reports whether the column's type is settled regardless of its cells. The type can then at most
// widen to a related type, such as from integer to decimal.
func (s *Survey) keepsType() bool { return s.Stated || s.allowsExceptions() && s.Type.HasExceptions() }

// allowsExceptions reports whether the column can have exceptions.
func (s *Survey) allowsExceptions() bool { return s.rules.Typed && !s.Stated && !s.Key }

// Observe records a cell, and reports whether further cells can change the decision. It does not retain the
// slice. Empty cells are ignored, except in a key column.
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

	// Do not give up on a type too early: the cells that do not fit it may all be at the top of the column.
	// There are rarely as many as a hundred such cells.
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
			s.serialDates++
		}
		return isCounted
	}
	// First try the kind of value, date or number, that has been most frequent in the column so far.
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
	s.bools.Add(line, cell)
	if s.words == nil {
		s.words = map[string]bool{}
	}
	if word := bytes.TrimSpace(cell); !s.words[string(word)] {
		s.words[string(word)] = true
	}
	return true
}

// tolerates reports whether the column can have a type, given values, the number of its cells that fit that
// type. Placeholders for missing values, such as n/a, are ignored. A new column may have one cell that does
// not fit for every ten that do. A single cell that does not fit is also allowed if at least two cells fit.
func (s *Survey) tolerates(values int) bool {
	odd := s.cells - values - s.gaps
	if !s.allowsExceptions() {
		return s.Stated || odd == 0 && (values > 0 || s.Type.IsDate())
	}
	return s.keepsType() || values > 0 && !s.codes && (odd <= values/10 || odd == 1 && values >= 2)
}

// IsNumbersButOne reports whether all cells but one are numbers.
func (s *Survey) IsNumbersButOne() bool { return s.cells-s.numbers.N == 1 }

// Evidence combines the decimal marks and date orders that the columns of a file show.
type Evidence struct {
	// CommaLikely is set if the point in 1.234 may separate thousands, even in a column where no cell has a
	// decimal comma.
	CommaLikely bool

	marks  [3]bool // by locale.Point and Comma: some column can be read only with this mark
	orders [3]bool // likewise, by locale.DayFirst and MonthFirst
}

// Add records the decimal mark and the order of day and month that a column uses, if its cells show them. s
// must have observed all cells of the column.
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
