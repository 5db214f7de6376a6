package xlsx

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"aergo/format/workbook"
	"aergo/format/xmledit"
	"aergo/internal/lists"
	"aergo/table/value"
)

// timeFormat says whether a number format displays numbers as dates, as dates with times, or as durations.
type timeFormat uint8

const (
	noMoment timeFormat = iota
	date
	dateAndTime
	duration
)

// style holds the properties of a cell style that affect how its numbers are read.
type style struct {
	moment   timeFormat
	fraction bool // fractions of seconds are shown
	digits   int  // minimum number of digits, padded with zeros
}

func (b *document) styleAt(n int) style {
	if n < 0 || n >= len(b.styles) {
		return style{}
	}
	return b.styles[n]
}

// readStyles fills b.styles from the number format of each cell style.
func (b *document) readStyles() {
	formats := map[int]style{}
	for _, known := range [][2]int{{14, 22}, {27, 36}, {45, 45}, {50, 58}} {
		for id := known[0]; id <= known[1]; id++ {
			formats[id] = style{moment: date}
		}
	}
	formats[22], formats[46], formats[47] = style{moment: dateAndTime}, style{moment: duration}, style{moment: date, fraction: true}

	all := b.Tree(stylesPart)
	for f := range all.Find("numFmts").All("numFmt") {
		formats[f.Int("numFmtId")] = styleOf(f.Get("formatCode"))
	}
	b.styles = nil
	b.styles = lists.Map(all.Find("cellXfs").Elements(), func(xf *xmledit.Node) style { return formats[xf.Int("numFmtId")] })
}

// styleOf parses a number format code.
func styleOf(code string) style {
	s := style{moment: parseTimeFormat(code)}
	s.fraction = s.moment != noMoment && strings.Contains(strings.ToLower(code), "s.0")
	if strings.HasPrefix(code, "[$-") { // skip the locale prefix
		code = code[strings.IndexByte(code, ']')+1:]
	}
	if strings.Trim(code, "0") == "" {
		s.digits = len(code)
	}
	return s
}

// parseTimeFormat reads a number format, such as yyyy-mm-dd or [h]:mm.
func parseTimeFormat(code string) timeFormat {
	code, _, _ = strings.Cut(strings.ToLower(code), ";")
	for i := 0; i < len(code); i++ {
		switch c := code[i]; c {
		case '"':
			end := strings.IndexByte(code[i+1:], '"')
			if end < 0 {
				return noMoment
			}
			i += end + 1
		case '\\', '_', '*':
			i++
		case '[':
			end := strings.IndexByte(code[i:], ']')
			if end < 0 {
				return noMoment
			}
			if strings.Trim(code[i+1:i+end], "hms") == "" {
				return duration
			}
			i += end
		case 'y', 'd', 'm', 'h', 's':
			if strings.ContainsAny(code, "hs") {
				return dateAndTime
			}
			return date
		}
	}
	return noMoment
}

// formatOf returns the number format code with which to show the date or time m in a cell that has no
// suitable format.
func formatOf(m workbook.Moment) string {
	clock := "hh:mm:ss"
	if m.At.Nanosecond() != 0 {
		clock += ".000"
	}
	switch m.Type {
	case value.TypeDate:
		return `yyyy\-mm\-dd`
	case value.TypeTime:
		return clock
	}
	return `yyyy\-mm\-dd\ ` + clock
}

// styleVariant identifies a copy of a style with another number format. An empty code means General.
type styleVariant struct {
	like int
	code string
}

// firstOwnFormat is the lowest ID available for a workbook's custom number formats.
const firstOwnFormat = 164

// styleWith returns the index of a style that has the given number format code, and otherwise equals the
// model style, whose index is like. It adds the style if necessary.
func (b *document) styleWith(like int, code string) int {
	if n, ok := b.addedStyles[styleVariant{like, code}]; ok {
		return n
	}
	sheet := b.styleSheet()
	xfs := sheet.Find("cellXfs")
	all := xfs.Elements()
	if len(all) == 0 {
		b.Fail(damagedError(fmt.Errorf("%s has no cell styles", stylesPart)))
		return 0
	}

	xf := *all[0]
	if like >= 0 && like < len(all) {
		xf = *all[like]
	}
	xf.Set("numFmtId", strconv.Itoa(formatID(sheet, code)))
	xf.Set("applyNumberFormat", "1")
	n := findOrAdd(xfs, &xf)
	if n == len(all) {
		b.readStyles()
	}
	lists.Put(&b.addedStyles, styleVariant{like, code}, n)
	return n
}

