package datetime

import (
	"fmt"
	"iter"
	"math"
	"strings"
	"time"
	"unicode/utf8"

	"aergo/sql/pgparse"
)

// keywords lists the template patterns, each before any shorter pattern that is its prefix. Upper-case
// patterns may also be written in lower case.
const keywords = "A.D. A.M. AD AM B.C. BC CC DAY Day DDD DD DY Dy D FF1 FF2 FF3 FF4 FF5 FF6 FX HH24 HH12 HH IDDD ID IW IYYY IYY IY I J " +
	"MI MM MONTH Month MON Mon MS OF P.M. PM Q RM SSSSS SSSS SS TZH TZM TZ US WW W Y,YYY YYYY YYY YY Y"

// item is a keyword of a template with its modifiers, or a single literal character.
type item struct {
	text       string // as written
	keyword    string // in upper case; empty for a character
	isQuoted   bool
	isFillMode bool   // FM: no padding
	ordinal    string // th or TH
}

func items(template string) iter.Seq[item] {
	return func(yield func(item) bool) {
		for rest, isQuoted := template, false; rest != ""; {
			it := item{isQuoted: isQuoted}
			if !isQuoted {
				it, rest = cutKeyword(rest)
			}
			if it.keyword == "" && rest != "" {
				if rest[0] == '"' {
					rest, isQuoted = rest[1:], !isQuoted
					continue
				}
				if len(rest) > 1 && rest[0] == '\\' && (isQuoted || rest[1] == '"') {
					rest = rest[1:]
				}
				_, size := utf8.DecodeRuneInString(rest)
				it.text, rest = rest[:size], rest[size:]
			}
			if it.text != "" && !yield(it) {
				return
			}
		}
	}
}

func cutKeyword(text string) (it item, rest string) {
	if prefix := text[:min(2, len(text))]; prefix == "FM" || prefix == "fm" || prefix == "TM" || prefix == "tm" {
		it.isFillMode, text = true, text[2:]
		if prefix[0]|0x20 == 't' && !strings.HasPrefix(strings.ToLower(text), "mon") && !strings.HasPrefix(strings.ToLower(text), "day") {
			it.isFillMode = false // translated names have no padding, but numbers keep theirs
		}
	}
	for keyword := range strings.FieldsSeq(keywords) {
		start := text[:min(len(keyword), len(text))]
		if start != keyword && start != strings.ToLower(keyword) {
			continue
		}
		it.text, it.keyword, text = start, strings.ToUpper(keyword), text[len(keyword):]
		if strings.HasPrefix(text, "th") || strings.HasPrefix(text, "TH") {
			it.ordinal, text = text[:2], text[2:]
		}
		break
	}
	return it, text
}

// parts holds the components of a date, time or interval that a formatting template, as in to_char, can show.
type parts struct {
	date             Date
	year, month, day int
	micros           int64
	zone             *time.Location
	moment           Timestamp
	isInterval       bool
}

// Format is to_char for a finite timestamp.
func (t Timestamp) Format(template string, zone *time.Location) string {
	date, clock := t.ToWall(zone).Split()
	year, month, day := date.Go().Date()
	return parts{date: date, year: year, month: int(month), day: day, micros: int64(clock), zone: zone, moment: t}.format(template)
}

// Format is to_char for an interval.
func (v Interval) Format(template string) string {
	if v.Months < 0 || v.Days < 0 || v.Micros < 0 {
		panic(pgparse.Unsupported("to_char of a negative interval"))
	}
	return parts{year: int(v.Months / 12), month: int(v.Months % 12), day: int(v.Days), micros: v.Micros, isInterval: true}.format(template)
}

func (p parts) format(template string) string {
	var b []byte
	for it := range items(template) {
		if it.keyword == "" || it.keyword == "FX" {
			b = append(b, it.text[len(it.keyword):]...)
			continue
		}

		n, width := p.clockNumber(it.keyword)
		if width == 0 && p.isInterval && it.keyword != "AM" && it.keyword != "PM" {
			panic(pgparse.Unsupported("%s in to_char of an interval", it.text))
		} else if width == 0 {
			n, width = p.dateNumber(it.keyword)
		}
		isFraction := it.keyword == "MS" || it.keyword == "US" || it.keyword[0] == 'F'
		switch {
		case width == 0:
			b = append(b, p.word(it)...)
		case it.isFillMode && !isFraction:
			b = fmt.Appendf(b, "%d%s", n, it.suffix(n))
		default:
			b = fmt.Appendf(b, "%.*d%s", width, n, it.suffix(n))
		}
	}
	return string(b)
}

