package locale

import (
	"bytes"
	"slices"
	"strings"
)

// totalLabels lists the common labels of a table's totals row.
var totalLabels = []string{
	"total", "totals", "grand total", "sum", "summe", "gesamt", "somme", "totale", "suma", "totaal", "итого", "합계", "合计", "合計",
}

// IsTotal reports whether a cell is a common label of a totals row, such as "Total" or "Summe".
func IsTotal(cell []byte) bool {
	return slices.Contains(totalLabels, strings.ToLower(strings.Trim(string(cell), " :\t\u00a0")))
}

// gapWords lists common placeholders for a missing value.
var gapWords = []string{
	"n/a", "na", "n.a.", "n. a.", "n/d", "nan", "null", "none", "nil", `\n`, "-", "--", "---", "\u2013", "\u2014", "?", "??", "???", ".", "..",
	"tbd", "tba", "unknown", "missing", "k.a.", "k. a.", "inf", "-inf", "nat", "<na>",
}

// IsGap reports whether a cell is a placeholder for a missing value, such as n/a.
func IsGap(cell []byte) bool {
	const longest = 12
	if len(cell) > longest {
		return false
	}
	cell = bytes.Trim(cell, spaces)
	return slices.ContainsFunc(gapWords, func(gap string) bool { return len(gap) == len(cell) && strings.EqualFold(gap, string(cell)) })
}

// formulaErrors lists the errors that spreadsheets show for failed formulas, in English, German, French,
// Spanish, Italian, Portuguese, Dutch and Russian.
var formulaErrors = []string{
	"#DIV/0!", "#N/A", "#NULL!", "#NUM!", "#REF!", "#VALUE!", "#SPILL!", "#CALC!", "#FIELD!", "#BLOCKED!", "#ERROR!", "#GETTING_DATA",
	"#NV", "#ZAHL!", "#BEZUG!", "#WERT!", "#ÜBERLAUF!", "#KALK!", "#NUL!", "#NOMBRE!", "#VALEUR!",
	"#¡DIV/0!", "#N/D", "#¡NULO!", "#¡NUM!", "#¡REF!", "#¡VALOR!", "#NULLO!", "#RIF!", "#VALORE!", "#NULO!", "#NÚM!", "#VALOR!",
	"#DEEL/0!", "#N/B", "#LEEG!", "#GETAL!", "#VERW!", "#WAARDE!", "#ДЕЛ/0!", "#Н/Д", "#ПУСТО!", "#ЧИСЛО!", "#ССЫЛКА!", "#ЗНАЧ!",
}

// IsFailure reports whether a cell is a spreadsheet's error for a failed formula, such as #DIV/0!.
func IsFailure(cell []byte) bool {
	return len(cell) > 2 && cell[0] == '#' && slices.Contains(formulaErrors, string(cell))
}

// nameErrors lists the errors that spreadsheets show for a formula that they do not understand.
var nameErrors = []string{"#NAME?", "#NOM?", "#¿NOMBRE?", "#NOME?", "#NAAM?", "#ИМЯ?"}

// IsError is like IsFailure, but also accepts the errors for a formula that a spreadsheet does not
// understand, such as #NAME? or Err:509. Spreadsheets show these for ordinary texts that begin with = too.
func IsError(cell []byte) bool {
	for _, word := range []string{"Err:5", "Fehler:5"} {
		if rest, found := bytes.CutPrefix(cell, []byte(word)); found {
			return len(rest) == 2 && onlyDigits(string(rest))
		}
	}
	return IsFailure(cell) || len(cell) > 2 && cell[0] == '#' && slices.Contains(nameErrors, string(cell))
}
