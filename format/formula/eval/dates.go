package eval

import (
	"math"
	"strings"
	"time"
)

// Spreadsheets count days from 30 December 1899. They disagree about the days before March 1900.
const (
	daysTo1970    = 25569
	secondsPerDay = 24 * 60 * 60
	firstDay      = 61
	lastDay       = 2958465 // 31 December 9999
)

// Days returns the number by which spreadsheets store the time at, which is in UTC.
func Days(at time.Time) float64 { return daysTo1970 + float64(at.UnixMilli())/1000/secondsPerDay }

// Time is the inverse of Days, to the second. It returns false if spreadsheets do not agree on such a time.
func Time(days float64) (time.Time, bool) {
	if days < firstDay && (days < 0 || days >= 1) || days >= lastDay+1 { // less than a day is a time of day
		return time.Time{}, false
	}
	return time.Unix(int64(math.Round((days-daysTo1970)*secondsPerDay)), 0).UTC(), true
}

func errDate() error { return unsupported("with an empty or impossible date") }

func dayOf(days float64) (time.Time, error) {
	at, ok := Time(math.Floor(days))
	if !ok || days < firstDay {
		return at, errDate()
	}
	return at, nil
}

// date returns a day. Months and days beyond their ranges carry over.
func date(year, month, day float64) (Value, error) {
	const limit = 30_000
	if max(math.Abs(year), math.Abs(month), math.Abs(day)) > limit {
		return Value{}, errDate()
	}
	days := Days(time.Date(int(year), time.Month(month), int(day), 0, 0, 0, 0, time.UTC))
	_, err := dayOf(days)
	return numberOf(days), err
}

// ofDay returns a function of a day and some further numbers, of which defaults has the optional ones.
func ofDay(least int, fn func(at time.Time, n []float64) (Value, error), defaults ...float64) function {
	return ofNumbers(least, func(n []float64) (Value, error) {
		at, err := dayOf(n[0])
		if err != nil {
			return Value{}, err
		}
		return fn(at, n[1:])
	}, defaults...)
}

func addDates(all map[string]function) {
	all["TODAY"] = function{0, 0, func(e *Evaluator, _ []*expression) (Value, error) {
		return date(float64(e.today.Year()), float64(e.today.Month()), float64(e.today.Day()))
	}}
	all["DATE"] = ofNumbers(3, func(n []float64) (Value, error) {
		if n[0] < 1900 || n[1] < 0 || n[2] < 0 {
			return Value{}, errDate()
		}
		return date(n[0], n[1], n[2])
	})
	month := func(at time.Time) int { return int(at.Month()) }
	for name, part := range map[string]func(time.Time) int{"YEAR": time.Time.Year, "MONTH": month, "DAY": time.Time.Day} {
		all[name] = ofDay(1, func(at time.Time, _ []float64) (Value, error) { return numberOf(float64(part(at))), nil })
	}
	all["DAYS"] = ofNumbers(2, func(n []float64) (Value, error) {
		if n[0] != math.Trunc(n[0]) || n[1] != math.Trunc(n[1]) || min(n[0], n[1]) < 0 {
			return Value{}, errArguments()
		}
		return calculate("-", n[0], n[1])
	})
	all["EOMONTH"] = ofDay(2, func(at time.Time, n []float64) (Value, error) { return endOfMonth(at, n[0]) })
	all["EDATE"] = ofDay(2, func(at time.Time, n []float64) (Value, error) {
		end, err := endOfMonth(at, n[0])
		last, _ := Time(end.Number) // valid unless err says otherwise
		return numberOf(end.Number - float64(max(last.Day()-at.Day(), 0))), err
	})
	all["WEEKDAY"] = ofDay(1, func(at time.Time, n []float64) (Value, error) {
		fromMonday := (int(at.Weekday()) + 6) % 7
		day, ok := map[float64]int{1: int(at.Weekday()) + 1, 2: fromMonday + 1, 3: fromMonday}[n[0]]
		if !ok {
			return Value{}, errArguments()
		}
		return numberOf(float64(day)), nil
	}, 1)
	all["NETWORKDAYS"] = ofDay(2, countWorkdays)
	all["DATEDIF"] = ofValues(3, 3, dateDifference)
}

func endOfMonth(at time.Time, later float64) (Value, error) {
	return date(float64(at.Year()), float64(at.Month())+math.Trunc(later)+1, 0)
}

// countWorkdays is NETWORKDAYS without holidays.
func countWorkdays(from time.Time, n []float64) (Value, error) {
	to, err := dayOf(n[0])
	if err != nil {
		return Value{}, err
	}
	sign := 1
	if to.Before(from) {
		sign, from, to = -1, to, from
	}
	days := int(Days(to)-Days(from)) + 1
	count := days / 7 * 5
	for i := range days % 7 {
		if day := (from.Weekday() + time.Weekday(i)) % 7; day != time.Saturday && day != time.Sunday {
			count++
		}
	}
	return numberOf(float64(sign * count)), nil
}

// dateDifference is DATEDIF, in whole days, months or years.
func dateDifference(v []Value) (Value, error) {
	from, err := dayOf(v[0].Number)
	if err != nil {
		return Value{}, err
	}
	to, err := dayOf(v[1].Number)
	if err != nil {
		return Value{}, err
	}

	months := 12*(to.Year()-from.Year()) + int(to.Month()-from.Month())
	if to.Day() < from.Day() {
		months--
	}
	n, ok := map[string]int{"d": int(Days(to) - Days(from)), "m": months, "y": months / 12}[strings.ToLower(v[2].Text)]
	switch {
	case !ok:
		return Value{}, errArguments()
	case to.Before(from):
		return Value{}, errNumber
	}
	return numberOf(float64(n)), nil
}