func (it item) suffix(n int) string {
	n = max(n, -n)
	suffix := "th"
	if it.ordinal == "" {
		return ""
	} else if n%10 >= 1 && n%10 <= 3 && n/10%10 != 1 {
		suffix = [...]string{"st", "nd", "rd"}[n%10-1]
	}
	return inCaseOf(it.ordinal, suffix)
}

// clockNumber returns the value and width of a numeric keyword that also applies to intervals. The width is 0
// for other keywords.
func (p parts) clockNumber(keyword string) (n, width int) {
	switch keyword {
	case "HH", "HH12":
		return int(p.micros/Hour+11)%12 + 1, 2
	case "HH24":
		return int(p.micros / Hour), 2
	case "MI":
		return int(p.micros / Minute % 60), 2
	case "SS":
		return int(p.micros / Second % 60), 2
	case "SSSS", "SSSSS":
		return int(p.micros / Second), 1
	case "MS":
		return p.clockNumber("FF3")
	case "US":
		return p.clockNumber("FF6")
	case "FF1", "FF2", "FF3", "FF4", "FF5", "FF6":
		width = int(keyword[2] - '0')
		return int(p.micros%Second) / int(math.Pow10(6-width)), width
	case "MM":
		return p.month, 2
	case "DD":
		return p.day, 2
	case "YYYY", "YYY", "YY", "Y":
		return p.shortYear(p.year, len(keyword))
	}
	return 0, 0
}

func (p parts) shortYear(year, digits int) (n, width int) {
	if year <= 0 && !p.isInterval {
		year = 1 - year
	}
	if digits < 4 {
		year %= int(math.Pow10(digits))
	}
	return year, digits
}

func (p parts) dateNumber(keyword string) (n, width int) {
	field := func(unit string) int { return p.date.field(unit, "") }
	switch keyword {
	case "IYYY", "IYY", "IY", "I":
		year, _ := p.date.Go().ISOWeek()
		return p.shortYear(year, len(keyword))
	case "CC":
		return field("century"), 2
	case "DDD":
		return field("doy"), 3
	case "IDDD":
		return 7*(field("week")-1) + field("isodow"), 3
	case "D":
		return field("dow") + 1, 1
	case "ID":
		return field("isodow"), 1
	case "IW":
		return field("week"), 2
	case "WW":
		return (field("doy") + 6) / 7, 2
	case "W":
		return (p.day + 6) / 7, 1
	case "Q":
		return field("quarter"), 1
	case "J":
		return field("julian"), 1
	}
	return 0, 0
}

// inCaseOf returns word in upper case if keyword is all upper case, in lower case if keyword is all lower
// case, and otherwise unchanged.
func inCaseOf(keyword, word string) string {
	switch keyword {
	case strings.ToUpper(keyword):
		return strings.ToUpper(word)
	case strings.ToLower(keyword):
		return strings.ToLower(word)
	}
	return word
}

func (p parts) word(it item) string {
	word, width, offset := "", 0, p.moment.offset(p.zone)
	switch it.keyword {
	case "MONTH":
		word, width = time.Month(p.month).String(), 9
	case "MON":
		word = time.Month(p.month).String()[:3]
	case "DAY":
		word, width = p.date.Go().Weekday().String(), 9
	case "DY":
		word = p.date.Go().Weekday().String()[:3]
	case "RM":
		word, width = strings.Fields("i ii iii iv v vi vii viii ix x xi xii")[p.month-1], 4
	case "AM", "PM", "A.M.", "P.M.":
		word = [...]string{"A", "P"}[p.micros/(12*Hour)%2] + it.keyword[1:]
	case "AD", "BC", "A.D.", "B.C.":
		word = [...]string{"BC", "AD", "B.C.", "A.D."}[len(it.keyword)-2+min(max(p.year, 0), 1)]
	case "TZ":
		if p.zone != nil {
			word, _ = p.moment.Go().In(p.zone).Zone()
		}
	case "TZH":
		word = string(appendOffset(nil, offset)[:3])
	case "TZM":
		word = fmt.Sprintf("%02d", max(offset, -offset)/60%60)
	case "OF":
		word = string(appendOffset(nil, offset/60*60))
		if it.isFillMode && word[1] == '0' {
			word = word[:1] + word[2:]
		}
	default:
		panic(pgparse.Unsupported("%s in to_char", it.text))
	}

	if it.isFillMode {
		width = 0
	}
	return fmt.Sprintf("%-*s", width, inCaseOf(it.text, word))
}
