package workbook

import (
	"slices"
	"strings"
)

// InputKind classifies how a spreadsheet interprets text that is typed into a cell.
type InputKind int

// The kinds of content that a user can type into a spreadsheet cell.
const (
	EmptyInput InputKind = iota
	TextInput
	QuotedInput // text with a leading apostrophe
	FormulaInput
	BoolInput
	ErrorInput
	NumberInput
)

// KindOfInput classifies text, a cell's content as a [Detail] stores it: as a formula, a number, a text and
// so on.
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

// QuoteInput returns the input that enters text into a cell as text. As in a spreadsheet, a leading
// apostrophe is added if text would otherwise be read as a number, a formula or another kind of value.
func QuoteInput(text string) string {
	if KindOfInput(text) == TextInput {
		return text
	}
	return "'" + text
}

// SizedColumns is the number of leading columns of a sheet whose widths are stored. The limit exists because
// spreadsheet programs often state one width for all 16,384 columns.
const SizedColumns = 256