// formatID returns the ID of a number format, adding the format to the style sheet if necessary.
func formatID(sheet *xmledit.Node, code string) int {
	if code == "" {
		return 0
	}
	id := firstOwnFormat
	for f := range sheet.All("numFmt") { // includes the formats of conditional formatting
		id = max(id, f.Int("numFmtId")+1)
	}
	formats := sheet.Find("numFmts")
	for f := range formats.All("numFmt") {
		if f.Get("formatCode") == code {
			return f.Int("numFmtId")
		}
	}
	if formats == nil {
		formats = sheet.New("numFmts", "count", "0")
		sheet.Children = slices.Insert(sheet.Children, 0, formats)
	}
	formats.Add(formats.New("numFmt", "numFmtId", strconv.Itoa(id), "formatCode", code))
	return id
}

// plainStyles is the smallest style sheet that Excel accepts.
const plainStyles = xmlHead + `<styleSheet xmlns="` + mainSpace + `">` +
	`<fonts count="1"><font><sz val="11"/><name val="Calibri"/></font></fonts>` +
	`<fills count="2"><fill><patternFill patternType="none"/></fill><fill><patternFill patternType="gray125"/></fill></fills>` +
	`<borders count="1"><border><left/><right/><top/><bottom/><diagonal/></border></borders>` +
	`<cellStyleXfs count="1"><xf numFmtId="0" fontId="0" fillId="0" borderId="0"/></cellStyleXfs>` +
	`<cellXfs count="1"><xf numFmtId="0" fontId="0" fillId="0" borderId="0" xfId="0"/></cellXfs>` +
	`<cellStyles count="1"><cellStyle name="Normal" xfId="0" builtinId="0"/></cellStyles></styleSheet>`

// Day numbers in the 1900 date system, which counts from 30 December 1899.
const (
	daysTo1904   = 1462
	daysTo1970   = 25569
	daysTo10000  = 2958466
	lastWrongDay = 60 // 29 February 1900, which did not exist
	milliPerDay  = 86_400_000
)

// endOfDays returns the first day number beyond the range of the workbook's date system.
func (b *document) endOfDays() float64 {
	if b.is1904 {
		return daysTo10000 - daysTo1904
	}
	return daysTo10000
}

// momentText formats a day number of the workbook's date system as ISO 8601, with a space before the time.
func (b *document) momentText(days float64, s style) string {
	milli := int64(math.Round(days * milliPerDay))
	if !s.fraction {
		milli = int64(math.Round(days*milliPerDay/1000)) * 1000
	}
	if s.moment == duration || days < 1 {
		return fmt.Sprintf("%02d", milli/3_600_000) + time.UnixMilli(milli).UTC().Format(":04:05.999")
	}

	if b.is1904 {
		milli += daysTo1904 * milliPerDay
	} else if days < lastWrongDay {
		milli += milliPerDay
	}
	at := time.UnixMilli(milli - daysTo1970*milliPerDay).UTC()
	if s.moment == date && milli%milliPerDay == 0 {
		return at.Format(time.DateOnly)
	}
	return at.Format(time.DateTime + ".999")
}

// daysOf returns the day number that stores m in a cell, or false if m is outside the workbook's date system.
func (b *document) daysOf(m workbook.Moment) (float64, bool) {
	milli := m.At.UnixMilli()
	if m.Type == value.TypeTime {
		return float64(milli) / milliPerDay, true
	}
	milli += daysTo1970 * milliPerDay
	if b.is1904 {
		milli -= daysTo1904 * milliPerDay
		return float64(milli) / milliPerDay, milli >= milliPerDay
	}
	// Excel and LibreOffice count the days before March 1900 in different ways.
	return float64(milli) / milliPerDay, milli >= (lastWrongDay+1)*milliPerDay
}
