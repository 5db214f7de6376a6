package display

import (
	"aergo/format/locale"
	"aergo/format/numfmt"
	"aergo/format/workbook"
	"aergo/table/value"
)

// Format says how the values of a cell look. The zero Format applies no number or date format to them.
//
// A value has three texts. For 0.310497 in a workbook's cell with the format 0.0%, they are:
//
//	text   0.310497   the value for programs; it follows the notation of a CSV file
//	shown  31.1%      what a spreadsheet shows; it may be rounded
//	exact  31.0497%   what a person edits; typing it gives the same value
//
// In a CSV file the three are the same, since its notations lose nothing.
type Format struct {
	Notation  locale.Style   // for a column of a CSV file
	Number    *numfmt.Format // for a cell of a workbook
	TextDates locale.Layout  // for a workbook column that stores dates as text
	// AmongTexts is set in a workbook's column of texts, where the table has a cell's number as a text.
	AmongTexts bool
}

// IsPlain reports whether, in this format, every value is written the same way for programs, for display and
// for editing; see [Format].
func (f Format) IsPlain() bool { return f.Number == nil && f.TextDates == "" }

// Plain returns f without the number and date formats of a workbook. In the result, AppendText, AppendShown
// and AppendExact all give the same text as f.AppendText.
func (f Format) Plain() Format { return Format{Notation: f.Notation} }

// AppendText appends the text of an encoded value.
func (f Format) AppendText(dst, enc []byte) []byte {
	var plain [40]byte
	text, isText := value.AsText(enc)
	switch {
	case IsBlank(enc):
		return dst
	case isText && f.Notation.Date != "":
		return f.Notation.Date.Append(dst, text)
	case isText:
		return append(dst, text...)
	case f.Notation != locale.Style{} && (value.IsNumber(enc) || value.KindOf(enc) == value.KindBool):
		return f.Notation.Append(dst, value.AppendPlain(plain[:0], enc))
	}
	return value.AppendPlain(dst, enc)
}

// IsBlank reports whether a value is absent or null.
func IsBlank(enc []byte) bool {
	kind := value.KindOf(enc)
	return len(enc) == 0 || kind == value.KindNull || kind == value.KindAbsent
}

// AppendShown appends an encoded value as the file shows it.
func (f Format) AppendShown(dst, enc []byte) []byte {
	return f.append(dst, enc, (*numfmt.Format).AppendNumber, (*numfmt.Format).AppendDate)
}

// AppendExact is like AppendShown, but does not round: 0.31049 appears as 31.049%, not as 31.0%.
func (f Format) AppendExact(dst, enc []byte) []byte {
	return f.append(dst, enc, (*numfmt.Format).AppendExactNumber, (*numfmt.Format).AppendExactDate)
}

func (f Format) append(dst, enc []byte, number, date func(f *numfmt.Format, dst, plain []byte) []byte) []byte {
	text, isText := value.AsText(enc)
	switch {
	case isText && f.TextDates != "":
		return f.TextDates.Append(dst, text)
	case isText && f.Number != nil && f.Number.IsDate():
		return date(f.Number, dst, text)
	case isText && f.Number != nil && f.AmongTexts && workbook.IsPlainNumber(string(text)):
		return number(f.Number, dst, text)
	case f.Number != nil && value.IsNumber(enc):
		return number(f.Number, dst, value.AppendPlain(nil, enc))
	}
	return f.AppendText(dst, enc)
}

// Text returns the result of AppendText.
func (f Format) Text(enc []byte) string { return string(f.AppendText(nil, enc)) }

// Shown is like [Format.AppendShown], but returns the text as a string.
func (f Format) Shown(enc []byte) string { return string(f.AppendShown(nil, enc)) }

// Exact is like [Format.AppendExact], but returns the text as a string.
func (f Format) Exact(enc []byte) string { return string(f.AppendExact(nil, enc)) }

// Contrast returns the shown texts of some values, or their exact texts if two different values would look
// the same.
func (f Format) Contrast(values ...[]byte) []string {
	shown, exact := make([]string, len(values)), make([]string, len(values))
	hides := false
	for i, enc := range values {
		shown[i], exact[i] = f.Shown(enc), f.Exact(enc)
		for j := range i {
			hides = hides || shown[i] == shown[j] && exact[i] != exact[j]
		}
	}
	if hides {
		return exact
	}
	return shown
}

// Unformat prepares text that a user typed into a column of type t for parsing. It strips the decoration that
// belongs to the number format, and returns the notation in which to parse the rest.
func (f Format) Unformat(typed string, t value.Type) (string, locale.Style) {
	switch {
	case f.TextDates != "":
		return typed, locale.Style{Date: f.TextDates}
	case f.Number != nil && t.IsNumber():
		return f.Number.StripNumber(typed)
	case f.Number != nil && t.IsDate():
		if iso, ok := f.Number.ReadDate(typed); ok {
			typed = iso
		}
		return typed, locale.Style{Date: f.Number.Layout()}
	}
	return typed, f.Notation
}
