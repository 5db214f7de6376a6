package format

import (
	"aergo/format/infer"
	"aergo/internal/hint"
)

// A CenturyDoubt is a column of dates in which years of two digits were read as years far in the future.
type CenturyDoubt struct {
	Column string
	Latest int // the last of these years
}

// CenturyDoubts returns the columns whose dates may be a century too late.
func (t *Table) CenturyDoubts() []CenturyDoubt { return t.doubts }

// Check refuses a year that was read from the column, if it may be one of the doubted ones.
func (d CenturyDoubt) Check(year int) error {
	if year > d.Latest || !infer.IsCenturyInDoubt(d.Column, year) {
		return nil
	}
	return hint.With(NewError(ErrType, "%s: the year %02d could be %d or %d", d.Column, year%100, year-100, year),
		"write the years with four digits")
}
