package datetime

import (
	"bytes"
	"strconv"
	"time"
)

// appendPadded appends the non-negative number n, padded with zeros to the given number of digits.
func appendPadded(dst []byte, n int64, digits int) []byte {
	for limit := int64(10); digits > 1; digits, limit = digits-1, limit*10 {
		if n < limit {
			dst = append(dst, '0')
		}
	}
	return strconv.AppendInt(dst, n, 10)
}

func appendInfinity(dst []byte, isNegative bool) []byte {
	if isNegative {
		dst = append(dst, '-')
	}
	return append(dst, "infinity"...)
}

// appendDay appends a finite date without its era, and returns the era.
func (d Date) appendDay(dst []byte) (out []byte, era string) {
	year, month, day := d.Go().Date()
	if year <= 0 {
		year, era = 1-year, " BC"
	}
	dst = append(appendPadded(dst, int64(year), 4), '-')
	dst = append(appendPadded(dst, int64(month), 2), '-')
	return appendPadded(dst, int64(day), 2), era
}

// Append appends the text of a date.
func (d Date) Append(dst []byte) []byte {
	if !d.IsFinite() {
		return appendInfinity(dst, d < 0)
	}
	dst, era := d.appendDay(dst)
	return append(dst, era...)
}

// Append appends the text of a time.
func (t Time) Append(dst []byte) []byte { return appendClock(dst, uint64(t)) }

func appendClock(dst []byte, micros uint64) []byte {
	dst = append(appendPadded(dst, int64(micros/Hour), 2), ':')
	dst = append(appendPadded(dst, int64(micros/Minute%60), 2), ':')
	dst = appendPadded(dst, int64(micros/Second%60), 2)
	if micros%Second == 0 {
		return dst
	}
	return bytes.TrimRight(appendPadded(append(dst, '.'), int64(micros%Second), 6), "0")
}

// Append appends the text of a timestamp, with its offset if there is a zone.
func (t Timestamp) Append(dst []byte, zone *time.Location) []byte { return t.appendAs(dst, zone, ' ') }

// AppendISO appends a timestamp in the form used in JSON: with a T separator, and with minutes in the offset.
func (t Timestamp) AppendISO(dst []byte, zone *time.Location) []byte {
	return t.appendAs(dst, zone, 'T')
}

func (t Timestamp) appendAs(dst []byte, zone *time.Location, separator byte) []byte {
	if !t.IsFinite() {
		return appendInfinity(dst, t < 0)
	}
	offset := t.offset(zone)
	day, clock := (t + Timestamp(offset)*Second).Split()
	dst, era := day.appendDay(dst)
	dst = clock.Append(append(dst, separator))
	if zone != nil {
		dst = appendOffset(dst, offset)
		if separator == 'T' && offset%3600 == 0 {
			dst = append(dst, ":00"...)
		}
	}
	return append(dst, era...)
}

// Append appends the text of an interval, such as "1 year -2 days +03:00:00".
func (v Interval) Append(dst []byte) []byte {
	start, followsNegative := len(dst), false
	begin := func(n int64) {
		if len(dst) > start {
			dst = append(dst, ' ')
		}
		if n < 0 {
			dst = append(dst, '-')
		} else if followsNegative {
			dst = append(dst, '+')
		}
		followsNegative = n < 0
	}

	units := [...]string{" year", " mon", " day"}
	for i, n := range [...]int64{int64(v.Months / 12), int64(v.Months % 12), int64(v.Days)} {
		if n == 0 {
			continue
		}
		begin(n)
		dst = append(strconv.AppendInt(dst, max(n, -n), 10), units[i]...)
		if n != 1 {
			dst = append(dst, 's')
		}
	}
	if v.Micros != 0 || len(dst) == start {
		begin(v.Micros)
		dst = appendClock(dst, uint64(max(v.Micros, -v.Micros)))
	}
	return dst
}

// AppendISO appends an interval in the format of ISO 8601, such as P1Y-2DT3H.
func (v Interval) AppendISO(dst []byte) []byte {
	if v == (Interval{}) {
		return append(dst, "PT0S"...)
	}
	dst = append(dst, 'P')
	for i, n := range [...]int64{int64(v.Months / 12), int64(v.Months % 12), int64(v.Days), v.Micros / Hour, v.Micros / Minute % 60} {
		if i == 3 && v.Micros != 0 {
			dst = append(dst, 'T')
		}
		if n != 0 {
			dst = append(strconv.AppendInt(dst, n, 10), "YMDHM"[i])
		}
	}
	if v.Micros%Minute != 0 {
		dst = append(strconv.AppendFloat(dst, float64(v.Micros%Minute)/Second, 'f', -1, 64), 'S')
	}
	return dst
}
