package format

import (
	"bytes"
	"strconv"

	"aergo/format/formulaguard"
	"aergo/format/locale"
	"aergo/repo/state/key"
	"aergo/table/value"
)

// Dialect is everything about a CSV file except its rows. With it the file can be rewritten so that one
// changed cell changes one line. It can be stored as JSON. The zero value is the default of NewCSVWriter.
type Dialect struct {
	Encoding string `json:"encoding,omitempty"` // UTF-8 if empty
	Mark     bool   `json:"mark,omitempty"`     // it begins with a byte order mark

	Delimiter     string     `json:"delimiter,omitempty"` // a comma if empty
	LineEnd       string     `json:"line_end,omitempty"`  // a line feed if empty
	Unended       bool       `json:"unended,omitempty"`   // the last line has none
	SpaceAfter    bool       `json:"space_after,omitempty"`
	Quotes        QuoteStyle `json:"quotes,omitempty"`
	SeparatorLine bool       `json:"separator_line,omitempty"` // it begins with sep= and the delimiter
	Preamble      string     `json:"preamble,omitempty"`       // lines above the columns' names, ends included

	// Columns are the names in the order of the file. Those that the file does not have follow.
	Columns []string `json:"columns,omitempty"`
	// Nameless is the column whose name the file does not show: the first. ShortHeader says that it lacks the
	// cell, too.
	Nameless    string `json:"nameless,omitempty"`
	ShortHeader bool   `json:"short_header,omitempty"`
	// Notations are how columns write numbers, booleans and dates, by name, where that is not the plain form.
	Notations map[string]locale.Style `json:"notations,omitempty"`
	// Guarded says that texts have the guards of package formulaguard. That depends on who is to read the
	// file, so it is not stored.
	Guarded bool `json:"-"`
	// Unsorted says that the rows are not in the order of their keys.
	Unsorted bool `json:"unsorted,omitempty"`
}

// Layouts returns how the columns write dates, for Options.Layouts.
func (d *Dialect) Layouts() map[string]locale.Layout {
	layouts := map[string]locale.Layout{}
	for name, w := range d.Notations {
		if w.Date != "" {
			layouts[name] = w.Date
		}
	}
	return layouts
}

// InLayout returns a value of a column as the file has it: a date as a text in the column's layout, and
// others as they are.
func (t *Table) InLayout(column string, enc []byte) []byte {
	if w := t.dialect.Notations[column]; w.Date != "" && value.KindOf(enc) == value.KindText {
		return value.AppendText(nil, string(appendFormatted(nil, &w, t.columns[ColumnIndex(t.columns, column)].Type, enc)))
	}
	return enc
}

// appendFormatted appends a value as a column writes it. An exception stays as it is; a timestamp among
// dates is none, since the table has grown by it.
func appendFormatted(dst []byte, w *locale.Style, t value.Type, enc []byte) []byte {
	if text, isText := value.AsText(enc); isText && w.Date != "" && t.IsDate() &&
		(t.Fits(enc) || t.Join(value.TypeTimestamp).IsDate() && value.TypeTimestamp.Fits(enc)) {
		return w.Date.Append(dst, text)
	}
	if value.IsNumber(enc) || value.KindOf(enc) == value.KindBool {
		return w.Append(dst, value.AppendPlain(nil, enc))
	}
	return value.AppendPlain(dst, enc)
}

// appendFormattedKey is appendFormatted for a component of a key.
func appendFormattedKey(dst []byte, w *locale.Style, c key.Component) []byte {
	switch {
	case w != nil && c.Type() == key.TypeInt:
		return w.Append(dst, []byte(c.String()))
	case w != nil && c.Type() == key.TypeText:
		return w.Date.Append(dst, []byte(c.String()))
	}
	if n, ok := c.Int(); ok {
		return strconv.AppendInt(dst, n, 10)
	}
	return append(dst, c.String()...)
}

// guard returns a text as the file has it.
func (d *Dialect) guard(text []byte) []byte {
	if d.Guarded {
		return formulaguard.Add(text)
	}
	return text
}

// QuoteStyle says which cells stand in quotes.
type QuoteStyle string

// The ways to quote. Cells that need quotes have them in each.
const (
	QuoteNeeded QuoteStyle = ""
	QuoteTexts  QuoteStyle = "texts"
	QuoteAll    QuoteStyle = "all"
)

// detectQuoting looks at the first rows of a text.
func detectQuoting(text []byte, comma, lineEnd byte) QuoteStyle {
	s := scanText(text, comma, lineEnd)
	bareNumbers, bareTexts, quotedTexts := 0, 0, 0
	for range maxTitleLines {
		if more, err := s.scan(); !more || err != nil {
			break
		}
		for _, c := range s.cells {
			switch isText := !value.IsDecimal(c.data) && !value.IsBool(c.data); {
			case len(c.data) == 0:
			case c.quoted && isText && !bytes.ContainsAny(c.data, "\"\r\n"+string(rune(comma))):
				quotedTexts++
			case !c.quoted && isText:
				bareTexts++
			case !c.quoted:
				bareNumbers++
			}
		}
	}
	switch {
	case quotedTexts == 0 || bareTexts > 0:
		return QuoteNeeded
	case bareNumbers > 0:
		return QuoteTexts
	}
	return QuoteAll
}

// detectDialect returns how the file is written.
func (c *csvReader) detectDialect() Dialect {
	d, in := c.dialect, c.scanner.in
	if in.encoding != utf8Name {
		d.Encoding = in.encoding
	}
	d.Mark, d.Unended = in.marked, c.scanner.unended
	if c.scanner.comma != ',' {
		d.Delimiter = string(rune(c.scanner.comma))
	}
	d.Columns = c.scanner.names
	d.Guarded = c.opt.Guarded
	return d
}
