package datetime

import (
	"time"

	"aergo/sql/pgtype/numeric"
)

// This file implements extract and date_trunc.

// Extract returns a field of a time.
func (t Time) Extract(unit string) numeric.Number {
	if unitNamed(unit) == "epoch" {
		return numeric.New(int64(t), 6)
	}
	if n, ok := clockField(int64(t), unitNamed(unit)); ok {
		return n
	}
	panic(unsupportedUnit(unit, "time without time zone"))
}

func clockField(micros int64, unit string) (numeric.Number, bool) {
	switch unit {
	case "microsecond":
		return numeric.Int(micros % Minute), true
	case "millisecond":
		return numeric.New(micros%Minute, 3), true
	case "second":
		return numeric.New(micros%Minute, 6), true
	case "minute":
		return numeric.Int(micros / Minute % 60), true
	case "hour":
		return numeric.Int(micros / Hour), true
	}
	return numeric.Number{}, false
}

// Extract returns a field of a date, and reports whether the field has a value. An infinite date has values
// only for the monotonic fields, such as year and epoch.
func (d Date) Extract(unit string) (numeric.Number, bool) {
	if !d.IsFinite() {
		Date(0).Extract(unit) // panics on an invalid unit
		return infiniteField(unit, int(d))
	}
	if unitNamed(unit) == "epoch" {
		return numeric.Int(int64(d)*secondsPerDay + unixEpoch), true
	}
	return numeric.Int(int64(d.field(unit, "date"))), true
}

func infiniteField(unit string, sign int) (numeric.Number, bool) {
	switch unitNamed(unit) {
	case "year", "decade", "century", "millennium", "julian", "isoyear", "epoch":
		return numeric.Inf(sign), true
	}
	return numeric.Number{}, false
}

// countFromOne divides the calendar into periods of the given number of years, such as centuries, and returns
// the number of the period that contains year. There is no period 0, so the 21st century begins in 2001.
func countFromOne(year, years int) int {
	if year > 0 {
		return (year + years - 1) / years
	}
	return -(-year/years + 1)
}

func (d Date) field(unit, typeName string) int {
	at := d.Go()
	isoYear, week := at.ISOWeek()
	switch unitNamed(unit) {
	case "day":
		return at.Day()
	case "month":
		return int(at.Month())
	case "quarter":
		return (int(at.Month()) + 2) / 3
	case "week":
		return week
	case "year":
		return countFromOne(at.Year(), 1)
	case "decade":
		decade, _ := floorDiv(int64(at.Year()), 10)
		return int(decade)
	case "century":
		return countFromOne(at.Year(), 100)
	case "millennium":
		return countFromOne(at.Year(), 1000)
	case "isoyear":
		return countFromOne(isoYear, 1)
	case "dow":
		return int(at.Weekday())
	case "isodow":
		return (int(at.Weekday())+6)%7 + 1
	case "doy":
		return at.YearDay()
	case "julian":
		return int(d) + julianEpoch
	}
	panic(unsupportedUnit(unit, typeName))
}

// Extract returns a field of a timestamp in a zone, and reports whether the field has a value. See
// Date.Extract for infinities.
func (t Timestamp) Extract(unit string, zone *time.Location) (numeric.Number, bool) {
	date, clock := t.ToWall(zone).Split()
	if !t.IsFinite() {
		Timestamp(0).Extract(unit, zone) // panics on an invalid unit
		return infiniteField(unit, int(date))
	}

	switch name := unitNamed(unit); {
	case name == "epoch":
		return numeric.New(int64(t), 6).Add(numeric.Int(unixEpoch)), true
	case name == "julian":
		return numeric.Int(int64(date) + julianEpoch).Add(numeric.Int(int64(clock)).Quo(numeric.Int(Day))), true
	case name == "timezone" && zone != nil:
		return numeric.Int(int64(t.offset(zone))), true
	case name == "timezone_hour" && zone != nil:
		return numeric.Int(int64(t.offset(zone) / 3600)), true
	case name == "timezone_minute" && zone != nil:
		return numeric.Int(int64(t.offset(zone) / 60 % 60)), true
	}
	if n, ok := clockField(int64(clock), unitNamed(unit)); ok {
		return n, true
	}
	return numeric.Int(int64(date.field(unit, "timestamp"))), true
}

// Extract returns a field of an interval.
func (v Interval) Extract(unit string) numeric.Number {
	name := unitNamed(unit)
	if n, ok := clockField(v.Micros, name); ok {
		return n
	}
	switch name {
	case "day":
		return numeric.Int(int64(v.Days))
	case "month":
		return numeric.Int(int64(v.Months % 12))
	case "quarter":
		return numeric.Int(int64(v.Months%12/3 + 1))
	case "year", "decade", "century", "millennium":
		return numeric.Int(int64(v.Months / unitLength(name).Months))
	case "epoch": // a year has 365.25 days
		quarterDays := 1461*int64(v.Months/12) + 4*(daysPerMonth*int64(v.Months%12)+int64(v.Days))
		return numeric.New(v.Micros, 6).Add(numeric.Int(quarterDays * secondsPerDay / 4))
	}
	panic(unsupportedUnit(unit, "interval"))
}

// Trunc truncates t to the start of a unit, such as a day or a month, in the wall-clock time of zone.
func (t Timestamp) Trunc(unit string, zone *time.Location) Timestamp {
	if !t.IsFinite() {
		return t
	}
	length := truncationLength(unit, "timestamp")
	date, clock := t.ToWall(zone).Split()
	year, month, _ := date.Go().Date()

	switch years := int64(length.Months / 12); {
	case length.Micros != 0:
		return t - Timestamp(int64(clock)%length.Micros)
	case length.Days == 7:
		date -= Date(date.field("isodow", "") - 1)
	case years > 0:
		first := min(years/100, 1) // centuries begin with a year that ends in 1, and decades with a 0
		_, past := floorDiv(int64(year)-first, years)
		date = CheckDate(dayNumber(year-int(past), 1, 1))
	case length.Months > 0:
		date = CheckDate(dayNumber(year, int(month)-int(month-1)%int(length.Months), 1))
	}
	return date.At(0).FromWall(zone)
}
