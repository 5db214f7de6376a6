package workbook

import (
	"slices"
	"strings"
)

// InputKind is what a spreadsheet makes of a text that a person types into a cell.
type InputKind int

// The kinds of input.
const (
	EmptyInput InputKind = iota
	TextInput
	QuotedInput // a text behind an apostrophe
	FormulaInput
	BoolInput
	ErrorInput
	NumberInput
)

// KindOfInput returns the kind of a detail of the aspect Content.
func KindOfInput(text string) InputKind {
	switch {
	case text == "":
		return EmptyInput
	case text[0] == '\'':
		return QuotedInput
	case text[0] == '=' && len(text) > 1:
		return FormulaInput
	case text == "TRUE" || text == "FALSE":
		return BoolInput
	case text[0] == '#' && slices.Contains([]string{"#N/A", "#NULL!", "#DIV/0!", "#VALUE!", "#REF!", "#NAME?", "#NUM!"}, text):
		return ErrorInput
	case strings.Trim(text, "0123456789.-+eE") != "":
		return TextInput
	}
	if _, err := Number(text); err != nil {
		return TextInput
	}
	return NumberInput
}

// QuoteInput returns what a person types to get a text. As in a spreadsheet, an apostrophe marks a text that
// would be taken for something else.
func QuoteInput(text string) string {
	if KindOfInput(text) == TextInput {
		return text
	}
	return "'" + text
}

// SizedColumns is how many columns of a sheet have their widths as details. Programs often state one width
// for all 16,384.
const SizedColumns = 256
